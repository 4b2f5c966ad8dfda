#include "sim/ports/store_sim.h"

#include "base/buf.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/delta.h"
#include "base/list.h"
#include "sim/ports/engine_sim.h"

#include <stdlib.h>

struct write {
    struct list node;
    enum store_table table;
    bool removal;
    struct slice key;
    struct slice value;
    struct slice delta;
    uint8_t bytes[]; // all three
};

struct batch {
    struct list node;
    uint64_t number;
    struct list writes;
    uint32_t write_count;
    uint64_t put_bytes;
    bool is_barrier;
};

struct fetch {
    struct list node;
    uint64_t event;
    uint64_t tag;
};

enum { CACHED_KEYS = 512 };

struct store_sim {
    struct timeline *timeline;
    struct rng rng;
    struct delay sync;
    bool skips_empty;
    enum store_sim_sight sight;
    struct pairs durable[STORE_TABLE_COUNT]; // what a crash leaves: every reported batch
    struct pairs seen[STORE_TABLE_COUNT];    // what get and scan show: every visible batch
    struct pairs altered;                    // see store_sim_altered
    struct engine_sim *engine;               // has every visible batch; may be NULL

    // Of a steady store: what a loss of power leaves, and what was reported since.
    bool steady;
    bool suspect;
    struct pairs synced[STORE_TABLE_COUNT];
    struct list unsynced; // batches, oldest first
    uint64_t unsynced_count;
    uint64_t steady_event; // while there are any

    // Of the process that has it open.
    bool open;
    uint64_t opening; // tells apart the processes that had it open
    store_done *done;
    void *context;
    struct batch *filling;
    struct list unreported; // batches, oldest first
    uint64_t syncs;
    uint64_t committed;
    uint64_t visible;
    uint64_t reported;
    uint64_t sync_event; // while a sync is under way,
    uint64_t sync_until; // of all batches up to this one
    uint64_t fail_from;  // the first batch that fails, UINT64_MAX for none
    enum err fail_error;
    enum err read_error;
    enum store_room room; // outlives processes, as a full disk does
    bool has_limit;       // so do the next two: see store_sim_limit_space
    uint64_t low_bytes;
    uint64_t full_bytes;
    // a key of STORE_RECORDS whose page is; empty for none. Outlives processes
    struct buf damaged;
    bool hides_damage;
    bool has_met_page; // this process has read that page, so the store has failed
    bool scanning;
    uint8_t *lent;          // to the caller of get
    store_fetched *fetched; // NULL unless misses are simulated
    unsigned miss_one_in;
    bool has_harsh_cache;
    uint64_t reads;
    uint64_t cached[CACHED_KEYS]; // the hashes of keys that were read or fetched lately
    struct delay fetch_delay;
    struct list fetches;
};

static struct batch *batch_new(void)
{
    struct batch *batch = memory_zeroed(1, sizeof *batch);
    list_init(&batch->node);
    list_init(&batch->writes);
    return batch;
}

static void batch_free(struct batch *batch)
{
    for (struct list *node; (node = list_take_first(&batch->writes)) != NULL;)
        free(LIST_ITEM(node, struct write, node));
    list_remove(&batch->node);
    free(batch);
}

static void write_apply(const struct write *write, struct pairs tables[STORE_TABLE_COUNT])
{
    if (write->removal)
        pairs_remove(&tables[write->table], write->key);
    else
        pairs_put(&tables[write->table], write->key, write->value);
}

static void batch_apply(const struct batch *batch, struct pairs tables[STORE_TABLE_COUNT])
{
    for (struct list *node = batch->writes.next; node != &batch->writes; node = node->next)
        write_apply(LIST_ITEM(node, struct write, node), tables);
}

// The replay of a WAL skips a delta that does not fit, which would lose the write (rule 70).
static void check_delta(const struct write *write, const struct pair *base)
{
    CHECK(base != NULL && delta_result_length(write->delta) == write->value.length);
    uint8_t *bytes = memory_new(write->value.length);
    CHECK(delta_apply(base->value, write->delta, bytes));
    CHECK(slice_equal(slice_of(bytes, write->value.length), write->value));
    free(bytes);
}

static void batch_show(const struct batch *batch, struct store_sim *store)
{
    for (struct list *node = batch->writes.next; node != &batch->writes; node = node->next) {
        const struct write *write = LIST_ITEM(node, struct write, node);
        if (write->delta.length > 0 && pairs_find(&store->altered, write->key) == NULL)
            check_delta(write, pairs_find(&store->seen[write->table], write->key));
        write_apply(write, store->seen);
    }
}

static void batch_give_to_engine(const struct batch *batch, struct engine_sim *engine)
{
    struct store port = engine_sim_port(engine);
    for (struct list *node = batch->writes.next; node != &batch->writes; node = node->next) {
        const struct write *write = LIST_ITEM(node, struct write, node);
        struct shared *owner = shared_new(write->value.length);
        uint8_t *at = owner->bytes;
        const struct shared_slice value = {slice_copy_to(&at, write->value), owner};
        if (write->removal)
            port.ops->remove(port.self, write->table, write->key);
        else
            store_put_delta(&port, write->table, write->key, value, write->delta);
        shared_release(owner);
    }
    engine_sim_commit(engine, batch->is_barrier);
}

// How long a steady store leaves what was reported without a sync.
enum { STEADY_US = 1000000 };

static struct batch *oldest(struct store_sim *store)
{
    return LIST_ITEM(store->unreported.next, struct batch, node);
}

static void end_loan(struct store_sim *store)
{
    free(store->lent);
    store->lent = NULL;
}

// Lets get and scan see the batches up to `until` that do not fail.
static void show(struct store_sim *store, uint64_t until)
{
    bool fails = until >= store->fail_from;
    if (fails)
        until = store->fail_from - 1;
    // A slow disk has many unreported batches, of which only the last few are invisible.
    struct list *node = &store->unreported;
    while (node->previous != &store->unreported &&
           LIST_ITEM(node->previous, struct batch, node)->number > store->visible)
        node = node->previous;
    for (; node != &store->unreported; node = node->next) {
        const struct batch *batch = LIST_ITEM(node, struct batch, node);
        if (batch->number > until)
            break;
        batch_show(batch, store);
        if (store->engine != NULL)
            batch_give_to_engine(batch, store->engine);
        store->visible = batch->number;
    }
    if (fails && store->engine != NULL)
        engine_sim_fail(store->engine);
}

// The sync that comes each second takes all that was reported until then.
static void sync_steady(struct store_sim *store, uint64_t most)
{
    while (!list_empty(&store->unsynced) && most-- > 0) {
        struct batch *batch = LIST_ITEM(store->unsynced.next, struct batch, node);
        batch_apply(batch, store->synced);
        batch_free(batch);
        store->unsynced_count--;
    }
}

static void on_steady(void *context, void *argument)
{
    struct store_sim *store = context;
    (void)argument;
    store->steady_event = TIMELINE_NO_EVENT;
    if (store->engine != NULL)
        engine_sim_sync(store->engine);
    sync_steady(store, UINT64_MAX);
}

// A batch that is durable: of a steady store, a loss of power may still take it.
static void keep_unsynced(struct store_sim *store, struct batch *batch)
{
    if (!store->steady) {
        batch_free(batch);
        return;
    }
    list_remove(&batch->node);
    list_append(&store->unsynced, &batch->node);
    store->unsynced_count++;
    if (batch->is_barrier)
        sync_steady(store, UINT64_MAX);
    else if (store->steady_event == TIMELINE_NO_EVENT)
        store->steady_event = timeline_add(
            store->timeline, timeline_now_us(store->timeline) + STEADY_US, on_steady, store, NULL);
}

// Makes the batches up to `until` that do not fail durable, and drops those that do.
static void settle(struct store_sim *store, uint64_t until)
{
    while (!list_empty(&store->unreported) && oldest(store)->number <= until) {
        struct batch *batch = oldest(store);
        if (batch->number >= store->fail_from) {
            batch_free(batch);
            continue;
        }
        batch_apply(batch, store->durable);
        keep_unsynced(store, batch);
    }
}

static void on_synced(void *context, void *argument);

// The batches that wait go into one sync, or, as a commit thread may wake late, only the first of
// them.
static void begin_sync(struct store_sim *store)
{
    if (store->sync_event != TIMELINE_NO_EVENT || store->reported == store->committed)
        return;
    uint64_t waiting = store->committed - store->reported;
    bool all = rng_one_in(&store->rng, 2);
    store->sync_until = store->reported + (all ? waiting : 1 + rng_below(&store->rng, waiting));
    uint64_t sync_us = delay_draw_us(&store->sync, &store->rng);
    if (store->skips_empty && oldest(store)->write_count == 0 && waiting == 1)
        sync_us = 0;
    uint64_t at_us = timeline_now_us(store->timeline) + sync_us;
    store->syncs++;
    store->sync_event = timeline_add(store->timeline, at_us, on_synced, store, NULL);
}

static void on_synced(void *context, void *argument)
{
    struct store_sim *store = context;
    (void)argument;
    uint64_t opening = store->opening;
    uint64_t until = store->sync_until;
    uint64_t good = until < store->fail_from ? until : store->fail_from - 1;
    bool some_good = good > store->reported;
    store->sync_event = TIMELINE_NO_EVENT;
    end_loan(store);
    show(store, until);
    if (store->engine != NULL)
        engine_sim_await_reports(store->engine);
    settle(store, until);
    store->reported = until;
    begin_sync(store);
    if (some_good)
        store->done(store->context, good, ERR_OK);
    if (until > good && store->open && store->opening == opening)
        store->done(store->context, until, store->fail_error);
}

static void add_write(struct store_sim *store, enum store_table table, bool removal,
                      struct slice key, struct slice value, struct slice delta)
{
    CHECK(store->open && !store->scanning);
    CHECK((unsigned)table < STORE_TABLE_COUNT);
    CHECK(key.length >= 1 && key.length <= STORE_KEY_BYTES_MAX);
    CHECK(value.length <= STORE_VALUE_BYTES_MAX);
    CHECK(store->filling->write_count < STORE_SIM_BATCH_WRITES_MAX);
    struct write *write = memory_new(sizeof *write + key.length + value.length + delta.length);
    uint8_t *at = write->bytes;
    write->table = table;
    write->removal = removal;
    write->key = slice_copy_to(&at, key);
    write->value = slice_copy_to(&at, value);
    write->delta = slice_copy_to(&at, delta);
    list_append(&store->filling->writes, &write->node);
    store->filling->write_count++;
    store->filling->put_bytes += removal ? 0 : key.length + value.length;
}

// As in the real store, a write that is not visible yet counts as if it replaced nothing.
static uint64_t used_bytes(const struct store_sim *store)
{
    uint64_t bytes = store->filling != NULL ? store->filling->put_bytes : 0;
    for (unsigned table = 0; table < STORE_TABLE_COUNT; table++)
        bytes += store->seen[table].bytes;
    for (struct list *node = store->unreported.next; node != &store->unreported;
         node = node->next) {
        const struct batch *batch = LIST_ITEM(node, struct batch, node);
        bytes += batch->number > store->visible ? batch->put_bytes : 0;
    }
    return bytes;
}

static void store_put(void *self, enum store_table table, struct slice key, struct slice value)
{
    add_write(self, table, false, key, value, slice_of(NULL, 0));
}

static void put_delta(void *self, enum store_table table, struct slice key,
                      struct shared_slice value, struct slice delta)
{
    add_write(self, table, false, key, value.slice, delta);
}

static void store_remove(void *self, enum store_table table, struct slice key)
{
    add_write(self, table, true, key, slice_of(NULL, 0), slice_of(NULL, 0));
}

static void barrier(void *self)
{
    const struct store_sim *store = self;
    store->filling->is_barrier = true;
}

static uint64_t store_commit(void *self)
{
    struct store_sim *store = self;
    CHECK(store->open && !store->scanning);
    CHECK(store->committed - store->reported < STORE_SIM_UNREPORTED_MAX);
    end_loan(store);
    if (store->has_limit && store->fail_from > store->committed &&
        used_bytes(store) > store->full_bytes + STORE_SIM_FLOOR_BYTES)
        store_sim_fail_batch(store, store->committed + 1, ERR_FULL);
    struct batch *batch = store->filling;
    store->filling = batch_new();
    batch->number = ++store->committed;
    list_append(&store->unreported, &batch->node);
    if (store->sight == STORE_SIM_SEES_COMMITTED ||
        (store->sight == STORE_SIM_SEES_SOME && rng_one_in(&store->rng, 2)))
        show(store, store->committed);
    begin_sync(store);
    return store->committed;
}

static bool has_logged(void *self)
{
    const struct store_sim *store = self;
    bool is_whole = store->visible == store->committed;
    if (store->engine == NULL || !(is_whole || engine_sim_has_failed(store->engine)))
        return is_whole;
    struct store port = engine_sim_port(store->engine);
    return port.ops->has_logged(port.self);
}

static bool meets_damaged_page(struct store_sim *store, enum store_table table, struct slice key)
{
    bool meets = (table == STORE_RECORDS || table == STORE_OPERATIONS) && !store->hides_damage &&
                 store->damaged.length > 0 && slice_equal(buf_slice(&store->damaged), key);
    store->has_met_page |= meets;
    return meets;
}

static uint8_t *copy_value(const struct pair *pair, const struct store_mode *mode)
{
    uint8_t *value = memory_copy(pair->value.bytes, pair->value.length);
    size_t limit = mode->limit != NULL ? mode->limit(pair->key) : SIZE_MAX;
    if (limit < pair->value.length)
        memset(value + limit, UINT8_MAX, pair->value.length - limit);
    return value;
}

// Returns whether the key was cached before.
static bool add_to_cache(struct store_sim *store, enum store_table table, struct slice key)
{
    uint64_t hash = hash64(key, table);
    bool was_cached = store->cached[hash % CACHED_KEYS] == hash;
    store->cached[hash % CACHED_KEYS] = hash;
    return was_cached;
}

// A refused key is about to be fetched, so it counts as cached from now on. It rarely misses again.
static bool refuses_read(struct store_sim *store, enum store_table table, struct slice key)
{
    enum { CACHED_RARITY = 32 };
    if (store->fetched == NULL || store->miss_one_in == 0)
        return false;
    bool is_kept = add_to_cache(store, table, key) && !store->has_harsh_cache;
    return rng_one_in(&store->rng, store->miss_one_in * (is_kept ? CACHED_RARITY : 1));
}

static enum err store_get(void *self, enum store_table table, struct slice key, struct slice *out,
                          const struct store_mode *mode)
{
    struct store_sim *store = self;
    CHECK(store->open && !store->scanning);
    CHECK((unsigned)table < STORE_TABLE_COUNT);
    end_loan(store);
    if (store->read_error != ERR_OK)
        return store->read_error;
    const struct pair *pair = pairs_find(&store->seen[table], key);
    if (pair != NULL && table == STORE_RECORDS)
        store->reads++;
    if (mode->avoids_disk && refuses_read(store, table, key))
        return ERR_BUSY;
    if (store->engine != NULL)
        engine_sim_check_get(store->engine, table, key, pair);
    if (pair == NULL)
        return ERR_NOT_FOUND;
    if (meets_damaged_page(store, table, key) || slice_equal(pair->value, STORE_SIM_CORRUPT_VALUE))
        return ERR_CORRUPT;
    store->lent = copy_value(pair, mode);
    *out = slice_of(store->lent, pair->value.length);
    return ERR_OK;
}

// Hands out copies that end with the visit.
static bool visit_copy(const struct pair *pair, const struct store_mode *mode, store_visit *visit,
                       void *context)
{
    uint8_t *key = memory_copy(pair->key.bytes, pair->key.length);
    uint8_t *value = copy_value(pair, mode);
    bool more =
        visit(context, slice_of(key, pair->key.length), slice_of(value, pair->value.length));
    free(key);
    free(value);
    return more;
}

static enum err store_scan(void *self, enum store_table table, struct slice first, struct slice end,
                           store_visit *visit, void *context, const struct store_mode *mode)
{
    struct store_sim *store = self;
    CHECK(store->open && !store->scanning);
    CHECK((unsigned)table < STORE_TABLE_COUNT);
    end_loan(store);
    if (store->read_error != ERR_OK)
        return store->read_error;
    const struct pairs *pairs = &store->seen[table];
    enum err error = ERR_OK;
    size_t visits = 1;
    store->scanning = true;
    for (size_t i = pairs_from(pairs, first); i < pairs->count; i++, visits++) {
        if (end.length > 0 && slice_compare(pairs->items[i]->key, end) >= 0)
            break;
        const struct pair *pair = pairs->items[i];
        if (table == STORE_RECORDS)
            store->reads++;
        bool is_corrupt = slice_equal(pair->value, STORE_SIM_CORRUPT_VALUE);
        if (mode->avoids_disk && refuses_read(store, table, pair->key))
            error = ERR_BUSY;
        else if (meets_damaged_page(store, table, pair->key) ||
                 (is_corrupt && mode->damaged == NULL))
            error = ERR_CORRUPT;
        if (error != ERR_OK || !(is_corrupt ? mode->damaged(context, pair->key)
                                            : visit_copy(pair, mode, visit, context)))
            break;
    }
    store->scanning = false;
    if (store->engine != NULL)
        engine_sim_check_scan(store->engine, table, first, end, pairs, visits);
    return error;
}

// A store that simulates cache misses also simulates slow flushes for 250 ms of each second.
static enum store_congestion congestion(void *self)
{
    const struct store_sim *store = self;
    uint64_t unreported = store->committed - store->reported;
    bool is_slow = store->miss_one_in != 0 && timeline_now_us(store->timeline) % 1000000 < 250000;
    if (!is_slow || unreported < 2)
        return CONGESTION_NONE;
    return unreported == 2 ? CONGESTION_MILD : CONGESTION_SEVERE;
}

static bool is_cached(void *self, const struct store_span *span)
{
    struct store_sim *store = self;
    CHECK(store->open && !store->scanning);
    return store->fetched == NULL || store->miss_one_in == 0 ||
           (span != NULL && !rng_one_in(&store->rng, store->miss_one_in));
}

static void on_fetched(void *context, void *argument)
{
    struct store_sim *store = context;
    struct fetch *fetch = argument;
    uint64_t tag = fetch->tag;
    list_remove(&fetch->node);
    free(fetch);
    end_loan(store);
    store->fetched(store->context, tag);
}

static void start_fetch(void *self, const struct store_span *span, uint64_t tag)
{
    struct store_sim *store = self;
    CHECK(store->open && !store->scanning && store->fetched != NULL);
    CHECK(span->count > 0 ||
          (span->first.length >= 1 && span->first.length <= STORE_KEY_BYTES_MAX));
    const struct pairs *pairs = &store->seen[span->table];
    size_t first = pairs_from(pairs, span->first);
    for (size_t i = first; i < pairs->count && i - first < span->count; i++)
        (void)add_to_cache(store, span->table, pairs->items[i]->key);
    struct fetch *fetch = memory_new(sizeof *fetch);
    uint64_t at_us =
        timeline_now_us(store->timeline) + delay_draw_us(&store->fetch_delay, &store->rng);
    fetch->tag = tag;
    fetch->event = timeline_add(store->timeline, at_us, on_fetched, store, fetch);
    list_append(&store->fetches, &fetch->node);
}

static void drop_fetches(struct store_sim *store)
{
    for (struct list *node; (node = list_take_first(&store->fetches)) != NULL;) {
        struct fetch *fetch = LIST_ITEM(node, struct fetch, node);
        timeline_cancel(store->timeline, fetch->event);
        free(fetch);
    }
    store->fetched = NULL;
}

void store_sim_simulate_misses(struct store_sim *store, unsigned miss_one_in, bool is_harsh,
                               const struct delay *delay, store_fetched *fetched)
{
    CHECK(store->open && miss_one_in > 0);
    store->miss_one_in = miss_one_in;
    store->has_harsh_cache = is_harsh;
    store->fetch_delay = *delay;
    store->fetched = fetched;
}

void store_sim_end_misses(struct store_sim *store)
{
    store->miss_one_in = 0;
}

static bool store_is_corrupt(void *self)
{
    const struct store_sim *store = self;
    return store->has_met_page || store->read_error == ERR_CORRUPT;
}

static enum store_room store_room(void *self)
{
    const struct store_sim *store = self;
    CHECK(store->open && !store->scanning);
    if (store_is_corrupt(self))
        return STORE_ROOM_NONE;
    bool is_low = store->has_limit && used_bytes(store) > store->low_bytes;
    return is_low && store->room == STORE_ROOM_PLENTY ? STORE_ROOM_LOW : store->room;
}

static uint64_t bytes_below(const struct store_sim *store, uint64_t limit)
{
    if (!store->has_limit)
        return UINT64_MAX;
    uint64_t used = used_bytes(store);
    return limit > used ? limit - used : 0;
}

static uint64_t store_headroom_bytes(void *self)
{
    const struct store_sim *store = self;
    return bytes_below(store, store->full_bytes);
}

static uint64_t store_spare_bytes(void *self)
{
    const struct store_sim *store = self;
    return bytes_below(store, store->low_bytes);
}

static const struct store_ops store_sim_ops = {
    .put = store_put,
    .put_delta = put_delta,
    .remove = store_remove,
    .commit = store_commit,
    .barrier = barrier,
    .has_logged = has_logged,
    .get = store_get,
    .scan = store_scan,
    .is_cached = is_cached,
    .congestion = congestion,
    .fetch = start_fetch,
    .room = store_room,
    .is_corrupt = store_is_corrupt,
    .headroom = store_headroom_bytes,
    .spare = store_spare_bytes,
};

struct store_sim *store_sim_new(struct timeline *timeline, uint64_t seed, const struct delay *sync)
{
    struct store_sim *store = memory_zeroed(1, sizeof *store);
    store->timeline = timeline;
    rng_init(&store->rng, seed);
    store->sync = *sync;
    store->sight = (enum store_sim_sight)rng_below(&store->rng, STORE_SIM_SIGHT_COUNT);
    for (int table = 0; table < STORE_TABLE_COUNT; table++) {
        pairs_init(&store->durable[table]);
        pairs_init(&store->seen[table]);
        pairs_init(&store->synced[table]);
    }
    pairs_init(&store->altered);
    list_init(&store->unreported);
    list_init(&store->unsynced);
    list_init(&store->fetches);
    buf_init(&store->damaged, STORE_KEY_BYTES_MAX);
    store->steady_event = TIMELINE_NO_EVENT;
    return store;
}

struct store store_sim_open(struct store_sim *store, store_done *done, void *context)
{
    CHECK(!store->open && done != NULL);
    store->open = true;
    store->has_met_page = false;
    store->opening++;
    store->done = done;
    store->context = context;
    store->filling = batch_new();
    store->committed = 0;
    store->visible = 0;
    store->reported = 0;
    store->fail_from = UINT64_MAX;
    store->fail_error = ERR_OK;
    return (struct store){.ops = &store_sim_ops, .self = store};
}

bool store_sim_is_open(const struct store_sim *store)
{
    return store->open;
}

uint64_t store_sim_reads(const struct store_sim *store)
{
    return store->reads;
}

uint64_t store_sim_syncs(const struct store_sim *store)
{
    return store->syncs;
}

uint64_t store_sim_committed(const struct store_sim *store)
{
    return store->open ? store->committed : 0;
}

uint64_t store_sim_unreported(const struct store_sim *store)
{
    return store->open ? store->committed - store->reported : 0;
}

bool store_sim_is_even(const struct store_sim *store)
{
    return store->open && store->committed == store->reported && store->filling->write_count == 0;
}

static void drop_unsynced(struct store_sim *store)
{
    while (!list_empty(&store->unsynced))
        batch_free(LIST_ITEM(store->unsynced.next, struct batch, node));
    store->unsynced_count = 0;
}

static void end_process(struct store_sim *store, uint64_t survivors)
{
    CHECK(store->open && !store->scanning);
    timeline_cancel(store->timeline, store->sync_event);
    store->sync_event = TIMELINE_NO_EVENT;
    end_loan(store);
    drop_fetches(store);
    uint64_t unreported = store_sim_unreported(store);
    settle(store, store->reported + (survivors < unreported ? survivors : unreported));
    while (!list_empty(&store->unreported))
        batch_free(oldest(store));
    batch_free(store->filling);
    store->filling = NULL;
    for (int table = 0; table < STORE_TABLE_COUNT; table++)
        pairs_copy(&store->seen[table], &store->durable[table]);
    store->open = false;
}

// Returns how many of the batches that were not reported have reached the WAL.
static uint64_t logged_count(const struct store_sim *store)
{
    return store->visible > store->reported ? store->visible - store->reported : 0;
}

static void check_recovery(struct store_sim *store)
{
    for (unsigned table = 0; store->engine != NULL && table < STORE_TABLE_COUNT; table++)
        engine_sim_check_scan(store->engine, (enum store_table)table, slice_of(NULL, 0),
                              slice_of(NULL, 0), &store->durable[table], SIZE_MAX);
}

void store_sim_crash(struct store_sim *store, uint64_t survivors)
{
    if (store->engine != NULL) {
        CHECK(engine_sim_restart(store->engine, false) == 0);
        survivors = logged_count(store);
    }
    end_process(store, survivors);
    check_recovery(store);
}

// Faults change the pairs behind the engine's back. They then replace it with one that has flushed
// and synced everything.
void store_sim_add_engine(struct store_sim *store)
{
    engine_sim_free(store->engine);
    store->engine = engine_sim_new(
        rng_u64(&store->rng), store->steady ? DURABILITY_INTERVAL : DURABILITY_COMMIT, store->seen);
}

void store_sim_skip_empty_syncs(struct store_sim *store)
{
    store->skips_empty = true;
}

void store_sim_make_steady(struct store_sim *store)
{
    CHECK(store->opening == 0);
    store->steady = true;
}

uint64_t store_sim_unsynced(const struct store_sim *store)
{
    return store->unsynced_count;
}

// Returns how many of the reported batches that were not synced have survived.
static uint64_t cut_power_of_engine(struct store_sim *store, uint64_t survivors)
{
    uint64_t logged = logged_count(store);
    if (store->steady && survivors >= store->unsynced_count)
        engine_sim_sync(store->engine);
    uint64_t lost = engine_sim_restart(store->engine, true);
    CHECK(lost <= logged + store->unsynced_count);
    end_process(store, lost < logged ? logged - lost : 0);
    return store->unsynced_count - (lost < logged ? 0 : lost - logged);
}

static void forget_unsynced(struct store_sim *store, uint64_t survivors)
{
    sync_steady(store, survivors);
    timeline_cancel(store->timeline, store->steady_event);
    store->steady_event = TIMELINE_NO_EVENT;
    drop_unsynced(store);
    store->suspect = true;
    for (int table = 0; table < STORE_TABLE_COUNT; table++) {
        pairs_copy(&store->durable[table], &store->synced[table]);
        pairs_copy(&store->seen[table], &store->synced[table]);
    }
}

void store_sim_lose_power(struct store_sim *store, uint64_t survivors)
{
    if (store->engine != NULL)
        survivors = cut_power_of_engine(store, survivors);
    else
        end_process(store, 0);
    if (store->steady)
        forget_unsynced(store, survivors);
    check_recovery(store);
}

bool store_sim_is_suspect(const struct store_sim *store)
{
    return store->suspect;
}

void store_sim_distrust(struct store_sim *store)
{
    store->suspect = true;
}

void store_sim_trust(struct store_sim *store)
{
    store->suspect = false;
}

void store_sim_free(struct store_sim *store)
{
    if (store == NULL)
        return;
    if (store->open)
        store_sim_crash(store, 0);
    engine_sim_free(store->engine);
    timeline_cancel(store->timeline, store->steady_event);
    drop_unsynced(store);
    buf_release(&store->damaged);
    pairs_release(&store->altered);
    for (int table = 0; table < STORE_TABLE_COUNT; table++) {
        pairs_release(&store->durable[table]);
        pairs_release(&store->seen[table]);
        pairs_release(&store->synced[table]);
    }
    free(store);
}

void store_sim_copy(const struct store_sim *store, struct pairs out[STORE_TABLE_COUNT])
{
    for (int table = 0; table < STORE_TABLE_COUNT; table++) {
        pairs_init(&out[table]);
        pairs_copy(&out[table], &store->durable[table]);
    }
}

const struct pairs *store_sim_durable(const struct store_sim *store, enum store_table table)
{
    return &store->durable[table];
}

const struct pairs *store_sim_synced(const struct store_sim *store, enum store_table table)
{
    return store->steady ? &store->synced[table] : &store->durable[table];
}

const struct pairs *store_sim_visible(const struct store_sim *store, enum store_table table)
{
    return &store->seen[table];
}

const struct pairs *store_sim_altered(const struct store_sim *store)
{
    return &store->altered;
}

void store_sim_put_back(struct store_sim *store, const struct pairs copy[STORE_TABLE_COUNT])
{
    CHECK(!store->open);
    drop_unsynced(store);
    for (int table = 0; table < STORE_TABLE_COUNT; table++) {
        pairs_copy(&store->durable[table], &copy[table]);
        pairs_copy(&store->seen[table], &copy[table]);
        pairs_copy(&store->synced[table], &copy[table]);
    }
    if (store->engine != NULL)
        store_sim_add_engine(store);
}

bool store_sim_damage_page(struct store_sim *store, uint64_t index)
{
    const struct pairs *records = &store->durable[STORE_RECORDS];
    if (records->count == 0)
        records = &store->durable[STORE_OPERATIONS];
    store_sim_mend_page(store);
    if (records->count == 0)
        return false;
    buf_append_slice(&store->damaged, records->items[index % records->count]->key);
    return true;
}

static bool is_being_written(const struct store_sim *store, enum store_table table,
                             struct slice key)
{
    for (struct list *link = store->unreported.next; link != &store->unreported;
         link = link->next) {
        const struct list *writes = &LIST_ITEM(link, struct batch, node)->writes;
        for (struct list *node = writes->next; node != writes; node = node->next) {
            const struct write *write = LIST_ITEM(node, struct write, node);
            if (write->table == table && slice_equal(write->key, key))
                return true;
        }
    }
    return false;
}

void store_sim_alter(struct store_sim *store, enum store_table table, struct slice key,
                     const struct slice *value)
{
    // The engine would read a pair that is being rewritten from its memtable.
    if (store->engine != NULL && is_being_written(store, table, key))
        return;
    if (store->engine != NULL)
        sync_steady(store, UINT64_MAX);
    pairs_put(&store->altered, key, slice_of_text(""));
    // A copy with another version of the pair is not affected. The durable one changes last.
    struct pairs *copies[] = {&store->synced[table], &store->seen[table], &store->durable[table]};
    const struct pair *durable = pairs_find(&store->durable[table], key);
    for (size_t i = store->steady ? 0 : 1; i < 3; i++) {
        const struct pair *own = pairs_find(copies[i], key);
        if (durable == NULL || own == NULL ? durable != own
                                           : !slice_equal(durable->value, own->value))
            continue;
        if (value != NULL)
            pairs_put(copies[i], key, *value);
        else
            pairs_remove(copies[i], key);
    }
    if (store->engine != NULL)
        store_sim_add_engine(store);
}

void store_sim_corrupt(struct store_sim *store, enum store_table table, struct slice key)
{
    const struct slice value = STORE_SIM_CORRUPT_VALUE;
    if (pairs_find(&store->durable[table], key) != NULL)
        store_sim_alter(store, table, key, &value);
}

bool store_sim_is_corrupt(const struct pair *pair)
{
    return slice_equal(pair->value, STORE_SIM_CORRUPT_VALUE);
}

void store_sim_mend_page(struct store_sim *store)
{
    buf_clear(&store->damaged);
}

void store_sim_hide_damage(struct store_sim *store, bool hides)
{
    store->hides_damage = hides;
}

bool store_sim_has_damage(const struct store_sim *store)
{
    return store->damaged.length > 0;
}

void store_sim_set_sync(struct store_sim *store, const struct delay *sync)
{
    store->sync = *sync;
}

void store_sim_set_sight(struct store_sim *store, enum store_sim_sight sight)
{
    CHECK((unsigned)sight < STORE_SIM_SIGHT_COUNT);
    CHECK(store_sim_unreported(store) == 0);
    store->sight = sight;
}

void store_sim_fail_batch(struct store_sim *store, uint64_t batch, enum err error)
{
    CHECK(store->open && batch > store->committed);
    CHECK(error == ERR_FULL || error == ERR_IO || error == ERR_CORRUPT);
    store->fail_from = batch;
    store->fail_error = error;
}

enum err store_sim_fail_reads(struct store_sim *store, enum err error)
{
    enum err before = store->read_error;
    store->read_error = error;
    return before;
}

void store_sim_limit_space(struct store_sim *store, uint64_t spare_bytes, uint64_t reserve_bytes)
{
    store->has_limit = true;
    store->low_bytes = used_bytes(store) + spare_bytes;
    store->full_bytes = store->low_bytes + reserve_bytes;
}

void store_sim_lift_limit(struct store_sim *store)
{
    store->has_limit = false;
}

void store_sim_set_room(struct store_sim *store, enum store_room room)
{
    store->room = room;
}

size_t store_sim_pairs(const struct store_sim *store, enum store_table table)
{
    CHECK((unsigned)table < STORE_TABLE_COUNT);
    return store->durable[table].count;
}
