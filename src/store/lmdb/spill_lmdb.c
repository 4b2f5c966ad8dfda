// Each LMDB key begins with the number of its sorted run. A put thus always appends, and no page is
// written twice, except the few at the right edge of the tree.
#include "store/lmdb/spill_lmdb.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/thread.h"
#include "store/lmdb/spill_keys.h"
#include "store/lmdb/store_env.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum {
    // A transaction holds its pages in memory, and its commit blocks the caller, so it is kept
    // small.
    TRANSACTION_BYTES = 256 << 10,
    // The memory map has at least this much room at the start of each transaction.
    MAP_ROOM_BYTES = 2 * STORE_VALUE_BYTES_MAX,
    RUN_PREFIX_BYTES = sizeof(uint32_t)
};

struct run_key {
    // a seek may be for a key's successor
    uint8_t bytes[RUN_PREFIX_BYTES + STORE_KEY_BYTES_MAX + 1];
    size_t length;
};

struct spill_file {
    MDB_env *env;
    MDB_txn *txn; // always open, except after an error
    MDB_cursor *cursor;
    size_t dirty_bytes;
    uint32_t run_count;
    struct run_key last; // the last key that was put

    struct spill_keys keys;
    uint32_t first_forgotten_run; // the first one with a key that `keys` lacks, or 0

    // The state of the last seek, which the next one continues. A put invalidates it.
    struct slice *heads; // the found key in each run, or an empty slice
    uint32_t found_run;  // the oldest run with the lowest of them; 0 if the state is invalid
};

// The user gets only the kind of error, so the log has the system's reason.
static enum err log_spill_error(int result)
{
    if (result == MDB_SUCCESS)
        return ERR_OK;
    if (result == MDB_NOTFOUND)
        return ERR_NOT_FOUND;
    log_line(LOG_WARNING, "cannot use the temporary file of a backup: %s", mdb_strerror(result));
    return store_env_error(result) == ERR_FULL ? ERR_FULL : ERR_IO;
}

static uint64_t spill_free_bytes(const char *directory)
{
    struct statvfs status;
    return statvfs(directory, &status) == 0 ? (uint64_t)status.f_bavail * status.f_frsize : 0;
}

// Address space can be scarcer than disk space, so the map grows with the file.
static int grow_map(MDB_env *env)
{
    MDB_envinfo info;
    MDB_stat stat;
    CHECK(mdb_env_info(env, &info) == MDB_SUCCESS && mdb_env_stat(env, &stat) == MDB_SUCCESS);
    size_t needed_bytes = (info.me_last_pgno + 1) * stat.ms_psize + MAP_ROOM_BYTES;
    return needed_bytes > info.me_mapsize ? mdb_env_set_mapsize(env, 2 * needed_bytes)
                                          : MDB_SUCCESS;
}

static int begin_transaction(struct spill_file *file)
{
    MDB_dbi table = 0;
    file->dirty_bytes = 0;
    int result = grow_map(file->env);
    if (result == MDB_SUCCESS)
        result = mdb_txn_begin(file->env, NULL, 0, &file->txn);
    if (result == MDB_SUCCESS)
        result = mdb_dbi_open(file->txn, NULL, 0, &table);
    return result == MDB_SUCCESS ? mdb_cursor_open(file->txn, table, &file->cursor) : result;
}

static void *close_environment(void *env)
{
    mdb_env_close(env);
    return NULL;
}

// The kernel can take seconds to free a large file, so another thread waits for that.
static void spill_close(struct spill_file *file)
{
    if (file->txn != NULL)
        mdb_txn_abort(file->txn);
    if (thread_start(close_environment, file->env, NULL) != 0)
        mdb_env_close(file->env);
    spill_keys_release(&file->keys);
    free(file->heads);
    free(file);
}

// Runs are read sequentially, so the kernel's read-ahead stays enabled.
static enum err spill_open(const char *directory, size_t memory_bytes, struct spill_file **out)
{
    char path[PATH_MAX];
    uint64_t seed;
    if (snprintf(path, sizeof path, "%s/spill.tmp", directory) >= (int)sizeof path ||
        getrandom(&seed, sizeof seed, 0) != (ssize_t)sizeof seed)
        return ERR_IO;
    struct spill_file *file = memory_zeroed(1, sizeof *file);
    spill_keys_init(&file->keys, memory_bytes, seed);
    CHECK(mdb_env_create(&file->env) == MDB_SUCCESS);
    (void)unlink(path); // a crash may have left it
    int result = mdb_env_open(file->env, path, MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOSYNC, 0600);
    (void)unlink(path);
    if (result == MDB_SUCCESS)
        result = begin_transaction(file);
    if (result == MDB_SUCCESS)
        *out = file;
    else
        spill_close(file);
    return log_spill_error(result);
}

static MDB_val run_key_make(struct run_key *out, uint32_t run, struct slice key)
{
    uint8_t *at = out->bytes + RUN_PREFIX_BYTES;
    CHECK(key.length <= STORE_KEY_BYTES_MAX + 1);
    put_be(out->bytes, RUN_PREFIX_BYTES, run);
    out->length = RUN_PREFIX_BYTES + slice_copy_to(&at, key).length;
    return store_env_value(slice_of(out->bytes, out->length));
}

static struct slice without_run(const void *bytes, size_t length)
{
    return slice_of((const uint8_t *)bytes + RUN_PREFIX_BYTES, length - RUN_PREFIX_BYTES);
}

static uint64_t checksum_of(struct spill_pair pair)
{
    return hash64(pair.value, hash64(pair.key, 0));
}

static enum err spill_put(struct spill_file *file, struct spill_pair pair)
{
    uint64_t checksum = checksum_of(pair);
    if (file->run_count == 0 ||
        slice_compare(pair.key, without_run(file->last.bytes, file->last.length)) <= 0)
        file->run_count++;
    if (!spill_keys_add(&file->keys, pair.key, file->run_count) && file->first_forgotten_run == 0)
        file->first_forgotten_run = file->run_count;
    file->found_run = 0;
    MDB_val key = run_key_make(&file->last, file->run_count, pair.key);
    MDB_val value = {.mv_size = pair.value.length + sizeof checksum};
    int result = mdb_cursor_put(file->cursor, &key, &value, MDB_APPEND | MDB_RESERVE);
    if (result != MDB_SUCCESS)
        return log_spill_error(result);
    uint8_t *at = value.mv_data;
    (void)slice_copy_to(&at, pair.value);
    memcpy(at, &checksum, sizeof checksum);
    file->dirty_bytes += key.mv_size + value.mv_size;
    if (file->dirty_bytes < TRANSACTION_BYTES)
        return ERR_OK;
    result = mdb_txn_commit(file->txn);
    file->txn = NULL;
    return log_spill_error(result == MDB_SUCCESS ? begin_transaction(file) : result);
}

static bool spill_remembers(struct spill_file *file, struct slice key)
{
    return spill_keys_find(&file->keys, key) != 0;
}

static int seek_in_run(struct spill_file *file, uint32_t run, struct slice key, bool is_exclusive)
{
    struct run_key wanted;
    MDB_val found = run_key_make(&wanted, run, key);
    int result = mdb_cursor_get(file->cursor, &found, NULL, MDB_SET_RANGE);
    if (result == MDB_SUCCESS && is_exclusive &&
        slice_equal(slice_of(wanted.bytes, wanted.length), slice_of(found.mv_data, found.mv_size)))
        result = mdb_cursor_get(file->cursor, &found, NULL, MDB_NEXT);
    bool is_in_run = result == MDB_SUCCESS && found.mv_size > RUN_PREFIX_BYTES &&
                     memcmp(found.mv_data, wanted.bytes, RUN_PREFIX_BYTES) == 0;
    file->heads[run - 1] =
        is_in_run ? without_run(found.mv_data, found.mv_size) : slice_of(NULL, 0);
    return result == MDB_NOTFOUND ? MDB_SUCCESS : result;
}

static bool is_last_found(const struct spill_file *file, struct slice key)
{
    return file->found_run != 0 && slice_equal(key, file->heads[file->found_run - 1]);
}

// A scan seeks the successor of the last result, which moves only the runs that have that key.
static enum err spill_seek(struct spill_file *file, struct slice key, bool is_exclusive,
                           struct slice *out)
{
    bool continues = is_exclusive && is_last_found(file, key);
    if (!continues) {
        free(file->heads);
        file->heads = memory_zeroed(file->run_count + 1, sizeof *file->heads);
    }
    file->found_run = 0;
    for (uint32_t run = 1; run <= file->run_count; run++) {
        const struct slice *head = &file->heads[run - 1];
        int result = !continues || slice_equal(*head, key)
                         ? seek_in_run(file, run, key, is_exclusive)
                         : MDB_SUCCESS;
        if (result != MDB_SUCCESS)
            return log_spill_error(result);
        if (head->length > 0 && (file->found_run == 0 || slice_compare(*head, *out) < 0)) {
            file->found_run = run;
            *out = *head;
        }
    }
    return file->found_run != 0 ? ERR_OK : ERR_NOT_FOUND;
}

static enum err get_from_run(struct spill_file *file, uint32_t run, struct slice key,
                             struct slice *out)
{
    struct run_key name;
    MDB_val wanted = run_key_make(&name, run, key);
    MDB_val value;
    uint64_t checksum;
    int result = mdb_cursor_get(file->cursor, &wanted, &value, MDB_SET);
    if (result != MDB_SUCCESS)
        return log_spill_error(result);
    if (value.mv_size < sizeof checksum)
        return ERR_IO;
    *out = slice_of(value.mv_data, value.mv_size - sizeof checksum);
    memcpy(&checksum, out->bytes + out->length, sizeof checksum);
    return checksum == checksum_of((struct spill_pair){key, *out}) ? ERR_OK : ERR_IO;
}

static enum err spill_get(struct spill_file *file, struct slice key, struct slice *out)
{
    uint32_t known = is_last_found(file, key) ? file->found_run : spill_keys_find(&file->keys, key);
    enum err error = ERR_NOT_FOUND;
    if (known != 0)
        return get_from_run(file, known, key, out) == ERR_OK ? ERR_OK : ERR_IO;
    for (uint32_t run = file->first_forgotten_run;
         run != 0 && run <= file->run_count && error == ERR_NOT_FOUND; run++)
        error = get_from_run(file, run, key, out);
    return error;
}

const struct spill_ops spill_lmdb_ops = {.open = spill_open,
                                         .close = spill_close,
                                         .put = spill_put,
                                         .remembers = spill_remembers,
                                         .seek = spill_seek,
                                         .get = spill_get,
                                         .free_bytes = spill_free_bytes};
