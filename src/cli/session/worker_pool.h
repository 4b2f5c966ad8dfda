// A pool of worker threads that send requests in parallel, each with its own client.
//
// Each job runs once, in no particular order. A request that a node rejects temporarily, for
// example during overload or failover, is retried for up to 30 seconds. No new job starts after the
// first error or an interrupt.
//
// Queued and running jobs hold at most WORKER_POOL_BYTES_MAX bytes in total. A larger job runs
// alone.
#ifndef BRUSIO_CLI_SESSION_WORKER_POOL_H
#define BRUSIO_CLI_SESSION_WORKER_POOL_H

#include "cli/session/session.h"

enum { WORKER_POOL_THREADS = 16, WORKER_POOL_JOBS_MAX = 1024, WORKER_POOL_BYTES_MAX = 64 << 20 };

struct worker_job {
    struct buf key;
    struct buf value;
    uint64_t number; // identifies the job in errors; chosen by the caller
};

// Runs one job. Several threads call it concurrently.
typedef enum err worker_task(void *context, struct client *client, const struct worker_job *job,
                             struct errmsg *detail);

struct worker_pool;

// Starts the worker threads. The caller must call worker_pool_finish. Borrows `context`.
WARN_UNUSED enum err worker_pool_start(const struct session *session, worker_task *work,
                                       void *context, struct worker_pool **out,
                                       struct errmsg *detail);

// Queues a job and takes ownership of its buffers. Blocks while the queue is full. Returns false,
// and drops the job, if an earlier job has failed.
bool worker_pool_submit(struct worker_pool *pool, struct worker_job *job);

// Waits until all submitted jobs have finished, or until a job has failed. It does not wait for
// jobs whose key and value are both empty.
void worker_pool_wait(struct worker_pool *pool);

// Queues a job for `key`.
bool worker_pool_submit_key(struct worker_pool *pool, struct slice key);

// Waits for all jobs and frees the worker pool. Returns the first error, and sets `*number` to the
// `number` field of the job that failed.
WARN_UNUSED enum err worker_pool_finish(struct worker_pool *pool, uint64_t *number,
                                        struct errmsg *detail);

#endif
