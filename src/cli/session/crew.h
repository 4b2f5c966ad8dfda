// Many requests at once: a crew of clients that work on what they are given.
//
// Promise: each job is worked on once, in no certain order. A request that a node refuses for now
// (busy, or between two primaries) is made again for a while. After the first error, or an
// interrupt, nothing more is begun.
//
// Invariant: queued and running jobs hold at most CREW_BYTES_MAX in total, unless there is only
// one.
#ifndef BRUSIO_CLI_SESSION_CREW_H
#define BRUSIO_CLI_SESSION_CREW_H

#include "cli/session/session.h"

enum { CREW_CLIENTS = 16, CREW_JOBS_MAX = 1024, CREW_BYTES_MAX = 64 << 20 };

struct crew_job {
    struct buf key;
    struct buf value;
    uint64_t number; // for whoever gives the job
};

// Called by several threads at once.
typedef enum err crew_work(void *context, struct client *client, const struct crew_job *job,
                           struct errmsg *detail);

struct crew;

// To be ended by crew_end. Borrows `context`.
WARN_UNUSED enum err crew_begin(const struct session *session, crew_work *work, void *context,
                                struct crew **out, struct errmsg *detail);

// Takes the job's buffers, and waits for room. False after an error: then nothing more is worked
// on.
bool crew_give(struct crew *crew, struct crew_job *job);

// Gives a job about this key. `crew` is one; it is called for each key of a listing.
bool crew_give_key(void *crew, struct slice key);

// Waits until all is done. The first error, with the number of its job.
WARN_UNUSED enum err crew_end(struct crew *crew, uint64_t *number, struct errmsg *detail);

#endif
