// Strong keyspaces on one node: primary-backup replication of ordered batches.
//
// The cluster map says which nodes hold a slot. The slot's primary runs each transaction on its
// newest records, and replicates the resulting records in numbered batches (shard.h). Every in-sync
// replica that holds a lease serves reads. As in Hermes (Katsarakis et al., ASPLOS 2020), a read of
// an uncommitted record waits for the commit. As in PacificA (Lin et al., 2008), consensus decides
// only the configuration.
//
// Guarantees: every in-sync replica has every acknowledged write, transactions are strictly
// serializable, and a retried write is applied at most once.
//
// Invariants
//  1. A node reads, orders and acknowledges only while the newest map that it knows lists its
//     process as live. It reads and orders only while it holds a lease.
//  2. No reply leaves before every record that its transaction read or wrote is committed.
//  3. A primary orders nothing before its takeover in this epoch (failover.h), and nothing while an
//     in-sync replica or a learner is down.
//  4. An expired record is removed by a delete that its primary orders.
//
// This module does not route requests. One that this node cannot answer gets ERR_RETRY and had no
// effect. Below LEVEL_SHARDS, the protocol in legacy/ runs instead.
#ifndef BRUSIO_CORE_STRONG_STRONG_H
#define BRUSIO_CORE_STRONG_STRONG_H

#include "base/random.h"
#include "core/map/agreement.h"
#include "core/map/wants.h"
#include "core/strong/commits.h"
#include "core/strong/expiry.h"
#include "core/strong/legacy/flight.h"
#include "core/strong/legacy/pending.h"
#include "core/strong/legacy/turn.h"
#include "core/strong/promotion.h"
#include "core/strong/slot_past.h"
#include "core/strong/waiting.h"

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

    bool is_sharded;          // the cluster has reached LEVEL_SHARDS
    struct executor executor; // set by the node
    struct txn txn;
    struct tail tail;
    struct intents intents;
    struct receipts receipts;
    struct shards shards;
    struct waiting waiting;
    struct list key_counts;        // key_counts.h
    struct list index_scans;       // key_index.h
    struct prefix_job *prefix_job; // the unfinished answer to a PREFIX_WANT, or NULL
    struct buf scratch;
    struct housekeeping *housekeeping;
    struct learner *learner;
    struct promotions promotions;
    struct sync_session *sync_sessions[NODES_MAX + 1]; // by learner
    size_t sync_range_items;                           // SYNC_RANGE_ITEMS, or fewer in tests
    struct store_key sweep_next; // where the removal of a slot's leftovers continues
    uint16_t swept_slot;         // the last delete that was noted for rule 28
    struct stamp swept_stamp;

    node_set takeover_wanted; // peers whose in-flight records are still to come
    bool ready;               // the takeover is done, or nothing was to be taken over
    uint64_t takeover_us;     // when it began
    uint64_t takeover_sent_us;

    uint64_t settle_us; // since when it settles, to leave its slots to others; 0: it does not
    uint64_t settle_sent_us;

    node_set full; // who says that its store has no room for what users add
    bool draining; // orders nothing new: the node is about to leave
    bool failed;   // the store has failed: the node serves nothing until it is started again

    node_set stuck; // live members that did not acknowledge in time, lately
    uint64_t stuck_us;
    uint64_t acked_us[NODES_MAX + 1]; // when each last acknowledged; this one: when it wrote

    struct wants wants; // of slots that cannot commit before the list shrinks
    bool wants_changed;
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
    uint64_t feed_layouts[KEYSPACES_MAX]; // by place in the map; 0 until needed (feed_page.h)

    uint64_t sync_bytes_per_s; // at most, over a while; 0: without a bound
    uint64_t sync_records;     // records and bytes that came by sync since the start
    uint64_t sync_bytes;
    uint64_t expired_keys; // keys that expired on this replica since the start

    // The state of legacy/, which is valid only while `is_sharded` is false.
    struct flights flights;
    struct pendings pendings;
    struct list parked; // pending requests that wait for the takeover or the next map
    bool look_at_parked;
    struct turn turn; // of a group that others overtook
    unsigned ordered_count;
    // Flights in stamp order, starting at the oldest barrier that has not committed (rule 46).
    struct list commit_queue;
    struct list takeover_left; // flights that are still to be re-sent (by their age_link)
    struct buf takeover_after[NODES_MAX + 1]; // how far each peer has told
    node_set takeover_whole;                  // whose next record is large, and not here
    uint64_t told_count;                      // answers to others that take over
    node_set settle_wanted; // replicas that may have something in flight of this node's slots
    struct joiner *joiner;
    struct authorities *authorities;
};

// `agreement` and `data` are borrowed until strong_release. Reads the in-flight marks.
WARN_UNUSED enum err strong_init(struct strong *strong, const struct agreement *agreement,
                                 const struct store *data, uint64_t seed, uint64_t now_us);
void strong_release(struct strong *strong);

// The agreement has a newer map.
void strong_on_map(struct strong *strong, struct effects *effects);

// Tells a member what a store that lost its end has of the slots that it asks for, before any map
// names this process. What asks for slots that there are not is ignored.
void strong_tell_prefix(struct strong *strong, struct effects *effects, uint64_t peer,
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

// Withdraws a request that has not run yet. Returns false if it has run or is unknown. A withdrawn
// request has had no effect and gets no answer.
bool strong_withdraw(struct strong *strong, uint64_t handle);

// Must be called at the end of each turn of the event loop while strong_has_turn_work is true. The
// turn's writes become one batch per shard.
void strong_end_loop_turn(struct strong *strong, struct effects *effects);
static inline bool strong_has_turn_work(const struct strong *strong)
{
    return strong->shards.has_turn_work;
}

// Must be called before each batch of the data store ends.
void strong_end_store_batch(struct strong *strong, struct effects *effects);

// A gateway's answer to the question which of its requests are still open (receipts.h).
void strong_on_open_requests(struct strong *strong, struct effects *effects, struct gateway gateway,
                             const struct message_requests_open *report);

// Returns the number of records that this node does not know to be committed.
size_t strong_in_flight(const struct strong *strong);
// Returns whether every write that this node has ordered as a primary is committed.
bool strong_has_finished_writes(const struct strong *strong);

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
