#include "sim/ports/engine_sim.h"

#include "base/check.h"
#include "sim/ports/file_sim.h"
#include "sim/ports/store_sim.h"
#include "store/wal/log_file.h"
#include <stdlib.h>

struct engine_sim {
    struct rng rng;
    struct file_sim *disk;
    struct files_ops file_ops;
    struct timeline *timeline; // of the base, which advances only when the engine lets it
    struct store_sim *base;
    struct hot_store_config config;
    struct hot_store *store;
    uint64_t committed;
    uint64_t reported;
    uint64_t unsynced_promise; // the first batch that needs an fsync and has had none, or 0
    bool has_failed;           // the disk refuses all writes until the next start
};

uint64_t engine_sim_fill_base(const struct store *base, struct rng *rng,
                              const struct hot_table *table, struct slice note_key,
                              struct slice note_value)
{
    unsigned batches = 0;
    for (unsigned i = 0; i < STORE_TABLE_COUNT; i++) {
        struct hot_cursor at = hot_table_seek(table, (enum store_table)i, slice_of(NULL, 0));
        for (; hot_cursor_entry(&at) != NULL; hot_cursor_next(&at)) {
            const struct hot_entry *entry = hot_cursor_entry(&at);
            if (entry->removed)
                base->ops->remove(base->self, (enum store_table)i, hot_entry_key(entry));
            else
                base->ops->put(base->self, (enum store_table)i, hot_entry_key(entry),
                               hot_entry_value(entry));
            if (rng_one_in(rng, 3) && ++batches < STORE_SIM_UNREPORTED_MAX / 2)
                (void)base->ops->commit(base->self);
        }
    }
    base->ops->put(base->self, STORE_META, note_key, note_value);
    return base->ops->commit(base->self);
}

static uint64_t flush_table(void *context, const struct hot_table *table, struct slice note_key,
                            struct slice note_value)
{
    struct engine_sim *engine = context;
    return engine_sim_fill_base(&engine->config.base, &engine->rng, table, note_key, note_value);
}

static void on_flushed(void *context, uint64_t batch, enum err error)
{
    const struct engine_sim *engine = context;
    hot_store_base_done(engine->store, batch, error);
}

static void on_reported(void *context, uint64_t batch, enum err error)
{
    struct engine_sim *engine = context;
    CHECK(error == ERR_OK || engine->has_failed);
    CHECK(engine->unsynced_promise == 0 || batch < engine->unsynced_promise);
    engine->reported = batch;
}

void engine_sim_sync(struct engine_sim *engine)
{
    const struct files *files = &engine->config.files;
    struct file *logs[LOG_FILES];
    hot_store_log_files(engine->store, logs);
    for (int i = 0; i < LOG_FILES; i++)
        CHECK(files->ops->sync(files->self, logs[i]) == ERR_OK);
    engine->unsynced_promise = 0;
    hot_store_synced(engine->store, hot_store_position(engine->store).sequence);
}

static void advance(void *context)
{
    struct engine_sim *engine = context;
    if (timeline_step(engine->timeline))
        return;
    CHECK(hot_store_awaits_sync(engine->store));
    engine_sim_sync(engine);
}

// Only the first record of a WAL file may end beyond the file's limit.
static enum err write_checked(void *disk, struct file *file, uint64_t offset, struct slice head,
                              struct rope_view body, size_t zeros)
{
    bool is_later_record = offset > 0 && head.length > 0 && body.length > 0;
    CHECK(!is_later_record || offset + head.length + body.length <= LOG_FILE_BYTES_MAX);
    return file_sim_port(disk).ops->write(disk, file, offset, head, body, zeros);
}

static enum err refuse_write(void *disk, struct file *file, uint64_t offset, struct slice head,
                             struct rope_view body, size_t zeros)
{
    (void)disk, (void)file, (void)offset, (void)head, (void)body, (void)zeros;
    return ERR_IO;
}

// Flips a bit of a WAL record.
static enum err write_rotten(void *disk, struct file *file, uint64_t offset, struct slice head,
                             struct rope_view body, size_t zeros)
{
    if (head.length == 0 || body.length == 0)
        return write_checked(disk, file, offset, head, body, zeros);
    uint8_t *bytes = memory_new(body.length);
    rope_view_copy(body, bytes);
    bytes[offset % body.length] ^= 1;
    enum err error =
        write_checked(disk, file, offset, head, rope_view_of(slice_of(bytes, body.length)), zeros);
    free(bytes);
    return error;
}

static enum err recover(struct engine_sim *engine)
{
    engine->config.seed = rng_u64(&engine->rng);
    engine->config.base = store_sim_open(engine->base, on_flushed, engine);
    engine->store = hot_store_new(&engine->config);
    engine->committed = engine->reported = engine->unsynced_promise = 0;
    engine->has_failed = false;
    engine->file_ops.write = write_checked;
    return hot_store_recover(engine->store, "the simulated disk", NULL);
}

static void end_engine_process(struct engine_sim *engine, bool loses_power)
{
    hot_store_free(engine->store);
    store_sim_crash(engine->base, rng_below(&engine->rng, store_sim_unreported(engine->base) + 1));
    if (loses_power) {
        file_sim_power_lost(engine->disk);
        engine->config.boot[0]++;
    } else {
        file_sim_process_died(engine->disk);
    }
}

static void commit_synced_note(struct engine_sim *engine)
{
    struct store port = engine_sim_port(engine);
    port.ops->put(port.self, STORE_META, slice_of_text("rot"), slice_of_text("value"));
    engine_sim_commit(engine, true);
    engine_sim_await_reports(engine);
}

// Damages a synced record that another one follows. A recovery must notice that, unless a flush has
// made the record unnecessary.
static void check_rotten_wal(struct engine_sim *engine)
{
    engine->file_ops.write = write_rotten;
    commit_synced_note(engine);
    uint64_t sequence = hot_store_position(engine->store).sequence;
    engine->file_ops.write = write_checked;
    commit_synced_note(engine);
    end_engine_process(engine, rng_one_in(&engine->rng, 2));
    enum err error = recover(engine);
    CHECK(error == ERR_CORRUPT ||
          (error == ERR_OK && hot_store_position(engine->store).sequence >= sequence));
}

struct engine_sim *engine_sim_new(uint64_t seed, enum durability durability,
                                  const struct pairs contents[STORE_TABLE_COUNT])
{
    enum {
        TABLE_BYTES_MIN = 16 << 10,
        DOUBLINGS = 5,
        FILTER_BYTES = 4 << 20,
        LOG_ROOM_BYTES = 4096
    };
    static const struct delay base_sync = {.us_min = 1, .us_max = 50};
    struct engine_sim *engine = memory_zeroed(1, sizeof *engine);
    rng_init(&engine->rng, seed);
    size_t table_bytes = (size_t)TABLE_BYTES_MIN << rng_below(&engine->rng, DOUBLINGS);
    engine->disk = file_sim_new(seed);
    engine->file_ops = *file_sim_port(engine->disk).ops;
    engine->timeline = timeline_new();
    engine->base = store_sim_new(engine->timeline, seed, &base_sync);
    store_sim_put_back(engine->base, contents);
    engine->config = (struct hot_store_config){.files = {&engine->file_ops, engine->disk},
                                               .boot = {0, 1},
                                               .durability = durability,
                                               .table_bytes_max = table_bytes,
                                               .log_bytes_max = table_bytes,
                                               .log_room_bytes = LOG_ROOM_BYTES,
                                               .cache_bytes_max = table_bytes,
                                               .filter_bytes_max = FILTER_BYTES,
                                               .base_fill = flush_table,
                                               .wait = advance,
                                               .done = on_reported,
                                               .context = engine};
    CHECK(recover(engine) == ERR_OK);
    return engine;
}

void engine_sim_free(struct engine_sim *engine)
{
    if (engine == NULL)
        return;
    if (!engine->has_failed)
        check_rotten_wal(engine);
    hot_store_free(engine->store);
    store_sim_free(engine->base);
    timeline_free(engine->timeline);
    file_sim_free(engine->disk);
    free(engine);
}

struct store engine_sim_port(struct engine_sim *engine)
{
    return hot_store_port(engine->store);
}

void engine_sim_commit(struct engine_sim *engine, bool is_barrier)
{
    struct store port = engine_sim_port(engine);
    if (is_barrier)
        store_barrier(&port);
    if (engine->unsynced_promise == 0 &&
        (is_barrier || engine->config.durability == DURABILITY_COMMIT))
        engine->unsynced_promise = engine->committed + 1;
    engine->committed = port.ops->commit(port.self);
    if (rng_one_in(&engine->rng, 2))
        (void)timeline_step(engine->timeline);
}

void engine_sim_await_reports(struct engine_sim *engine)
{
    hot_store_poll(engine->store);
    // With `commit`, the daemon's thread syncs without a request, but the event loop can poll
    // first.
    if (engine->reported < engine->committed && engine->config.durability == DURABILITY_COMMIT) {
        engine_sim_sync(engine);
        hot_store_poll(engine->store);
    }
    while (engine->reported < engine->committed) {
        advance(engine);
        hot_store_poll(engine->store);
    }
}

void engine_sim_fail(struct engine_sim *engine)
{
    if (engine->has_failed)
        return;
    struct store port = engine_sim_port(engine);
    engine_sim_await_reports(engine);
    engine->has_failed = true;
    engine->file_ops.write = refuse_write;
    (void)port.ops->commit(port.self);
    CHECK(!port.ops->has_logged(port.self)); // rule 82
}

bool engine_sim_has_failed(const struct engine_sim *engine)
{
    return engine->has_failed;
}

uint64_t engine_sim_restart(struct engine_sim *engine, bool loses_power)
{
    uint64_t sequence = hot_store_position(engine->store).sequence;
    end_engine_process(engine, loses_power);
    CHECK(recover(engine) == ERR_OK);
    return sequence - hot_store_position(engine->store).sequence;
}

void engine_sim_check_get(struct engine_sim *engine, enum store_table table, struct slice key,
                          const struct pair *expected)
{
    struct store port = engine_sim_port(engine);
    struct slice value;
    enum err error = port.ops->get(port.self, table, key, &value, STORE_PLAIN);
    if (expected == NULL)
        CHECK(error == ERR_NOT_FOUND);
    else if (store_sim_is_corrupt(expected))
        CHECK(error == ERR_CORRUPT);
    else
        CHECK(error == ERR_OK && slice_equal(value, expected->value));
}

struct comparison {
    const struct pairs *model;
    size_t next;
    size_t end;
    size_t left;
};

static const struct pair *take_expected(struct comparison *comparison, struct slice key)
{
    CHECK(comparison->next < comparison->end);
    const struct pair *expected = comparison->model->items[comparison->next++];
    CHECK(slice_equal(expected->key, key));
    return expected;
}

static bool compare_pair(void *context, struct slice key, struct slice value)
{
    struct comparison *comparison = context;
    CHECK(slice_equal(take_expected(comparison, key)->value, value));
    return --comparison->left > 0;
}

static bool compare_damaged(void *context, struct slice key)
{
    struct comparison *comparison = context;
    CHECK(store_sim_is_corrupt(take_expected(comparison, key)));
    return --comparison->left > 0;
}

void engine_sim_check_scan(struct engine_sim *engine, enum store_table table, struct slice first,
                           struct slice end, const struct pairs *model, size_t count_max)
{
    struct store port = engine_sim_port(engine);
    struct comparison comparison = {model, pairs_from(model, first),
                                    end.length > 0 ? pairs_from(model, end) : model->count,
                                    count_max};
    const struct store_mode mode = {.damaged = compare_damaged};
    CHECK(port.ops->scan(port.self, table, first, end, compare_pair, &comparison, &mode) == ERR_OK);
    CHECK(comparison.left == 0 || comparison.next >= comparison.end);
}
