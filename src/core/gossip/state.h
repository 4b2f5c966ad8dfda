// The in-memory state of optimistic (eventually consistent) replication on one peer. gossip.h
// states the guarantees.
#ifndef BRUSIO_CORE_GOSSIP_STATE_H
#define BRUSIO_CORE_GOSSIP_STATE_H

#include "core/first_wins/state/decision_floor.h"
#include "core/gossip/clocks.h"
#include "core/gossip/feed.h"
#include "core/gossip/peers.h"
#include "core/gossip/session.h"

#define GOSSIP_SESSIONS_MAX 64u
// The limit on channels, not counting those that hold access and moderation records (control.h).
#define GOSSIP_CHANNELS_MAX 1024u
// The limit on local replicas. It leaves room for all channels, the control channel of each
// (control.h), and the keyspaces that have no channels.
#define GOSSIP_REPLICAS_MAX PEER_SPACES_MAX
#define GOSSIP_REPLIES_MAX 65536u
#define GOSSIP_CARRIED_MAX 4u // running bundle imports and exports
#define GOSSIP_STEP_BYTES (128u << 10)
#define GOSSIP_RUMORS_PER_CONTACT 256u
// Size of the table of recently requested operations, shared by all replicas.
#define GOSSIP_ASKED_MAX 4096u
// Size limit of the exported bundles that are waiting for their operations to become durable.
#define GOSSIP_LATE_BYTES_MAX (4u * BUNDLE_BYTES_MAX)
#define GOSSIP_BYTES_PER_S_MAX UINT32_MAX

struct gossip_config {
    uint64_t self;       // this peer's persistent node ID
    const char *address; // this peer's advertised address, or empty; the caller owns the string
    uint64_t seed;       // random seed, different at every start
    uint32_t peers_max;  // 1 to PEERS_MAX
    // Limit of the average outgoing rate, at most GOSSIP_BYTES_PER_S_MAX; 0 means no limit. Replies
    // to other peers count against the limit but are never delayed.
    uint64_t bytes_per_s;
    // Bytes of a bundle to import or export per event. It must not exceed the batch size of an
    // anti-entropy session. 0 means GOSSIP_STEP_BYTES.
    size_t step_bytes;
    const struct sha256 *seal_key; // key for the MAC of exported bundles; not owned; may be NULL
};

struct gossip_counts {
    uint64_t payload_bytes; // bytes of operations sent
    uint64_t control_bytes; // bytes of all other messages
    uint64_t payloads;      // operations sent
    uint64_t sessions;      // finished anti-entropy sessions; `verdicts` counts them by outcome
    uint64_t verdicts[SESSION_VERDICT_COUNT];
    uint64_t sessions_opened;
};

// A recently requested operation, recorded so that a second rumor does not fetch it again.
struct gossip_asked {
    uint64_t space;
    struct dot dot;
    uint64_t until_us;
};

// The replies that wait for another node (write_replies.h). Both lists are ordered by number.
struct write_replies {
    struct list syncing; // their writes are not durable here yet
    struct list sent;
    uint32_t count;
    size_t bytes;
    uint64_t last_number;
    node_id last_recipient; // the member that has stored the last copy
    uint64_t wake_us;
};

struct gossip {
    struct gossip_config config;
    const struct store *store; // the data store; the caller owns it
    struct overlay overlay;
    struct list replicas;
    struct table replicas_by_id;
    struct table replicas_by_name;
    uint32_t replica_count;
    uint64_t recheck_id; // where recheck_step continues
    unsigned recheck_slot;
    uint64_t damaged_slots;  // that checks have found, and that the node has not reported yet
    uint32_t control_family; // ID of the keyspace KEYSPACE_CONTROL; 0 until this node replicates it
    bool has_new_deletions;  // a channel deletion has arrived; the caller resets this flag
    uint64_t wake_us;        // the earliest timer of any replica
    struct list sessions;
    uint32_t session_count;
    struct list carried; // running bundle imports and exports
    uint32_t carried_count;
    struct list replies; // replies and rumors that wait for durability (deferred.h)
    uint32_t reply_count;
    size_t reply_bytes; // total size of the exported bundles queued in `replies`
    struct write_replies write_replies;
    // The members that this one cannot reach, or whose disks are full. The caller sets this before
    // a tick.
    node_set unavailable_members;
    struct peers peers;
    struct sync_table *syncs; // owned; NULL unless this node is a member (sync_table.h)
    struct decision_floor floor;
    struct rng rng;
    struct session_world world;
    struct effects *effects; // collects the output of the event being handled
    uint64_t now_us;
    uint64_t next_hello_us;
    uint64_t changes;       // counts the changes of all replicas; see idle_last_change
    uint64_t probed_us;     // when this node last checked a peer for changes with a probe (idle.h)
    uint32_t idle_hellos;   // hello messages that were due while all replicas were idle
    uint64_t next_found_us; // earliest time for the next hello to a peer found by broadcast
    uint64_t handover_until_us; // deadline for handing over data before shutdown; 0 if not stopping
    uint64_t next_handover_us;
    bool is_catching_up; // this member has not finished its catch-up (rule R40); the caller sets it
    bool parts_for_good; // this node was removed from the cluster, and its disk may be discarded
    bool is_closed;      // this node was removed from the cluster and accepts no more data
    uint64_t refilled_us;
    uint64_t refill_rest; // fractional part of the token bucket, in millionths of a byte
    // The store is too full for client writes. The caller sets this before a tick.
    bool room_low;
    bool room_low_told;       // the value of room_low that the replicas last received
    uint64_t room_changed_us; // when they received it
    struct clocks clocks;
    struct gossip_asked *asked;          // recently requested operations; allocated on first use
    const struct signing_secret *author; // the key that signs local writes; not owned
    bool differs_from_cluster; // set on a guest while its channels are not equal to a member's
    struct gossip_counts counts;
    struct recent feed; // the change feed (feed.h)
    struct buf scratch;
    struct buf nearby; // channels advertised by other peers (nearby.h)
    // Called when a peer advertises a channel that is not replicated here. May be NULL.
    void (*on_channel)(void *context, uint64_t id, uint32_t keyspace, struct slice channel);
    // Called when all data of a removed replica has been deleted.
    void (*on_left)(void *context, uint32_t keyspace, struct slice channel);
    void *context;
};

#endif
