// Connects transactions (core/txn) to the replication of one shard. Transactions read the newest
// records, committed or not, and their writes go into the shard's next replication batch.
#ifndef BRUSIO_CORE_STRONG_EXECUTION_SHARD_VIEW_H
#define BRUSIO_CORE_STRONG_EXECUTION_SHARD_VIEW_H

#include "core/strong/execution/execution.h"

// The memory of one request (memory_claim.h).
struct memory_claim {
    const struct request *request;
    size_t bytes;
    struct memory_need need;
    bool has_priority;
    bool is_refused;
};

// The fetches for one step of a background task. A zeroed struct has started none.
struct task_fetches {
    uint64_t ticket; // of storage->urgent
    struct fetch_retry retry;
};

struct shard_view {
    struct execution *execution;
    struct shard *shard;
    uint64_t batch;  // the newest uncommitted batch that the request has read or written, or 0
    bool lacks_room; // a replica was low on space when the request began
    struct task_fetches *fetches; // see shard_view_avoid_disk
    int64_t growth;               // the garbage_growth of its writes (expiry.h)
    uint64_t cache_misses;
    struct memory_claim claim;
};

// Starts a request that runs in `slot`, and returns its transaction. All requests reuse the same
// object, execution->txn.
struct txn *shard_view_begin(struct shard_view *view, struct execution *execution,
                             struct shard *shard, uint16_t slot, bool may_write, bool may_wait);
// Makes a read of uncached records start a fetch and fail the transaction with ERR_BUSY, unless the
// step has already failed too often. `fetches` is borrowed until shard_view_end.
void shard_view_avoid_disk(struct shard_view *view, struct task_fetches *fetches);
// Ends a request after its last transaction. If the request has written anything, this advances the
// node's version counter and schedules replication.
void shard_view_end(struct shard_view *view);

// Returns ERR_OK if this node may accept writes for the shard now, without regard to `min_in_sync`.
// Returns ERR_RETRY if it is not the primary, has no lease or is about to leave. Returns ERR_BUSY
// if the request must wait for failover to finish or for the next cluster map.
enum err shard_view_check_primary(const struct execution *execution, const struct shard *shard);

// Returns whether this primary has nearly used up the versions of the epoch.
bool shard_view_needs_new_epoch(const struct execution *execution);

// Returns whether a scan must wait, because it might pass a damaged slot (rule 61).
bool shard_view_awaits_repair(const struct shard_view *view);

#endif
