#include "core/strong/storage/background.h"

#include "base/check.h"
#include "base/limit.h"

enum {
    STEP_US = 2000,
    STEP_ITEMS = 4096,
    STEP_BYTES = 2 << 20,
    ITEMS_PER_REPORT = 8, // each read may wait for the disk
    QUICK_BYTES_MAX = 16 << 10,
    AHEAD_FIRST = 8
};

struct budget budget_begin(struct progress_hook *progress)
{
    progress_report(progress);
    return (struct budget){.progress = progress, .began_us = progress_work_us(progress)};
}

void budget_charge(struct budget *budget, size_t bytes)
{
    budget->bytes += bytes;
    if (++budget->items % ITEMS_PER_REPORT == 0 || bytes > QUICK_BYTES_MAX)
        progress_report(budget->progress);
}

bool budget_is_spent(const struct budget *budget)
{
    return LIMIT_REACHED(STEP_ITEMS, budget->items, STEP_ITEMS) || budget->bytes >= STEP_BYTES ||
           progress_work_us(budget->progress) >= budget->began_us + STEP_US;
}

void background_fetch(struct background *background, const struct store_span *span,
                      uint64_t *ticket)
{
    if (store_is_cached(background->store, span))
        return;
    background->store->ops->fetch(background->store->self, span, BACKGROUND_TAG);
    *ticket = ++background->fetches_started;
}

static void set_position(struct table_scan *scan, struct slice key)
{
    uint8_t *at = scan->next;
    CHECK(key.length <= sizeof scan->next);
    scan->next_length = slice_copy_to(&at, key).length;
}

void table_scan_seek(struct table_scan *scan, struct slice key)
{
    set_position(scan, key);
    scan->ahead = AHEAD_FIRST;
    scan->fetched = 0;
    scan->ticket = 0;
}

void table_scan_begin(struct table_scan *scan, enum store_table table, struct slice first)
{
    scan->table = table;
    table_scan_seek(scan, first);
}

struct step {
    struct table_scan *scan;
    const struct scan_visitor *visitor;
    struct budget *budget;
    enum scan_result result;
};

// Returns whether the pair was the last of a fetch. The next fetch then aims at one step's work.
static bool ends_fetch(struct table_scan *scan, size_t bytes)
{
    scan->fetched_bytes += bytes;
    if (scan->fetched == 0 || --scan->fetched > 0)
        return false;
    if (scan->fetched_bytes > STEP_BYTES)
        scan->ahead = (scan->ahead + 1) / 2;
    else if (scan->fetched_bytes < STEP_BYTES / 2 && scan->ahead < STEP_ITEMS)
        scan->ahead *= 2;
    return true;
}

// Charges a pair that the scan has passed, and pauses the scan behind it if the step is over.
static bool pass(struct step *step, struct slice key, size_t value_bytes)
{
    budget_charge(step->budget, key.length + value_bytes);
    if (!ends_fetch(step->scan, key.length + value_bytes) && !budget_is_spent(step->budget))
        return true;
    set_position(step->scan, key);
    step->scan->next[step->scan->next_length++] = 0;
    step->result = SCAN_PAUSED;
    return false;
}

static bool visit_pair(void *context, struct slice key, struct slice value)
{
    struct step *step = context;
    const struct scan_visitor *visitor = step->visitor;
    size_t limit = visitor->limit != NULL ? visitor->limit(key) : SIZE_MAX;
    if (visitor->pair(visitor->context, key, value))
        return pass(step, key, value.length < limit ? value.length : limit);
    set_position(step->scan, key);
    step->result = SCAN_STOPPED;
    return false;
}

static bool visit_skipped(void *context, struct slice key)
{
    return pass(context, key, 0);
}

// The name of a damaged pair may be out of order, so the scan cannot pause at it.
static bool visit_damaged(void *context, struct slice key)
{
    const struct step *step = context;
    (void)step->visitor->damaged(step->visitor->context, key);
    return true;
}

static enum err read_pairs(const struct store *store, const struct store_span *span,
                           struct step *step)
{
    store_limit_values(store, span->limit);
    store_on_damaged(store, step->visitor->damaged != NULL ? visit_damaged : NULL);
    store_on_skipped(store, visit_skipped);
    enum err error =
        store->ops->scan(store->self, span->table, span->first, span->end, visit_pair, step);
    store_on_skipped(store, NULL);
    store_on_damaged(store, NULL);
    store_limit_values(store, NULL);
    return error;
}

enum scan_result table_scan_step(struct table_scan *scan, struct background *background,
                                 struct slice end, const struct scan_visitor *visitor,
                                 struct budget *budget)
{
    const struct table_scan start = *scan;
    const struct store_span span = {scan->table, table_scan_position(&start), end, scan->ahead,
                                    visitor->limit};
    if (budget_is_spent(budget))
        return SCAN_PAUSED;
    if (scan->fetched == 0 && !budget->is_cached) {
        background_fetch(background, &span, &scan->ticket);
        scan->fetched = scan->ticket != start.ticket ? scan->ahead : 0;
        scan->fetched_bytes = 0;
    }
    if (!background_is_ready(background, scan->ticket))
        return SCAN_PAUSED;
    struct step step = {
        .scan = scan, .visitor = visitor, .budget = budget, .result = SCAN_FINISHED};
    budget_charge(budget, 0);
    if (read_pairs(background->store, &span, &step) != ERR_OK)
        return SCAN_FAILED;
    if (step.result == SCAN_FINISHED)
        set_position(scan, end);
    return step.result;
}

bool scan_skip_damaged(void *context, struct slice key)
{
    (void)context;
    (void)key;
    return true;
}
