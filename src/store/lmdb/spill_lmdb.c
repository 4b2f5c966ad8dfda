#include "store/lmdb/spill_lmdb.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/thread.h"
#include "store/lmdb/store_env.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <unistd.h>

// A transaction holds its pages in memory, and its commit blocks the caller, so it is kept small.
enum { PAGE_BYTES = 4096, TRANSACTION_BYTES = 64 * PAGE_BYTES };

#define FILE_BYTES_MAX (UINT64_C(1) << 40)

struct spill_file {
    MDB_env *env;
    MDB_txn *txn; // always open, except after an error
    MDB_cursor *cursor;
    size_t dirty_bytes;
};

static enum err error_of(int result)
{
    if (result == MDB_SUCCESS)
        return ERR_OK;
    if (result == MDB_NOTFOUND)
        return ERR_NOT_FOUND;
    return store_env_error(result) == ERR_FULL ? ERR_FULL : ERR_IO;
}

static uint64_t spill_free_bytes(const char *directory)
{
    struct statvfs status;
    return statvfs(directory, &status) == 0 ? (uint64_t)status.f_bavail * status.f_frsize : 0;
}

static int begin_transaction(struct spill_file *file)
{
    MDB_dbi table = 0;
    file->dirty_bytes = 0;
    int result = mdb_txn_begin(file->env, NULL, 0, &file->txn);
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
    free(file);
}

static enum err spill_open(const char *directory, struct spill_file **out)
{
    char path[PATH_MAX];
    if (snprintf(path, sizeof path, "%s/spill.tmp", directory) >= (int)sizeof path)
        return ERR_IO;
    struct spill_file *file = memory_zeroed(1, sizeof *file);
    uint64_t bytes = spill_free_bytes(directory) / TRANSACTION_BYTES * TRANSACTION_BYTES;
    CHECK(mdb_env_create(&file->env) == MDB_SUCCESS);
    (void)unlink(path); // a crash may have left it
    int result = mdb_env_set_mapsize(file->env, bytes < FILE_BYTES_MAX ? bytes : FILE_BYTES_MAX);
    if (result == MDB_SUCCESS)
        result = mdb_env_open(file->env, path,
                              MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOSYNC | MDB_NORDAHEAD, 0600);
    (void)unlink(path);
    if (result == MDB_SUCCESS)
        result = begin_transaction(file);
    if (result == MDB_SUCCESS)
        *out = file;
    else
        spill_close(file);
    return error_of(result);
}

static uint64_t checksum_of(struct spill_pair pair)
{
    return hash64(pair.value, hash64(pair.key, 0));
}

static enum err spill_put(struct spill_file *file, struct spill_pair pair)
{
    uint64_t checksum = checksum_of(pair);
    MDB_val key = store_env_value(pair.key);
    MDB_val value = {.mv_size = pair.value.length + sizeof checksum};
    int result = mdb_cursor_put(file->cursor, &key, &value, MDB_RESERVE);
    if (result != MDB_SUCCESS)
        return error_of(result);
    uint8_t *at = value.mv_data;
    (void)slice_copy_to(&at, pair.value);
    memcpy(at, &checksum, sizeof checksum);
    file->dirty_bytes += PAGE_BYTES + pair.value.length;
    if (file->dirty_bytes < TRANSACTION_BYTES)
        return ERR_OK;
    result = mdb_txn_commit(file->txn);
    file->txn = NULL;
    return error_of(result == MDB_SUCCESS ? begin_transaction(file) : result);
}

static enum err spill_seek(struct spill_file *file, struct slice key, bool is_exclusive,
                           struct slice *out)
{
    MDB_val found = store_env_value(key);
    int result = mdb_cursor_get(file->cursor, &found, NULL, MDB_SET_RANGE);
    if (result == MDB_SUCCESS && is_exclusive &&
        slice_equal(key, slice_of(found.mv_data, found.mv_size)))
        result = mdb_cursor_get(file->cursor, &found, NULL, MDB_NEXT);
    *out = slice_of(found.mv_data, found.mv_size);
    return error_of(result);
}

static enum err spill_get(struct spill_file *file, struct slice key, struct slice *out)
{
    MDB_val wanted = store_env_value(key);
    MDB_val value;
    uint64_t checksum;
    int result = mdb_cursor_get(file->cursor, &wanted, &value, MDB_SET);
    if (result != MDB_SUCCESS)
        return error_of(result);
    if (value.mv_size < sizeof checksum)
        return ERR_IO;
    *out = slice_of(value.mv_data, value.mv_size - sizeof checksum);
    memcpy(&checksum, out->bytes + out->length, sizeof checksum);
    return checksum == checksum_of((struct spill_pair){key, *out}) ? ERR_OK : ERR_IO;
}

const struct spill_ops spill_lmdb_ops = {.open = spill_open,
                                         .close = spill_close,
                                         .put = spill_put,
                                         .seek = spill_seek,
                                         .get = spill_get,
                                         .free_bytes = spill_free_bytes};
