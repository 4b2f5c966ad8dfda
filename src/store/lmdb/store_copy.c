#include "store/lmdb/store_copy.h"

#include "adapter/os/file_os.h"
#include "adapter/os/page_guard.h"
#include "base/check.h"
#include "store/lmdb/store_change.h"
#include "store/memtable/hot_table.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum {
    // Bytes copied per step. Steps are small, because a concurrent WAL fsync has to wait until a
    // step's pages have reached the disk.
    STEP_BYTES = 1 << 20,
    // The maximum number of changes per LMDB transaction when new writes are applied to the copy.
    // This keeps the transaction's list of freed pages within one page (see store_flush.h).
    MIRRORED_OPS_MAX = 100,
    // Compaction fails if it would leave less free disk space than this multiple of the store's
    // disk reserve.
    RESERVES_KEPT = 2
};

struct store_copy {
    const struct store_directory *home;
    struct store_directory directory;
    struct store_reader source;
    struct store_pager pager;    // of `source`
    struct store_reader *target; // the new store; NULL once it has replaced the old one
    struct store_budget budget;
    struct store_batch pending; // operations that have not been applied to the new store yet
    // `table` and `key` identify the first entry that has not been copied.
    unsigned table;
    uint8_t key[STORE_KEY_BYTES_MAX + 1];
    size_t key_length;
    bool is_step_full;
    struct slice damaged; // the name of the damaged pair that has ended this step, or empty
    uint64_t entries_left;
};

void store_copy_remove_files(const struct store_directory *directory)
{
    static const char *const paths[] = {STORE_COPY_DIRECTORY "/" STORE_DATA_FILE,
                                        STORE_COPY_DIRECTORY "/" STORE_READERS_FILE,
                                        STORE_COPY_DIRECTORY "/" STORE_LOCK_FILE};
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++)
        (void)unlinkat(directory->fd, paths[i], 0);
    (void)unlinkat(directory->fd, STORE_COPY_DIRECTORY, AT_REMOVEDIR);
}

void store_copy_free_reader(struct store_reader *reader)
{
    if (reader == NULL)
        return;
    store_reader_close(reader);
    store_env_close(reader->env);
    free(reader->env);
    free(reader);
}

void store_copy_free(struct store_copy *copy)
{
    if (copy == NULL)
        return;
    store_reader_close(&copy->source);
    store_copy_free_reader(copy->target);
    store_directory_close(&copy->directory);
    store_copy_remove_files(copy->home);
    store_batch_release(&copy->pending);
    free(copy);
}

static enum err check_space(const struct store_copy *copy, uint64_t needed_bytes)
{
    struct statvfs disk;
    if (fstatvfs(copy->home->fd, &disk) != 0)
        return ERR_IO;
    uint64_t kept_bytes = RESERVES_KEPT * copy->budget.disk_reserve_bytes;
    return (uint64_t)disk.f_bavail * disk.f_frsize >= needed_bytes + kept_bytes ? ERR_OK : ERR_FULL;
}

// --- starting

static void count_entries(void *context)
{
    struct store_copy *copy = context;
    if (mdb_txn_renew(copy->source.txn) != MDB_SUCCESS)
        return;
    copy->source.live = true;
    for (int i = 0; i < STORE_TABLE_COUNT; i++) {
        MDB_stat stat;
        if (mdb_stat(copy->source.txn, copy->source.env->tables[i], &stat) == MDB_SUCCESS)
            copy->entries_left += stat.ms_entries;
    }
}

static enum err open_target(struct store_copy *copy)
{
    char path[PATH_MAX];
    if ((size_t)snprintf(path, sizeof path, "%s/" STORE_COPY_DIRECTORY, copy->home->path) >=
        sizeof path)
        return ERR_IO;
    store_copy_remove_files(copy->home);
    struct store_env *env = memory_zeroed(1, sizeof *env);
    copy->target = memory_zeroed(1, sizeof *copy->target);
    copy->target->env = env;
    enum err error = store_directory_open(path, &copy->directory, NULL);
    if (error == ERR_OK)
        error = store_env_open(&copy->directory, true, copy->budget.size_bytes_max, env, NULL);
    if (error == ERR_OK)
        error = store_env_error(store_reader_open(copy->target, env));
    // A crash discards the unfinished copy, so LMDB need not sync each of its transactions.
    return error == ERR_OK ? store_env_error(mdb_env_set_flags(env->lmdb, MDB_NOSYNC, 1)) : error;
}

enum err store_copy_new(const struct store_directory *directory, struct store_env *source,
                        const struct store_budget *budget, struct disk_pace *pace,
                        struct store_copy **out)
{
    struct store_copy *copy = memory_zeroed(1, sizeof *copy);
    copy->home = directory;
    copy->directory = (struct store_directory){.fd = -1, .lock_fd = -1};
    copy->budget = *budget;
    store_batch_init(&copy->pending);
    enum err error = store_env_error(store_reader_open(&copy->source, source));
    copy->pager.pace = pace;
    copy->source.pager = &copy->pager;
    copy->source.pairs_ahead = UINT32_MAX;
    if (error == ERR_OK && !page_guard_run(count_entries, copy))
        error = ERR_IO;
    store_reader_reset(&copy->source);
    if (error == ERR_OK)
        error = check_space(copy, budget->used_bytes);
    if (error == ERR_OK)
        error = open_target(copy);
    if (error != ERR_OK) {
        store_copy_free(copy);
        return error;
    }
    *out = copy;
    return ERR_OK;
}

// --- writing to the copy

struct copy_transaction {
    struct store_copy *copy;
    bool appends;
    struct store_change change;
    int result;
};

static void write_copy_transaction(void *context)
{
    struct copy_transaction *transaction = context;
    struct store_copy *copy = transaction->copy;
    transaction->result = store_change_begin(&transaction->change, copy->target->env, SIZE_MAX);
    transaction->change.appends = transaction->appends;
    if (transaction->result == MDB_SUCCESS)
        transaction->result = store_change_batch(&transaction->change, &copy->pending);
    if (transaction->result == MDB_SUCCESS && copy->damaged.length > 0)
        transaction->result =
            store_change_put_damaged(&transaction->change, (enum store_table)copy->table,
                                     copy->damaged, buf_slice(&copy->source.value));
    if (transaction->result == MDB_SUCCESS)
        transaction->result = store_change_commit(&transaction->change, &copy->budget);
}

static enum err write_pending(struct store_copy *copy, bool appends)
{
    struct copy_transaction transaction = {.copy = copy, .appends = appends};
    if (rope_length(&copy->pending.ops) == 0 && copy->damaged.length == 0)
        return ERR_OK;
    enum err error = check_space(copy, rope_length(&copy->pending.ops));
    if (error == ERR_OK)
        error = page_guard_run(write_copy_transaction, &transaction)
                    ? store_env_error(transaction.result)
                    : ERR_IO;
    store_change_abort(&transaction.change);
    store_batch_clear(&copy->pending);
    copy->damaged.length = 0;
    return error;
}

static enum err sync_target(const struct store_copy *copy)
{
    return store_env_error(mdb_env_sync(copy->target->env->lmdb, 1));
}

static bool visit_entry(void *context, struct slice key, struct slice value)
{
    struct store_copy *copy = context;
    copy->is_step_full = rope_length(&copy->pending.ops) >= STEP_BYTES;
    if (copy->is_step_full) {
        memcpy(copy->key, key.bytes, key.length);
        copy->key_length = key.length;
        return false;
    }
    store_batch_put(&copy->pending, (enum store_table)copy->table, key, value);
    copy->entries_left -= copy->entries_left > 0;
    return true;
}

static bool is_copied(const struct store_copy *copy, unsigned table, struct slice key)
{
    return table != copy->table ? table < copy->table
                                : slice_compare(key, slice_of(copy->key, copy->key_length)) < 0;
}

// A damaged pair is copied as damaged. Leaving it out would turn an error into "not found".
static bool copy_visit_damaged(void *context, struct slice key)
{
    struct store_copy *copy = context;
    if (is_copied(copy, copy->table, key))
        return true;
    memcpy(copy->key, key.bytes, key.length);
    copy->key[key.length] = 0;
    copy->key_length = key.length + 1;
    copy->damaged = slice_of(copy->key, key.length);
    copy->is_step_full = true;
    return false;
}

enum err store_copy_step(struct store_copy *copy, bool *out_ended)
{
    enum err error = ERR_OK;
    copy->is_step_full = false;
    copy->source.visit_damaged = copy_visit_damaged;
    while (error == ERR_OK && !copy->is_step_full && copy->table < STORE_TABLE_COUNT) {
        error = store_reader_scan(&copy->source, (enum store_table)copy->table,
                                  slice_of(copy->key, copy->key_length), slice_of(NULL, 0),
                                  visit_entry, copy);
        if (!copy->is_step_full) {
            copy->table++;
            copy->key_length = 0;
        }
    }
    store_reader_reset(&copy->source);
    *out_ended = copy->table == STORE_TABLE_COUNT;
    if (error == ERR_OK)
        error = write_pending(copy, true);
    return error == ERR_OK ? sync_target(copy) : error;
}

static enum err mirror_op(struct store_copy *copy, const struct store_op *op)
{
    if (!is_copied(copy, op->table, op->key))
        return ERR_OK;
    if (op->removes)
        store_batch_remove(&copy->pending, op->table, op->key);
    else
        store_batch_put(&copy->pending, op->table, op->key, op->value);
    bool is_full =
        copy->pending.load.ops >= MIRRORED_OPS_MAX || rope_length(&copy->pending.ops) >= STEP_BYTES;
    return is_full ? write_pending(copy, false) : ERR_OK;
}

static enum err mirror_table(struct store_copy *copy, const struct hot_table *memtable,
                             enum store_table table)
{
    enum err error = ERR_OK;
    struct hot_cursor cursor = hot_table_seek(memtable, table, slice_of(NULL, 0));
    const struct hot_entry *entry;
    for (; error == ERR_OK && (entry = hot_cursor_entry(&cursor)) != NULL; hot_cursor_next(&cursor))
        error = mirror_op(copy, &(struct store_op){.table = table,
                                                   .removes = entry->removed,
                                                   .key = hot_entry_key(entry),
                                                   .value = hot_entry_value(entry)});
    return error;
}

enum err store_copy_mirror(struct store_copy *copy, const struct store_batch *batch)
{
    enum err error = ERR_OK;
    struct store_op op;
    for (int table = 0; batch->fill != NULL && table < STORE_TABLE_COUNT && error == ERR_OK;
         table++)
        error = mirror_table(copy, batch->fill, (enum store_table)table);
    for (size_t position = 0; error == ERR_OK && store_batch_next(batch, &position, &op);)
        error = mirror_op(copy, &op);
    return error == ERR_OK ? write_pending(copy, false) : error;
}

uint64_t store_copy_entries_left(const struct store_copy *copy)
{
    return copy->entries_left;
}

// --- replacing the store's file

enum err store_copy_install(struct store_copy *copy, struct store_reader **out)
{
    int from = copy->directory.fd;
    int to = copy->home->fd;
    CHECK(copy->table == STORE_TABLE_COUNT);
    *out = NULL;
    enum err error = store_env_error(mdb_env_set_flags(copy->target->env->lmdb, MDB_NOSYNC, 0));
    if (error == ERR_OK)
        error = sync_target(copy);
    if (error == ERR_OK && renameat(from, STORE_DATA_FILE, to, STORE_DATA_FILE) != 0)
        error = file_os_error(errno);
    if (error != ERR_OK)
        return error;
    *out = copy->target;
    copy->target->env->path = copy->home->path;
    copy->target = NULL;
    // Move LMDB's lock file (the table of readers) too, because other processes look for it next to
    // the data file. LMDB reinitializes that file at the next start, so a crash between the two
    // renames does no harm.
    (void)renameat(from, STORE_READERS_FILE, to, STORE_READERS_FILE);
    return fsync(to) == 0 ? ERR_OK : ERR_IO;
}
