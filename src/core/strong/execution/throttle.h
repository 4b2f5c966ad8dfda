// Delays large writes while the work that they cause is behind, so that small ones need not wait
// (rule 98).
//
// A store that cannot flush fast enough finally holds back its reports. Batches commit in order, so
// every write then waits behind all the bulk data in flight. The store is congested before that,
// and tells the other members. The primary then postpones a write for a time that is proportional
// to its size and to the congestion, or until that ends. A keyspace's high garbage debt counts as a
// congestion too (storage/expiry.h).
#ifndef BRUSIO_CORE_STRONG_EXECUTION_THROTTLE_H
#define BRUSIO_CORE_STRONG_EXECUTION_THROTTLE_H

#include "core/strong/replication/shard.h"
#include "core/strong/storage/storage.h"

struct throttle {
    struct storage *storage;          // borrowed
    node_set congested;               // the members whose stores are congested, including this node
    node_set severe;                  // those of them whose congestion is severe
    uint64_t heard_us[NODES_MAX + 1]; // by node ID: when the member last announced its state
    uint64_t delayed_us;              // when a write was last postponed
    // When the oldest of the postponed writes arrived, or 0. While it is set, the node reports that
    // it is busy, so that the gateways keep waiting (rule 56).
    uint64_t delayed_since_us;
    uint64_t delayed_writes; // that were postponed on arrival
};

// Returns whether an in-sync replica of the shard has a congested store.
static inline bool throttle_is_congested(const struct throttle *throttle, const struct shard *shard)
{
    return (throttle->congested & shard->set->in_sync) != 0;
}

// Returns whether the shard's large writes are delayed now.
bool throttle_is_active(const struct throttle *throttle, const struct shard *shard);

// Returns whether a write that arrived `waited_us` ago must wait longer.
bool throttle_delays(struct throttle *throttle, struct effects *effects, const struct shard *shard,
                     const struct request *request, uint64_t waited_us);

// Announces changes of this node's store, and forgets announcements that were not repeated.
void throttle_end_turn(struct throttle *throttle, struct effects *effects);
void throttle_on_message(struct throttle *throttle, struct effects *effects, node_id from,
                         const struct message_congestion *message);

#endif
