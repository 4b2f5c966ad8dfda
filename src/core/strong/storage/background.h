// The resumable scan and the time budget that all background work uses (rule 59).
//
// Invariants
//  1. A step ends when its budget is spent. It exceeds the budget by at most a few pairs.
//     Removed pairs that the store has to step over count as well.
//  2. A step does not wait for the disk. It ends at the first pair that is not cached, and starts a
//     fetch. The exception is a pair that is missing again after several fetches.
//  3. A scan visits each pair that exists during the whole scan exactly once, in key order.
//
// A scan is not a snapshot, and does not see writes that the store has not applied yet.
#ifndef BRUSIO_CORE_STRONG_STORAGE_BACKGROUND_H
#define BRUSIO_CORE_STRONG_STORAGE_BACKGROUND_H

#include "base/progress.h"
#include "core/strong/storage/fetch_retry.h"
#include "port/store.h"

// The tags of the fetches that background work starts. No request has them as its handle.
#define OPTIONAL_FETCH_TAG UINT64_MAX
#define URGENT_FETCH_TAG (UINT64_MAX - 1)

// Counts the fetches of one priority. A ticket is valid only for the counter that has raised it.
struct background {
    const struct store *store;
    bool is_urgent; // writes may wait for the work, so its fetches do not yield to those of clients
    uint64_t fetches_started;
    uint64_t fetches_finished;
};

// What one step may still do. Counts bound the step where no clock does, as in the simulator.
struct budget {
    struct progress_hook *progress;
    uint64_t began_us;
    size_t items;
    size_t bytes;
    bool may_block; // the caller cannot continue after a fetch
};

// `progress` is borrowed, and may be NULL.
struct budget budget_begin(struct progress_hook *progress);
void budget_charge(struct budget *budget, size_t bytes);
bool budget_is_spent(const struct budget *budget);

// Starts to fetch the span, and raises `*ticket`.
void background_fetch(struct background *background, const struct store_span *span,
                      uint64_t *ticket);
// Like background_fetch for the span of a single key, if a get would have to wait for the disk.
void background_fetch_key(struct background *background, const struct store_span *span,
                          uint64_t *ticket);

// Returns whether the fetches that have raised `ticket` are finished. The store reports optional
// fetches in their order, so a count is enough. Urgent ones can overtake each other and make a
// ticket ready too early, which costs only another miss or a read from the disk.
static inline bool background_is_ready(const struct background *background, uint64_t ticket)
{
    return background->fetches_finished >= ticket;
}

// Returns whether a job that writes much must skip this step, because the store is congested
// (rule 98). Small writes can keep it so for ever, so the job still gets a step per second.
// `stepped_us` is the job's own, and starts at 0.
bool background_yields(const struct background *background, uint64_t now_us, uint64_t *stepped_us);

struct table_scan {
    enum store_table table;
    uint8_t next[STORE_KEY_BYTES_MAX + 1];
    size_t next_length;
    uint32_t ahead;           // the number of pairs that the next fetch reads
    struct fetch_retry retry; // of the next pair
    uint64_t ticket;
};

struct scan_visitor {
    store_visit *pair;            // returns false to stop in front of this pair
    store_visit_damaged *damaged; // if NULL, a damaged pair fails the scan
    store_value_limit *limit;     // as in struct store_mode; may be NULL
    void *context;
};

enum scan_result {
    SCAN_PAUSED,  // the budget is spent, or the next pairs are being fetched
    SCAN_STOPPED, // the visitor has refused the pair at the scan's position
    SCAN_FINISHED,
    SCAN_FAILED
};

void table_scan_begin(struct table_scan *scan, enum store_table table, struct slice first);
void table_scan_seek(struct table_scan *scan, struct slice key);

static inline struct slice table_scan_position(const struct table_scan *scan)
{
    return slice_of(scan->next, scan->next_length);
}

// Visits the next pairs below `end`, which is empty for the end of the table.
enum scan_result table_scan_step(struct table_scan *scan, struct background *background,
                                 struct slice end, const struct scan_visitor *visitor,
                                 struct budget *budget);

// A store_visit_damaged for scans that can do without the pair.
bool scan_skip_damaged(void *context, struct slice key);
extern const struct store_mode scan_skipping_damaged;

#endif
