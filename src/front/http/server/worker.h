// A background thread for CPU-heavy work that would stall the event loop, such as large JSON.
//
// Jobs run one at a time in submission order. worker_collect calls their `done` callbacks on the
// event loop's thread.
//
// Invariants
//  1. From worker_submit until `done`, only the worker may access a job and the data it points to.
//  2. `done` is called exactly once for every job.
#ifndef BRUSIO_FRONT_HTTP_SERVER_WORKER_H
#define BRUSIO_FRONT_HTTP_SERVER_WORKER_H

#include "base/err.h"
#include "base/list.h"

struct worker;

struct job {
    struct list link;
    void (*work)(struct job *job); // runs on the worker thread
    void (*done)(struct job *job); // runs on the event loop, which owns the job again
};

// Starts a worker, which the caller frees with worker_free. Returns ERR_IO on failure.
WARN_UNUSED enum err worker_new(struct worker **out, struct errmsg *detail);

// Waits for the running job and frees the worker. For jobs that have not started, calls `done`
// without calling `work`. Accepts NULL.
void worker_free(struct worker *worker);

// Submits a job, which must stay alive until its `done` is called.
void worker_submit(struct worker *worker, struct job *job);

// Returns a descriptor that is readable while finished jobs wait for worker_collect.
int worker_fd(const struct worker *worker);
void worker_collect(struct worker *worker);

#endif
