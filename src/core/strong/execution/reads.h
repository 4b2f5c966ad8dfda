// Runs read-only requests on fibers, so that a read can wait for the disk, or give way to other
// work, and then continue on a snapshot (rule 58).
//
// A read that never has to wait costs only two switches of the stack. Its snapshot is opened when
// it is first suspended after it has read something.
//
// Invariants
//  1. Everything that a read sees is the node's state at one moment.
//  2. A read ends in the epoch in which it began, or is abandoned.
//  3. A read is not suspended while it borrows memory from the store or from the tail.
#ifndef BRUSIO_CORE_STRONG_EXECUTION_READS_H
#define BRUSIO_CORE_STRONG_EXECUTION_READS_H

#include "core/strong/execution/shard_view.h"
#include "core/strong/storage/prefetch.h"

// While this many reads are suspended, further ones run without a fiber.
#define READS_MAX 512u
// A read that was abandoned this often runs without a fiber, so that it ends.
#define READ_RESTARTS_MAX 3u

struct read {
    struct list link; // in the pool's list `suspended` or `idle`
    struct fiber *fiber;
    struct txn txn;
    struct shard_view view;
    const struct txn_source_ops *view_ops; // these read the newest records
    struct prefetch prefetch;              // has the request's handle
    // The range that was last found in the cache or fetched. Its records are not checked again.
    struct store_key cached_first;
    struct store_key cached_end;
    struct progress_hook progress;
    struct read_snapshot snapshot;
    struct stamp flushed; // the shard's last FLUSHDB at the time of the snapshot
    uint64_t flush_batch;

    struct request request; // a copy; its slices point into `request_bytes`
    struct buf request_bytes;
    unsigned restarts;
    struct reply reply; // valid once the read has ended, unless it is abandoned

    uint64_t began_us;
    uint64_t resumed_us;
    uint64_t resumed_work_us; // `progress.work_us` when the read was last resumed
    uint64_t host_work_us;    // the host's `work_us` when the read last accounted for it
    unsigned gets;
    bool has_read;
    // The transaction may report progress once before it copies the record that it has just read.
    bool has_lent;
    bool is_scanning;
    bool is_abandoned; // it has no result, and must run again
    bool has_ended;
};

// Returns a read that has not started, or NULL if the request must run without a fiber.
struct read *reads_take(struct execution *execution, uint64_t handle, const struct request *request,
                        unsigned restarts);
// Takes back a read that has ended.
void reads_return(struct execution *execution, struct read *read);
// Abandons all reads, and frees them.
void reads_release(struct execution *execution);

// These functions run the read until it is suspended or has ended.
void read_start(struct read *read, struct shard *shard, uint16_t slot, bool has_priority,
                uint64_t now_us);
void read_resume(struct read *read, uint64_t now_us);
// Makes a suspended read end without a result.
void read_abandon(struct read *read);

// Each function returns a suspended read, or NULL if there is none that fits.
struct read *reads_oldest(const struct execution *execution);
struct read *reads_find(const struct execution *execution, uint64_t handle);
// Chooses among the reads that wait for their turn, or for a fetch that began before `stalled_us`.
struct read *reads_next(const struct execution *execution, uint64_t stalled_us);

#endif
