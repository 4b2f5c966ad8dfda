// The replica with which this node exchanges records or digests, and the timer that repeats an
// unanswered request.
#ifndef BRUSIO_CORE_STRONG_CATCH_UP_SYNC_PEER_H
#define BRUSIO_CORE_STRONG_CATCH_UP_SYNC_PEER_H

#include "core/strong/catch_up/catch_up.h"

struct sync_peer {
    struct catch_up *catch_up;
    node_id id;
    uint32_t keyspace;
    struct slot_set slots; // not empty, and all in one shard
    enum sync_purpose purpose;
    uint64_t join_epoch; // of a catch-up
    uint64_t session;    // identifies the current exchange
    uint64_t sent_us;
    unsigned resends;
    // The encoded records that a learner has deleted or downgraded before the peer's check (rule
    // 64).
    struct buf undone;
};

// A peer's answer to sync_peer_ask_check.
struct check_result {
    struct slot_set intact;
    bool awaits_replica; // a replica that is down may still repair the other slots
};

struct shard *sync_peer_shard(const struct sync_peer *peer);

// Begins a new exchange, so that answers to earlier requests are ignored.
void sync_peer_begin(struct sync_peer *peer);

static inline bool sync_peer_is_answer(const struct sync_peer *peer, node_id from, uint64_t session)
{
    return from == peer->id && session == peer->session;
}

// Returns the encoded slots, in the scratch buffer of replication.
struct slice sync_peer_encode_slots(const struct sync_peer *peer);

// Sends a request, and starts the timer.
void sync_peer_send(struct sync_peer *peer, struct effects *effects, struct message *message);

// Returns whether the request must be sent again now.
bool sync_peer_is_overdue(struct sync_peer *peer, struct effects *effects);

// Asks the peer to check the slots against its digests. A learner sets `gives_up` if it has no copy
// that would repair them.
void sync_peer_ask_check(struct sync_peer *peer, struct effects *effects, bool gives_up);

// Returns whether `message` answers the current sync_peer_ask_check, and then sets `out`.
bool sync_peer_take_check(const struct sync_peer *peer, node_id from, const struct message *message,
                          struct check_result *out);

// --- for both sides of an exchange

// Returns the limit on the records of a range, which is lower if both sides have records.
size_t sync_items_max(const struct catch_up *catch_up, bool is_compared);

// Returns the version of this primary's newest write.
struct stamp sync_newest_version(const struct catch_up *catch_up);

// Sends a message, unless a large one of its kind is still in transit to that node.
void sync_send_once(const struct catch_up *catch_up, struct effects *effects, node_id to,
                    struct message *message);

#endif
