#include "store/engine/hot_store_parts.h"
#include "base/check.h"

void hot_store_fail(struct hot_store *store, enum err error)
{
    if (store->failed == ERR_OK)
        store->failed = error;
}

static struct store_budget budget_of(const struct hot_store *store)
{
    return store->config.base_budget != NULL ? store->config.base_budget(store->config.context)
                                             : store_budget_endless();
}

static size_t shelf_bytes(const struct hot_store *store)
{
    return hot_store_table_max(store) / HOT_SHELVES_USUAL;
}

// Gives the frozen table to the base, if there is one that may go.
static void begin(struct hot_store *store)
{
    if (!store->has_frozen || store->fill_batch > 0 || store->lacks_room ||
        store->failed != ERR_OK || store->synced < store->frozen_last)
        return;
    uint8_t bytes[LOG_NOTE_BYTES_MAX];
    struct buf ranges;
    buf_init(&ranges, LOG_NOTE_RANGES_BYTES_MAX);
    hot_shelves_append(&store->shelves, &ranges);
    struct log_note note = {.sequence = hot_shelves_stored(&store->shelves),
                            .has_log = true,
                            .ranges = buf_slice(&ranges)};
    store->has_log = true;
    store->fill_batch = store->config.base_fill(store->config.context, &store->frozen,
                                                log_note_name(), log_note_value(note, bytes));
    buf_release(&ranges);
}

static uint64_t log_max(const struct hot_store *store)
{
    const struct hot_store_config *config = &store->config;
    return config->log_bytes_max / config->table_bytes_max * hot_store_table_max(store);
}

void hot_store_pace(struct hot_store *store)
{
    const struct hot_shelves *shelves = &store->shelves;
    unsigned left = hot_shelves_left(shelves, store_log_waits_for(&store->log));
    unsigned given = shelves->count - (left > 0 ? left - 1 : 0);
    store->log_due = log_max(store) / shelves->count * given;
}

static void freeze(struct hot_store *store)
{
    if (!store->replaying && store_log_bytes(&store->log) > 0)
        store_log_turn(&store->log, store->stored);
    if (hot_store_is_behind(store)) {
        size_t usual_bytes = store->stored < store->wanted ? 0 : shelf_bytes(store);
        hot_shelves_take(&store->shelves, store->sequence, usual_bytes, &store->frozen);
        store->has_frozen = true;
        store->frozen_last = store->sequence;
    }
    hot_store_pace(store);
}

void hot_store_fill_next(struct hot_store *store)
{
    if (store->failed == ERR_OK && !store->has_frozen)
        freeze(store);
    begin(store);
}

void hot_store_fill(struct hot_store *store)
{
    CHECK(!store->visiting);
    store->wanted = store->sequence;
    hot_store_fill_next(store);
}

void hot_store_fill_no_more(struct hot_store *store)
{
    store->wanted = 0;
}

void hot_store_retry(struct hot_store *store)
{
    store->lacks_room = false;
    begin(store);
}

void hot_store_synced(struct hot_store *store, uint64_t sequence)
{
    CHECK(sequence >= store->synced && sequence <= store->sequence);
    store->synced = sequence;
    begin(store);
}

void hot_store_base_done(struct hot_store *store, uint64_t batch, enum err error)
{
    if (store->fill_batch == 0 || (error == ERR_OK && batch < store->fill_batch))
        return;
    store->fill_batch = 0;
    store->budget = budget_of(store);
    if (error == ERR_OK) {
        hot_table_clear(&store->frozen);
        store->has_frozen = false;
        store->stored = hot_shelves_stored(&store->shelves);
    } else if (error == ERR_FULL && store->has_frozen) {
        store->lacks_room = true;
    } else {
        hot_store_fail(store, error);
    }
}

bool hot_store_awaits_sync(const struct hot_store *store)
{
    return store->has_frozen && store->synced < store->frozen_last;
}

struct store_load hot_store_load(const struct hot_store *store)
{
    struct store_load load = store->shelves.load;
    store_load_join(&load, &store->frozen.load);
    return load;
}

bool hot_store_overflows(const struct hot_store *store, const struct store_batch *batch)
{
    struct store_load load = hot_store_load(store);
    store_load_join(&load, &batch->load);
    return store_budget_need(&store->budget, &load) > store_budget_left(&store->budget);
}

size_t hot_store_table_max(const struct hot_store *store)
{
    size_t usual = store->config.table_bytes_max;
    uint64_t share = store->budget.used_bytes / HOT_BASE_SHARE;
    if (share <= usual)
        return usual;
    return share < HOT_SCALE_MAX * usual ? (size_t)share : HOT_SCALE_MAX * usual;
}

bool hot_store_is_full(const struct hot_store *store)
{
    return store->shelves.bytes >= hot_store_table_max(store) ||
           hot_shelves_want_cut(&store->shelves, shelf_bytes(store)) ||
           store_log_bytes(&store->log) >= store->log_due || store_log_is_cramped(&store->log) ||
           store_budget_need(&store->budget, &store->shelves.load) >
               store_budget_free(&store->budget) / HOT_FILL_SHARE;
}

// Whether the shelves would have more than they ever may, unless by this batch alone. A start
// leaves them as full as reports go on with, so that the first clients need not wait.
static bool outgrows(const struct hot_store *store, const struct store_batch *batch)
{
    size_t bytes = store->shelves.bytes;
    unsigned growth = store->replaying ? HOT_CROWDED : HOT_GROWTH_MAX;
    return bytes > 0 && bytes + batch->ops.length >
                            hot_store_table_max(store) + growth * store->config.table_bytes_max;
}

void hot_store_make_room(struct hot_store *store, const struct store_batch *batch)
{
    if (hot_store_is_full(store))
        hot_store_fill_next(store);
    while (store->failed == ERR_OK && !store->lacks_room &&
           (outgrows(store, batch) || hot_store_overflows(store, batch))) {
        hot_store_fill_next(store);
        if (!store->has_frozen)
            return; // nothing can make more
        store->config.wait(store->config.context);
    }
}

enum err hot_store_fill_all(struct hot_store *store)
{
    CHECK(store->synced >= store->sequence);
    for (;;) {
        hot_store_fill(store);
        if (store->fill_batch == 0)
            break;
        store->config.wait(store->config.context);
    }
    return store->failed == ERR_OK && store->lacks_room ? ERR_FULL : store->failed;
}

enum err hot_store_note_log(struct hot_store *store, bool has_log)
{
    if (store->failed != ERR_OK || store->has_log == has_log)
        return store->failed;
    CHECK(!store->has_frozen && !hot_store_is_behind(store));
    const struct store *base = &store->config.base;
    store->has_log = has_log;
    log_note_put(base, (struct log_note){.sequence = store->sequence, .has_log = has_log});
    store->fill_batch = base->ops->commit(base->self);
    while (store->fill_batch > 0)
        store->config.wait(store->config.context);
    return store->failed;
}
