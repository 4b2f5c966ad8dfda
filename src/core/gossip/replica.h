// One keyspace as this peer takes part in spreading it: its space, what is hot of it, its settings
// and its clocks.
#ifndef BRUSIO_CORE_GOSSIP_REPLICA_H
#define BRUSIO_CORE_GOSSIP_REPLICA_H

#include "core/first_wins/state/decision_state.h"
#include "core/gossip/rumor.h"
#include "core/gossip/session.h"
#include "core/gossip/stability.h"
#include "core/gossip/state.h"
#include "model/cluster_map.h"

// What a keyspace lays down for all its peers.
struct replica_setting {
    struct space_setting space;
    uint32_t rumor_k;          // 1 to RUMOR_K_MAX
    uint64_t rumor_ms;         // a round of rumors
    uint64_t anti_entropy_ms;  // T: a session with somebody
    uint64_t audit_ms;         // a full one
    uint64_t retention_ms;     // how long what is stable is kept before garbage goes
    uint64_t stability_ms;     // how often the primary says what is stable
    uint64_t expiry_skew_ms;   // how long after its expiry, by most clocks, a version goes
    uint64_t clock_steady_ms;  // of clocks that have run without a jump for so long
    uint32_t baseline_origins; // this many new origins start a baseline (rule R46)
};

#define REPLICA_RUMOR_MS 1000u
#define REPLICA_ANTI_ENTROPY_MS 10000u
#define REPLICA_AUDIT_MS (24u * 3600 * 1000)
#define REPLICA_RETENTION_MS (7u * 24 * 3600 * 1000)
#define REPLICA_STABILITY_MS 1000u
#define REPLICA_BASELINE_ORIGINS 16u
// A removal is for ever: by then a clock that is not far off says as well that it has expired.
#define REPLICA_EXPIRY_SKEW_MS (60u * 1000)
// What a jump of the clock would remove has so long to be put right.
#define REPLICA_CLOCK_STEADY_MS (3600u * 1000)

// The settings that a keyspace has when nobody chose others; the secret is the caller's.
struct replica_setting replica_setting_default(void);

// Peers of which it is remembered what they know.
#define REPLICA_FRIENDS_MAX 32u

struct replica_friend {
    uint64_t peer; // 0: none
    struct knowledge known;
};

#define REPLICA_EXPIRING_BYTES_MAX (128u << 10)

// Who makes operations stable, by the newest map known here: borrowed until it is told anew.
struct replica_primary {
    bool is_self; // this node is the primary, and holds its lease
    node_id self;
    const struct signing_secret *secret;
    const struct cluster_map *map;
    const struct optimistic_keyspace *keyspace; // in that map
};

// Another peer has all local writes of earlier processes, and the first `issued` of this one. A dot
// cannot express that, because a process may change its origin at any write (rule R16).
struct replica_gift {
    bool is_made;
    uint64_t issued;
};

// The state of the back-off while nothing changes (idle.h).
struct replica_idle {
    uint64_t revision; // of the space, when `change` was assigned
    uint64_t change;   // see idle_last_change
    // sessions that this node opened since then and that found no difference
    uint32_t equal_sessions;
    uint32_t skipped; // sessions skipped since the last one
};

struct replica {
    struct list link;
    struct table_node node; // by id
    struct table_node name_node;
    struct space space;
    struct rumor rumor;
    struct replica_setting setting;
    bool leaving;        // is being removed; takes part in nothing
    bool is_deleted;     // and never comes back
    bool is_handed_over; // since the peer was closed, a member has had all that is here
    uint32_t keyspace;   // its id in the map
    char channel[KEYSPACE_NAME_BYTES_MAX + 1]; // within the family; empty: the keyspace itself
    struct replica_friend friends[REPLICA_FRIENDS_MAX];
    uint32_t next_friend;
    // By node ID: the start of the last session that delivered everything that this member had.
    uint64_t synced_us[NODES_MAX + 1];
    uint64_t sync_retry_us; // member_sync.h waits until then after a failed session
    uint64_t next_rumor_us;
    uint64_t next_session_us;
    struct replica_idle idle;
    uint64_t next_audit_us;
    bool has_audit_failed; // the next periodic audit waits until a session has succeeded (R13)
    uint64_t next_stability_us;
    uint64_t next_sweep_us;   // or, while leaving, of a bit of removing
    uint64_t next_collect_us; // 0 unless space_collect has a backlog
    uint64_t next_check_us;   // of some slots' digests
    uint64_t next_label_us;   // of a bit of the index of labels; UINT64_MAX once it is whole
    uint16_t next_checked;    // the slot
    struct buf expiring;      // keys that a sweep has met with versions that expire: counted, each
    struct replica_primary primary;
    struct decision_state *decisions; // owned; NULL unless the keyspace is first-wins
    uint64_t overdue_until_us;        // no write waits for its outcome until then (rule R53)
    // the newest record that was taken, without its baselines; empty without one
    struct buf stability;
    struct stamp stability_number; // its number
    bool stability_unread;         // it was loaded, and the space may not have heard of it
    // while the map names this peer as primary, since its first lease
    struct stability_maker *maker;
    uint64_t maker_since;     // the epoch since which it does
    struct knowledge durable; // what was known when `durable_token` was taken
    bool durable_awaited;     // until that token is durable, too
    uint64_t durable_token;
    struct buf unpublished; // a record that is not durable yet; empty without one
    struct stamp unpublished_number;
    uint64_t unpublished_token;
    uint64_t clean_audit_us;       // when the last audit began that found nothing; 0: none yet
    uint64_t check_began_us;       // when the running check of all slots began; 0: none yet
    struct replica_gift given;     // to anybody
    struct replica_gift entrusted; // to a member, which never leaves the keyspace
};

// Returns false for a channel.
static inline bool replica_is_keyspace(const struct replica *replica)
{
    return replica->channel[0] == '\0';
}

// By id; NULL when this peer does not keep it, or is leaving it.
struct replica *replica_find(const struct gossip *gossip, uint64_t id);
// The same, also while it is being left.
struct replica *replica_find_any(const struct gossip *gossip, uint64_t id);
// Finds a replica by keyspace and channel name. A channel's id cannot be derived from its name
// alone, because the id changes when the channel is deleted and created again (control.h).
struct replica *replica_find_named(const struct gossip *gossip, uint32_t keyspace,
                                   struct slice channel);
// Like replica_find_named, but also finds a replica that is being removed.
struct replica *replica_find_any_named(const struct gossip *gossip, uint32_t keyspace,
                                       struct slice channel);
// Returns whether this peer has GOSSIP_CHANNELS_MAX channels and can create no further one.
bool replica_channels_are_full(const struct gossip *gossip);
// Its place among all.
void replica_add(struct gossip *gossip, struct replica *replica);
void replica_remove(struct gossip *gossip, struct replica *replica);

// To be called after a clock of the replica was put forward, but by its own tick.
void replica_wake_for(struct gossip *gossip, const struct replica *replica);

// When the replica has something to do by its clocks.
uint64_t replica_wake_us(const struct replica *replica);

// Whether next_stability_us is a time to wake.
bool replica_stability_is_due(const struct replica *replica);

// On the primary of a first-wins keyspace, starts the next round of decisions without a pause.
void replica_decide_now(struct gossip *gossip, struct replica *replica);

// The operation is told of from now on.
void replica_heat(struct gossip *gossip, struct replica *replica, struct dot dot);

// The same, for whoever hands on what is new in a space; `context` is the gossip.
void replica_on_news(void *context, struct space *space, struct dot dot);

// A peer is known to know so much: for bundles that are made for it.
void replica_remember_known(struct replica *replica, uint64_t peer, const struct knowledge *known);

// Whether the gift, which is one of the replica's, has all that was written here by now.
bool replica_gift_is_whole(const struct replica *replica, const struct replica_gift *gift);

void replica_friends_release(struct replica *replica);
// Of a peer of which it is remembered what it knows; NULL: it is not.
struct replica_friend *replica_find_friend(struct replica *replica, uint64_t peer);

#endif
