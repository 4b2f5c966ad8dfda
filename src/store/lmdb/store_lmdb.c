#include "store/lmdb/store_lmdb.h"

#include "adapter/os/page_guard.h"
#include "store/lmdb/store_copy.h"
#include "store/lmdb/store_disk.h"
#include "store/lmdb/store_reader.h"
#include "store/lmdb/store_writer.h"
#include "base/check.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

struct store_lmdb {
    struct store_directory directory;
    struct store_writer *writer;
    uint64_t size_bytes_max;
    uint64_t file_bytes_needed;
    uint64_t disk_reserve_bytes;
    store_done *done;
    void *context;

    struct store_batch *open_batch;
    uint64_t committed; // the number of the last closed batch
    uint64_t reported;
    uint64_t states; // of the writer, as of the last poll
    uint64_t flushed_entries;
    uint64_t fill; // the number of the last fill

    struct store_reader *reader; // owned, with its environment; a compaction replaces both
    struct store_pager refusing_pager;
    struct recent_pages recent_pages;
    bool visiting;
};

static void put(void *self, enum store_table table, struct slice key, struct slice value)
{
    struct store_lmdb *store = self;
    CHECK(!store->visiting);
    store_batch_put(store->open_batch, table, key, value);
}

static void remove_key(void *self, enum store_table table, struct slice key)
{
    struct store_lmdb *store = self;
    CHECK(!store->visiting);
    store_batch_remove(store->open_batch, table, key);
}

static uint64_t commit(void *self)
{
    struct store_lmdb *store = self;
    CHECK(!store->visiting);
    CHECK(store->fill <= store->reported); // what it left out would be passed over
    store->open_batch->number = ++store->committed;
    store->open_batch = store_writer_give(store->writer, store->open_batch);
    return store->committed;
}

uint64_t store_lmdb_fill(struct store_lmdb *store, const struct hot_table *table, struct slice key,
                         struct slice value)
{
    CHECK(rope_length(&store->open_batch->ops) == 0);
    store_batch_put(store->open_batch, STORE_META, key, value);
    store->open_batch->fill = table;
    store->fill = commit(store);
    return store->fill;
}

static struct store_reader *reader_in(struct store_lmdb *store, const struct store_mode *mode)
{
    struct store_reader *reader = store->reader;
    reader->limit = mode->limit;
    reader->visit_damaged = mode->damaged;
    reader->pager = mode->avoids_disk ? &store->refusing_pager : NULL;
    return reader;
}

static enum err get(void *self, enum store_table table, struct slice key, struct slice *out,
                    const struct store_mode *mode)
{
    struct store_lmdb *store = self;
    CHECK(!store->visiting);
    CHECK(table < STORE_TABLE_COUNT);
    CHECK(key.length >= 1 && key.length <= STORE_KEY_BYTES_MAX);
    return store_reader_get(reader_in(store, mode), table, key, out);
}

static enum err scan(void *self, enum store_table table, struct slice first, struct slice end,
                     store_visit *visit, void *context, const struct store_mode *mode)
{
    struct store_lmdb *store = self;
    CHECK(!store->visiting);
    CHECK(table < STORE_TABLE_COUNT);
    store->visiting = true;
    enum err error = store_reader_scan(reader_in(store, mode), table, first, end, visit, context);
    store->visiting = false;
    return error;
}

static bool count_down(void *left, struct slice key, struct slice value)
{
    (void)key;
    (void)value;
    return --*(uint32_t *)left > 0;
}

// Damage is left for the read to report.
bool store_lmdb_is_cached(struct store_lmdb *store, const struct store_span *span)
{
    const struct store_mode mode = {.limit = span->limit, .avoids_disk = true};
    uint32_t left = span->count;
    struct slice value;
    CHECK(!store->visiting);
    struct store_reader *reader = reader_in(store, &mode);
    reader->only_prefetches = true;
    enum err error = left == 0 ? store_reader_get(reader, span->table, span->first, &value)
                               : store_reader_scan(reader, span->table, span->first, span->end,
                                                   count_down, &left);
    reader->only_prefetches = false;
    return error != ERR_BUSY;
}

bool store_lmdb_is_damaged(const struct store_lmdb *store)
{
    return store->reader->env->is_damaged;
}

struct store_env *store_lmdb_env(const struct store_lmdb *store)
{
    return store->reader->env;
}

struct store_budget store_lmdb_budget(const struct store_lmdb *store)
{
    return store_writer_room(store->writer).budget;
}

void store_lmdb_pace(struct store_lmdb *store, uint64_t entries)
{
    store_writer_pace(store->writer, entries);
}

struct disk_pace *store_lmdb_disk_pace(const struct store_lmdb *store)
{
    return store_writer_disk_pace(store->writer);
}

void store_lmdb_expect(struct store_lmdb *store, uint64_t used_bytes)
{
    store_writer_expect(store->writer, used_bytes);
}

static enum store_room room(void *self)
{
    struct store_lmdb *store = self;
    struct store_writer_room left = store_writer_room(store->writer);
    store_load_join(&left.waiting, &store->open_batch->load);
    return left.failed || store_lmdb_is_damaged(store)
               ? STORE_ROOM_NONE
               : store_budget_room(&left.budget, &left.waiting);
}

static struct store_lack lack(void *self)
{
    struct store_lmdb *store = self;
    struct store_writer_room left = store_writer_room(store->writer);
    store_load_join(&left.waiting, &store->open_batch->load);
    return store_budget_lack(&left.budget, &left.waiting);
}

static const struct store_ops ops = {.put = put,
                                     .remove = remove_key,
                                     .commit = commit,
                                     .get = get,
                                     .scan = scan,
                                     .room = room,
                                     .lack = lack};

struct store store_lmdb_port(struct store_lmdb *store)
{
    return (struct store){.ops = &ops, .self = store};
}

// Checks and rounds the size that was asked for.
static enum err choose_size(const struct store_lmdb_config *config, uint64_t *out,
                            struct errmsg *detail)
{
    uint64_t size =
        config->size_bytes_max > 0 ? config->size_bytes_max : STORE_LMDB_SIZE_BYTES_DEFAULT;
    uint64_t page = (uint64_t)sysconf(_SC_PAGESIZE);
    if (size < STORE_LMDB_SIZE_BYTES_MIN || size > STORE_LMDB_SIZE_BYTES_MAX)
        return errmsg_set(detail, ERR_INVALID,
                          "the store's size limit must be between %llu and %llu bytes",
                          (unsigned long long)STORE_LMDB_SIZE_BYTES_MIN,
                          (unsigned long long)STORE_LMDB_SIZE_BYTES_MAX);
    *out = (size + page - 1) / page * page;
    return ERR_OK;
}

// A new store that would refuse its first write says so at once.
static enum err check_new_disk(const struct store_lmdb *store, struct errmsg *detail)
{
    struct store_load nothing = {0};
    struct store_budget budget = store_budget_endless();
    budget.size_bytes_max = store->size_bytes_max;
    budget.disk_reserve_bytes = store->disk_reserve_bytes;
    enum err error = store_disk_measure(store->directory.fd, &budget);
    if (error != ERR_OK)
        return errmsg_set(detail, error, "cannot determine the free disk space for %s",
                          store->directory.path);
    if (store_budget_lack(&budget, &nothing).of == STORE_LACK_NOTHING)
        return ERR_OK;
    return errmsg_set(detail, ERR_FULL,
                      "the disk of %s has %" PRIu64 " MiB free, and a new store needs %" PRIu64
                      " MiB: free some space, or choose a directory on another disk",
                      store->directory.path, budget.disk_bytes >> 20,
                      budget.disk_reserve_bytes >> 20);
}

struct opening {
    struct store_lmdb *store;
    bool fresh;
    struct errmsg *detail;
    enum err error;
};

static void open_guarded(void *context)
{
    struct opening *opening = context;
    struct store_lmdb *store = opening->store;
    uint64_t bytes = store->size_bytes_max > store->file_bytes_needed ? store->size_bytes_max
                                                                      : store->file_bytes_needed;
    opening->error = store_env_open(&store->directory, opening->fresh, bytes, store->reader->env,
                                    opening->detail);
}

static enum err open_env(struct store_lmdb *store, bool fresh, struct errmsg *detail)
{
    struct opening opening = {.store = store, .fresh = fresh, .detail = detail};
    page_guard_install();
    if (page_guard_run(open_guarded, &opening))
        return opening.error;
    return errmsg_set(detail, ERR_CORRUPT,
                      "a page of %s/%s is damaged or cannot be read: " STORE_REMEDY,
                      store->directory.path, STORE_DATA_FILE);
}

static enum err open_disk(struct store_lmdb *store, const struct store_lmdb_config *config,
                          struct errmsg *detail)
{
    unsigned format = 0;
    store->file_bytes_needed = config->file_bytes_needed;
    enum err error = choose_size(config, &store->size_bytes_max, detail);
    if (error == ERR_OK)
        error = store_directory_open(config->directory, &store->directory, detail);
    if (error == ERR_OK)
        error = store_directory_check_format(&store->directory, &format, detail);
    if (error == ERR_OK)
        store_copy_remove_files(&store->directory);
    if (error == ERR_OK && format == 0)
        error = check_new_disk(store, detail);
    if (error == ERR_OK)
        error = open_env(store, format == 0, detail);
    // Last, so that a first opening that was cut short is begun anew, not taken for a store that
    // lost its data; and before anything of the new format is written.
    if (error == ERR_OK && format != STORE_FORMAT)
        error = store_directory_write_format(&store->directory, detail);
    return error;
}

static enum err start_reader(struct store_lmdb *store, const struct store_lmdb_config *config,
                             struct errmsg *detail)
{
    int result = store_reader_open(store->reader, store->reader->env);
    store->reader->covers = config->covers;
    store->reader->context = config->context;
    return errmsg_set(result != MDB_SUCCESS ? detail : NULL, store_env_error(result),
                      "cannot read %s: %s", store->directory.path, mdb_strerror(result));
}

static enum err start_writer(struct store_lmdb *store, const struct store_lmdb_config *config,
                             struct errmsg *detail)
{
    struct store_writer_config writer_config = {.directory = &store->directory,
                                                .env = store->reader->env,
                                                .size_bytes_max = store->size_bytes_max,
                                                .disk_reserve_bytes = store->disk_reserve_bytes,
                                                .backlog_bytes_max = STORE_LMDB_BACKLOG_BYTES_MAX,
                                                .notify = config->notify,
                                                .context = config->context};
    return store_writer_start(&writer_config, &store->writer, detail);
}

enum err store_lmdb_open(const struct store_lmdb_config *config, struct store_lmdb **out,
                         struct errmsg *detail)
{
    CHECK(config->notify != NULL && config->done != NULL);
    struct store_lmdb *store = memory_zeroed(1, sizeof *store);
    store->directory = (struct store_directory){.fd = -1, .lock_fd = -1};
    store->refusing_pager = (struct store_pager){.refuses = true, .recent = &store->recent_pages};
    store->disk_reserve_bytes =
        config->disk_reserve_bytes > 0 ? config->disk_reserve_bytes : STORE_RESERVE_DISK_BYTES;
    store->reader = memory_zeroed(1, sizeof *store->reader);
    store->reader->env = memory_zeroed(1, sizeof *store->reader->env);
    store->done = config->done;
    store->context = config->context;
    enum err error = open_disk(store, config, detail);
    if (error == ERR_OK)
        error = start_reader(store, config, detail);
    if (error == ERR_OK)
        error = start_writer(store, config, detail);
    if (error != ERR_OK) {
        store_lmdb_close(store);
        return error;
    }
    store->open_batch = memory_new(sizeof *store->open_batch);
    store_batch_init(store->open_batch);
    *out = store;
    return ERR_OK;
}

void store_lmdb_compact(struct store_lmdb *store)
{
    store_writer_compact(store->writer);
}

struct compaction_status store_lmdb_compaction(const struct store_lmdb *store)
{
    return store_writer_compaction(store->writer);
}

// Makes the next read see everything that is written now, also if it is in a compacted file.
static void renew_reader(struct store_lmdb *store)
{
    bool (*covers)(void *, enum store_table, struct slice) = store->reader->covers;
    store_reader_reset(store->reader);
    store->reader = store_writer_exchange_reader(store->writer, store->reader);
    store->reader->covers = covers;
    store->reader->context = store->context;
}

void store_lmdb_poll(struct store_lmdb *store)
{
    CHECK(!store->visiting);
    struct store_progress progress = store_writer_progress(store->writer);
    if (progress.states != store->states)
        renew_reader(store);
    store->states = progress.states;
    store->flushed_entries = progress.flushed_entries;
    if (progress.ended == store->reported)
        return;
    uint64_t reported = store->reported;
    store->reported = progress.ended;
    if (progress.durable > reported)
        store->done(store->context, progress.durable, ERR_OK);
    if (progress.ended > progress.durable)
        store->done(store->context, progress.ended, progress.error);
}

uint64_t store_lmdb_flushed_entries(const struct store_lmdb *store)
{
    return store->flushed_entries;
}

uint64_t store_lmdb_transactions(const struct store_lmdb *store)
{
    return store->states;
}

void store_lmdb_close(struct store_lmdb *store)
{
    if (store == NULL)
        return;
    if (store->writer != NULL)
        (void)!store_writer_stop(store->writer);
    store_copy_free_reader(store->reader);
    store_directory_close(&store->directory);
    if (store->open_batch != NULL) {
        store_batch_release(store->open_batch);
        free(store->open_batch);
    }
    free(store);
}
