// Keeps the snapshot file, the `dump.rdb` of Redis, current: SAVE, BGSAVE, LASTSAVE, save points
// and the save at a shutdown. The node never reads that file. It is for backup jobs and for a
// return to Redis, and the process writes it (resp_process.h).
//
// Invariants
//  1. At most one save runs, and it does not block clients.
//  2. SAVE replies OK only after a save that began after the command.
//  3. LASTSAVE advances only when a save succeeds.
//  4. The saves that save points start take at most a tenth of the time.
//  5. The save at a shutdown has every write that a Redis client was told to have succeeded.
//  6. If that save fails or is killed, Redis refuses to load a file that lacks such a write. The
//     next start saves at once.
#ifndef BRUSIO_FRONT_RESP_ADMIN_SAVES_H
#define BRUSIO_FRONT_RESP_ADMIN_SAVES_H

#include "base/buf.h"

struct resp;

struct saves {
    // Saves are numbered from 1. One runs while `started` exceeds `ended`.
    uint64_t started;
    uint64_t ended;
    uint64_t succeeded; // the number of the last one that did
    uint64_t wanted;    // the highest number that a client or the shutdown waits for
    uint64_t started_us;
    uint64_t started_writes; // the node's count of writes at `started_us`
    uint64_t duration_us;    // of the last one that has ended
    uint64_t resume_us;      // save points are ignored until then
    unsigned failures;       // since the last success
    struct errmsg failure;

    // These describe the last success, or the start of the node.
    uint64_t saved_us;
    uint64_t saved_writes;
    uint64_t saved_time_s;
    bool has_found_retired; // the last shutdown has left no snapshot (invariant 6)

    enum { SHUTDOWN_NOT_ASKED, SHUTDOWN_USUAL, SHUTDOWN_SAVE, SHUTDOWN_NOSAVE } shutdown;
    uint64_t final_number; // of the save at the shutdown, once it is wanted
};

void saves_init(struct resp *resp);
// Notices the end of a save, and starts the next one that is due. Call it periodically.
void saves_update(struct resp *resp);

// Call it repeatedly when the node is to stop. Returns true until the last save has ended. That
// save waits for the commands that are running, unless `is_overdue`.
bool saves_delay_stop(struct resp *resp, bool is_overdue);

static inline bool saves_have_failed_finally(const struct saves *saves)
{
    return saves->succeeded < saves->final_number;
}

// Appends the `rdb_` fields of INFO persistence.
void saves_append_info(struct buf *out, const struct resp *resp);

#endif
