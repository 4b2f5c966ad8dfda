// Strong keyspaces at one node: primary-ordered, write-all-in-sync, read-any-live.
//
// The shape is Hermes' invalidations (Katsarakis et al., ASPLOS 2020) under PacificA's separation
// of data and configuration (Lin et al., 2008): the map says who holds a slot, and this module
// moves records among them.
//
// Promise: an acknowledged write is held by every in-sync replica of its slot, so that any one of
// them gives it back; reads are linearizable; a deleted key does not return.
//
// Invariants
//  1. Nothing is read from, ordered at or acknowledged by a node that the newest map it knows does
//     not name as live, by its incarnation; and nothing is read from or ordered at it while it
//     holds no lease.
//  2. A read is answered only from a valid key (no flight), or when the key's flight commits.
//  3. A record commits when the primary has persisted it and every list member, the down ones
//     included, and every joiner has acknowledged it in the current epoch.
//  4. A primary orders nothing before it has re-sent, in this epoch, the greatest in-flight record
//     of each key.
//  5. What sync brings never overrides what came by INV since the join, except by a greater stamp.
//  6. A record that expires ends by a delete that its primary orders, and nobody takes it for ended
//     before.
//
// It does not route: a request that this node cannot answer is given back with ERR_RETRY, and had
// no effect.
#ifndef BRUSIO_CORE_STRONG_STRONG_H
#define BRUSIO_CORE_STRONG_STRONG_H

#include "base/random.h"
#include "core/map/agreement.h"
#include "core/map/wants.h"
#include "core/strong/commits.h"
#include "core/strong/expiry.h"
#include "core/strong/flight.h"
#include "core/strong/pending.h"
#include "core/strong/slot_past.h"
#include "core/strong/turn.h"

// At one primary at once; past it requests are answered ERR_BUSY.
#define FLIGHTS_ORDERED_MAX 4096
#define FLIGHTS_BYTES_MAX (256u << 20) // past it a primary orders nothing new
#define PENDINGS_MAX 16384
#define PENDINGS_BYTES_MAX (512u << 20)

struct joiner;
struct authorities;

// Slots whose leftovers must be looked at: certificates, or data of slots that moved away.
struct sweep {
    uint32_t keyspace;
    struct slot_set slots;
};

// Slots of a keyspace that this node may have data of, or has marked.
struct holding {
    uint32_t keyspace;
    struct slot_set slots;
};

struct strong {
    const struct agreement *agreement;
    const struct store *data; // reader
    struct rng rng;

    // Hands an answer to who asked. Slices are borrowed for the call.
    void (*answer)(void *context, struct effects *effects, uint64_t handle,
                   const struct reply *reply);
    void *answer_context;

    node_id self;      // NODE_NONE unless the map names this incarnation
    bool live;         // and calls it up
    uint64_t sequence; // of the last stamp in this epoch
    struct flights flights;
    struct pendings pendings;
    struct list parked; // pending requests that wait for the takeover or the next map
    struct turn turn;   // of a group that others overtook
    unsigned ordered_count;
    // Flights in stamp order, starting at the oldest barrier that has not committed (rule 46).
    struct list commit_queue;

    node_set takeover_wanted; // peers whose in-flight records are still to come
    bool ready;               // the takeover is done, or nothing was to be taken over
    uint64_t takeover_us;     // when it began
    uint64_t takeover_sent_us;
    struct list takeover_left; // flights that are still to be re-sent (by their age_link)
    struct buf takeover_after[NODES_MAX + 1]; // how far each peer has told
    node_set takeover_whole;                  // whose next record is large, and not here
    uint64_t told_count;                      // answers to others that take over

    uint64_t settle_us; // since when it settles, to leave its slots to others; 0: it does not
    uint64_t settle_sent_us;
    node_set settle_wanted; // replicas that may have something in flight of this node's slots

    bool look_at_parked;

    node_set full; // who says that its store has no room for what users add
    bool draining; // orders nothing new: the node is about to leave
    bool failed;   // the store has failed: the node serves nothing until it is started again

    node_set stuck; // live members that did not acknowledge in time, lately
    uint64_t stuck_us;
    uint64_t acked_us[NODES_MAX + 1]; // when each last acknowledged; this one: when it wrote

    struct wants wants; // of slots that cannot commit before the list shrinks
    bool wants_changed;
    struct joiner *joiner;
    struct authorities *authorities;
    struct sweep sweeps[KEYSPACES_MAX];
    unsigned sweep_count;
    uint64_t sweep_token;   // what was written before the newest map is durable from here on
    uint64_t durable_token; // the last that was reported
    bool clears;            // there may be data of keyspaces that were deleted
    uint64_t clear_token;   // what was written of them is durable from here on
    struct slot_pasts pasts;
    uint64_t utc_ms; // the time of day, by which records expire; 0: not known. The node sets it
    struct expiries expiries;
    struct holding holdings[KEYSPACES_MAX];
    unsigned holding_count;
    struct holding marks[KEYSPACES_MAX]; // as they were last written (prefix.c)
    unsigned mark_count;

    struct recent commits;           // for readers who follow
    uint32_t has_all[KEYSPACES_MAX]; // by place in the map: 1 + id of a keyspace held in all slots

    uint64_t sync_bytes_per_s; // at most, over a while; 0: without a bound
    uint64_t sync_records;     // records and bytes that came by sync since the start
    uint64_t sync_bytes;
};

// `agreement` and `data` are borrowed until strong_release. Reads the in-flight marks.
WARN_UNUSED enum err strong_init(struct strong *strong, const struct agreement *agreement,
                                 const struct store *data, uint64_t seed, uint64_t now_us);
void strong_release(struct strong *strong);

// The agreement has a newer map.
void strong_on_map(struct strong *strong, struct effects *effects);

// Tells a member what a store that lost its end has of the slots that it asks for, before any map
// names this process. What asks for slots that there are not is ignored.
void strong_tell_prefix(const struct strong *strong, struct effects *effects, uint64_t peer,
                        const struct message_prefix_want *want);

// A message of strong keyspaces, of the current epoch, between the incarnations that the map names.
void strong_on_message(struct strong *strong, struct effects *effects, node_id from,
                       const struct message *message);

// Everything up to `token` in the data store is durable.
void strong_on_durable(struct strong *strong, struct effects *effects, uint64_t token);

// A read, put, delete or list (of one page from one slot on, by strong_list's rules) of a client.
// `handle` names it in the answer, which may come at once.
void strong_request(struct strong *strong, struct effects *effects, uint64_t handle,
                    const struct request *request);

// A read that can be answered on the spot: true, and the answer in `reply`, whose slices borrow
// from the store.
bool strong_read_now(const struct strong *strong, const struct request *request,
                     struct reply *reply);

// Whether a read is for the slot's primary alone: by this node's clock the record has expired, and
// nobody has ended it yet.
bool strong_leaves_read(const struct strong *strong, const struct request *request);

// This process was stopped for so long that others may have taken over: what has had no effect yet
// is answered ERR_RETRY, so that it has none over what was written meanwhile.
void strong_give_back(struct strong *strong, struct effects *effects);

// A member says whether its store has room.
void strong_on_room(struct strong *strong, node_id member, bool full);

// Whether this node's own store has none.
bool strong_is_full(const struct strong *strong);

// What is written and not reported durable will never be: stops serving for good.
void strong_on_data_failed(struct strong *strong, struct effects *effects);

// The node is to leave its slots to others in good order: until the next map it orders nothing new.
void strong_settle(struct strong *strong, uint64_t now_us);
// To be called with each step: whether that was asked for, and nothing that was committed is in
// flight any more, or that took too long.
bool strong_has_settled(struct strong *strong, struct effects *effects);

void strong_tick(struct strong *strong, struct effects *effects);

// What this node misses in the newest map: appended to `out`.
void strong_wants(const struct strong *strong, struct wants *out);

// Whether it may answer reads of this slot now.
bool strong_serves(const struct strong *strong, uint32_t keyspace, uint16_t slot);

// Whether this node is in sync in all slots of a keyspace, by the newest map.
bool strong_has_all(const struct strong *strong, uint32_t keyspace);

// From now on `commits` are kept, for readers who follow.
void strong_follow(struct strong *strong);

void strong_invariants(const struct strong *strong);

#endif
