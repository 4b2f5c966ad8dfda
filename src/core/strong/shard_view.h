// Connects the transaction view (core/txn) to a shard. Transactions read the tail and the store,
// and their writes go into the shard's open batch.
#ifndef BRUSIO_CORE_STRONG_SHARD_VIEW_H
#define BRUSIO_CORE_STRONG_SHARD_VIEW_H

#include "core/strong/strong.h"

struct shard_view {
    struct strong *strong;
    struct shard *shard;
    uint64_t batch; // the newest uncommitted batch that the request has read or written, or 0
};

// Starts a request in `slot` on the node's transaction, strong->txn.
struct txn *shard_view_begin(struct shard_view *view, struct strong *strong, struct shard *shard,
                             uint16_t slot, bool may_write, bool may_wait);
// Must be called when the request has ended its last transaction.
void shard_view_end(struct shard_view *view);

// Returns ERR_OK if this node may order writes in the shard now, without regard to `min_in_sync`.
// Returns ERR_RETRY if it is not the primary, has no lease or is about to leave, and ERR_BUSY if
// the request must wait for the takeover or for the next cluster map.
enum err shard_view_check_primary(const struct strong *strong, const struct shard *shard);

#endif
