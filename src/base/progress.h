// The progress hook, through which long work reports that it advances (rule 56).
//
// The host owns the hook. It tells the other nodes that this one is busy, and measures the time
// that the work has taken. Every loop whose length depends on the size of the data calls it. All
// functions accept NULL, for work whose duration does not matter.
#ifndef BRUSIO_BASE_PROGRESS_H
#define BRUSIO_BASE_PROGRESS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct progress_hook {
    // Advances `work_us`. It must not call into the code that reports.
    void (*report)(struct progress_hook *progress);
    uint64_t work_us;      // the total time of all work until the last report, without pauses
    uint64_t share_end_us; // see progress_has_used_share; the host zeroes it after each turn
    int credit;            // calls of progress_count until the next report
};

// Reports a unit of work that may be slow, such as a read from the store.
static inline void progress_report(struct progress_hook *progress)
{
    enum { COUNTS_PER_REPORT = 64 };
    if (progress == NULL)
        return;
    progress->credit = COUNTS_PER_REPORT;
    progress->report(progress);
}

// Reports a unit of work that usually takes a few microseconds at most.
static inline void progress_count(struct progress_hook *progress)
{
    if (progress != NULL && --progress->credit < 0)
        progress_report(progress);
}

// Reports work on one record or value of `bytes` bytes.
static inline void progress_count_bytes(struct progress_hook *progress, size_t bytes)
{
    enum { QUICK_BYTES_MAX = 16 << 10 };
    if (bytes > QUICK_BYTES_MAX)
        progress_report(progress);
    else
        progress_count(progress);
}

static inline uint64_t progress_work_us(const struct progress_hook *progress)
{
    return progress != NULL ? progress->work_us : 0;
}

// Makes the work exceed every time limit, which ends a script that would notice no other failure.
static inline void progress_exhaust_time_limit(struct progress_hook *progress)
{
    const uint64_t longest_limit_ms = UINT32_MAX;
    progress->work_us += 1000 * longest_limit_ms;
}

// Returns whether requests have used their share of this turn of the event loop. The first call in
// a turn starts that share, so at least one request runs in each turn.
bool progress_has_used_share(struct progress_hook *progress);

// Like qsort, but counts each comparison as progress.
void progress_sort(struct progress_hook *progress, void *items, size_t count, size_t size,
                   int (*compare)(const void *, const void *));

#endif
