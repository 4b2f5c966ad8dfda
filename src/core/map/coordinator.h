// The coordinator: turns wishes, and what voters report of silent members, into proposals. Every
// voter has one; by default the lowest live voter acts on its own, the others only on what they are
// asked, or when what is due is not done for long. Two at once are harmless, only slow.
//
// Promise: while a majority of voters can talk, a wish that the policy can fulfil is fulfilled, and
// a member that a majority of voters has not heard for a lease is taken down; it is up again soon
// after it is heard again, unless a broken link or a slow disk keeps it out (exclusion.h).
//
// It does not judge safety: acceptors do (acceptor.c).
#ifndef BRUSIO_CORE_MAP_COORDINATOR_H
#define BRUSIO_CORE_MAP_COORDINATOR_H

#include "core/fitness/policy.h"
#include "core/fitness/stuck_reports.h"
#include "core/map/agreement.h"
#include "core/map/prefixes.h"
#include "core/map/wants.h"

// A member by its process and state, as the newest map names it: reports of another one say nothing
// of it.
struct member_seen {
    uint64_t store_id;
    uint64_t incarnation;
    enum node_state state;
    uint64_t since_us; // that the map names it so, as far as this coordinator saw
};

// How long a member stays down. A delay grows only when its own cause returns.
struct member_hold {
    uint64_t until_us;
    struct backoff by_cause[UNFIT_CAUSE_COUNT];
};

struct coordinator {
    struct wants wants;  // gathered in this epoch
    uint64_t wants_hash; // of their bytes
    bool look;           // something is new: look for a next map
    bool told_again;     // nothing is, but somebody still wishes
    uint64_t looked_us;  // the last time
    uint64_t map_us;     // when this node learned the current map
    uint64_t burst_maps; // how many maps in a row have followed each other closely
    node_set spared;     // who was not heard, or is restarted, at the last look
    uint64_t proven_us;  // when the next member may begin to vote; 0: none waits
    uint64_t split_us;   // when a postponed split stops waiting; 0 if none has waited

    struct member_seen seen[NODES_MAX + 1]; // what the newest map says of each
    node_set lapsed[NODES_MAX + 1];         // by voter: whom it reported
    uint64_t reported_us[NODES_MAX + 1];    // by voter; 0: never
    struct wants_fate due;                  // what is to be done about silent and returning members
    uint64_t due_us;                        // since when; 0: nothing is
    uint64_t down_us[NODES_MAX + 1];        // since when a member is down; 0: it is not
    struct member_hold holds[NODES_MAX + 1];
    struct stuck_reports stuck;
    struct space_shortages shortages; // as they were last reported
    node_set retained;                // see struct wants
    uint64_t repair_delay_us;
    struct prefixes prefixes; // what suspects have that nobody else surely has
    struct health health;     // the members' reports of broken links and slow disks
};

// `repair_delay_ms`: how long a member is down before others take its place.
// To be ended by coordinator_release.
void coordinator_init(struct coordinator *coordinator, uint64_t repair_delay_ms);
void coordinator_set_repair_delay(struct coordinator *coordinator, uint64_t repair_delay_ms);
void coordinator_release(struct coordinator *coordinator);

// A new map: wishes of the old one are forgotten.
void coordinator_on_map(struct coordinator *coordinator, const struct cluster_map *map,
                        uint64_t now_us);

// A message of this member came, from the process that the map names.
void coordinator_on_heard(struct coordinator *coordinator, node_id member);

// The process that the map records for this member has died (rule 65).
void coordinator_on_exited(struct coordinator *coordinator, node_id member);

// A voter reports whom it has not heard for longer than a lease.
void coordinator_on_lapsed(struct coordinator *coordinator, node_id voter, node_set lapsed,
                           uint64_t now_us);

// Adds wishes: `bytes` are wants_encode's, of the epoch that the agreement is in. Bad bytes are
// ignored.
void coordinator_on_wants(struct coordinator *coordinator, struct slice bytes);
// The same of a roaming peer, which may wish for new optimistic keyspaces and nothing else.
void coordinator_on_peer_wants(struct coordinator *coordinator, struct slice bytes);

// A suspect tells what it has: `message` is SLOT_PREFIXES.
void coordinator_on_prefix(struct coordinator *coordinator, struct effects *effects, uint64_t peer,
                           const struct message *message);

// Looks at who is silent and who is back: to be called with each tick and each report.
void coordinator_watch(struct coordinator *coordinator, const struct agreement *agreement,
                       uint64_t now_us);

// Proposes the next map when there is one to propose and the proposer is free.
void coordinator_tick(struct coordinator *coordinator, struct agreement *agreement,
                      struct effects *effects);

// The voter that wishes go to at the `attempt`-th try: those that are not down in turn, then those
// that are, then all again. NODE_NONE without voters.
node_id coordinator_rank(const struct cluster_map *map, unsigned attempt);

#endif
