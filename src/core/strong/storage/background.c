#include "core/strong/storage/background.h"

#include "base/check.h"
#include "base/limit.h"

enum {
    STEP_US = 2000,
    STEP_ITEMS = 4096,
    STEP_BYTES = 2 << 20,
    ITEMS_PER_REPORT = 8, // each read may wait for the disk
    QUICK_BYTES_MAX = 16 << 10,
    AHEAD_FIRST = 8,
    AHEAD_GROWTH = 4,
    CONGESTED_STEP_INTERVAL_US = 1000 * 1000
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
    struct store_span fetched = *span;
    fetched.is_optional = !background->is_urgent;
    background->store->ops->fetch(background->store->self, &fetched,
                                  background->is_urgent ? URGENT_FETCH_TAG : OPTIONAL_FETCH_TAG);
    *ticket = ++background->fetches_started;
}

void background_fetch_key(struct background *background, const struct store_span *span,
                          uint64_t *ticket)
{
    const struct store *store = background->store;
    struct slice value;
    CHECK(span->count == 0);
    if (store->ops->fetch == NULL)
        return;
    const struct store_mode mode = {.limit = span->limit, .avoids_disk = true};
    enum err error = store->ops->get(store->self, span->table, span->first, &value, &mode);
    if (error == ERR_BUSY)
        background_fetch(background, span, ticket);
}

bool background_yields(const struct background *background, uint64_t now_us, uint64_t *stepped_us)
{
    if (store_is_congested(background->store) && now_us < *stepped_us + CONGESTED_STEP_INTERVAL_US)
        return true;
    *stepped_us = now_us;
    return false;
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
    scan->retry = (struct fetch_retry){0};
    scan->ticket = 0;
}

void table_scan_begin(struct table_scan *scan, enum store_table table, struct slice first)
{
    scan->table = table;
    table_scan_seek(scan, first);
}

struct background_step {
    struct table_scan *scan;
    const struct scan_visitor *visitor;
    struct budget *budget;
    enum scan_result result;
};

// Moves the scan behind a pair, and pauses it if the step is over.
static bool pass(struct background_step *step, struct slice key, size_t value_bytes)
{
    set_position(step->scan, key);
    step->scan->next[step->scan->next_length++] = 0; // the lowest key above `key`
    step->scan->retry = (struct fetch_retry){0};
    budget_charge(step->budget, key.length + value_bytes);
    if (!budget_is_spent(step->budget))
        return true;
    step->result = SCAN_PAUSED;
    return false;
}

static bool forward_pair(void *context, struct slice key, struct slice value)
{
    struct background_step *step = context;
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
static bool forward_damaged_pair(void *context, struct slice key)
{
    const struct background_step *step = context;
    (void)step->visitor->damaged(step->visitor->context, key);
    return true;
}

static enum err read_pairs(const struct store *store, const struct store_span *span,
                           struct background_step *step)
{
    const struct store_mode mode = {
        .limit = span->limit,
        .damaged = step->visitor->damaged != NULL ? forward_damaged_pair : NULL,
        .skipped = visit_skipped,
        .avoids_disk = !step->budget->may_block && fetch_retry_avoids_disk(&step->scan->retry)};
    return store->ops->scan(store->self, span->table, span->first, span->end, forward_pair, step,
                            &mode);
}

// Many scans end after a few pairs, so the fetches start small.
static void fetch_next_pairs(struct table_scan *scan, struct background *background,
                             struct store_span span)
{
    span.first = table_scan_position(scan);
    span.count = scan->ahead;
    background_fetch(background, &span, &scan->ticket);
    // `retry` is reset whenever the scan passes a pair, so it counts only misses of the same pair.
    fetch_retry_add_miss(&scan->retry, false);
    scan->ahead = scan->ahead < STEP_ITEMS / AHEAD_GROWTH ? scan->ahead * AHEAD_GROWTH : STEP_ITEMS;
}

enum scan_result table_scan_step(struct table_scan *scan, struct background *background,
                                 struct slice end, const struct scan_visitor *visitor,
                                 struct budget *budget)
{
    const struct table_scan start = *scan;
    const struct store_span span = {.table = scan->table,
                                    .first = table_scan_position(&start),
                                    .end = end,
                                    .limit = visitor->limit};
    if (budget_is_spent(budget) || !background_is_ready(background, scan->ticket))
        return SCAN_PAUSED;
    struct background_step step = {
        .scan = scan, .visitor = visitor, .budget = budget, .result = SCAN_FINISHED};
    // The seek counts as one item, so that a series of empty ranges also spends the budget.
    budget_charge(budget, 0);
    enum err error = read_pairs(background->store, &span, &step);
    if (error == ERR_BUSY) {
        fetch_next_pairs(scan, background, span);
        return SCAN_PAUSED;
    }
    if (error != ERR_OK)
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

const struct store_mode scan_skipping_damaged = {.damaged = scan_skip_damaged};
