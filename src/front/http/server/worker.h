// A thread beside that of the event loop, for work on bytes that takes long: reading and writing
// large JSON. The loop goes on meanwhile.
//
// Promise: jobs are worked on one after the other, in the order in which they were given; each is
// handed back on the loop's thread by worker_collect.
//
// Invariants
//  1. From worker_give until its `done` a job, and all that it names, belongs to the worker: no
//     other thread looks at it.
//  2. Each job that was given is handed back once.
#ifndef BRUSIO_FRONT_HTTP_SERVER_WORKER_H
#define BRUSIO_FRONT_HTTP_SERVER_WORKER_H

#include "base/err.h"
#include "base/list.h"

struct worker;

struct job {
    struct list link;
    void (*work)(struct job *job); // on the worker's thread
    void (*done)(struct job *job); // on the loop's thread; the job is its own again
};

// Gives a worker to be ended by worker_free, or ERR_IO with detail.
WARN_UNUSED enum err worker_new(struct worker **out, struct errmsg *detail);

// Waits for the job in hand; what was not begun is handed back without having been worked on. NULL
// is fine.
void worker_free(struct worker *worker);

// Borrows the job until its `done`.
void worker_give(struct worker *worker, struct job *job);

// Readable while there is something to collect.
int worker_fd(const struct worker *worker);
void worker_collect(struct worker *worker);

#endif
