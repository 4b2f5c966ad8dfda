#include "store/lmdb/store_reader.h"

#include "adapter/os/page_guard.h"
#include "store/lmdb/store_chunks.h"
#include "base/check.h"

// The arguments and result of one read under page_guard_run: a point lookup, the first entry of a
// scan at or after `key`, or the next entry of that scan.
struct reading {
    struct store_reader *reader;
    enum store_table table;
    enum { READ_KEY, READ_FIRST, READ_NEXT } what;
    struct slice key;
    struct slice end; // exclusive end of a scan; empty for the end of the table
    struct slice found;
    enum err error;
};

int store_reader_open(struct store_reader *reader, struct store_env *env)
{
    *reader = (struct store_reader){.env = env};
    buf_init(&reader->value, STORE_VALUE_BYTES_MAX);
    int result = mdb_txn_begin(env->lmdb, NULL, MDB_RDONLY, &reader->txn);
    if (result == MDB_SUCCESS)
        mdb_txn_reset(reader->txn);
    return result;
}

void store_reader_close(struct store_reader *reader)
{
    for (int i = 0; i < STORE_ENV_TABLES; i++)
        if (reader->cursors[i] != NULL)
            mdb_cursor_close(reader->cursors[i]);
    if (reader->txn != NULL)
        mdb_txn_abort(reader->txn);
    reader->txn = NULL;
    buf_release(&reader->value);
}

void store_reader_reset(struct store_reader *reader)
{
    if (reader->live)
        mdb_txn_reset(reader->txn);
    reader->live = false;
}

// --- code that reads mapped pages, and must run inside page_guard_run to catch I/O errors

static int renew_cursor(struct store_reader *reader, int table, MDB_cursor **out)
{
    MDB_cursor **cursor = &reader->cursors[table];
    int result = *cursor != NULL ? mdb_cursor_renew(reader->txn, *cursor)
                                 : mdb_cursor_open(reader->txn, reader->env->tables[table], cursor);
    *out = *cursor;
    return result;
}

// Verifies a stored value's checksum and copies the value into `reader->value`, reassembling it if
// it is stored in chunks.
static enum err open_value(struct store_reader *reader, enum store_table table, struct slice key,
                           MDB_val stored)
{
    struct store_head head;
    struct slice value;
    struct slice sealed = slice_of(stored.mv_data, stored.mv_size);
    buf_clear(&reader->value);
    size_t wanted_bytes = reader->limit != NULL ? reader->limit(key) : SIZE_MAX;
    // A store of format 2 has large values that are not split into chunks.
    if (sealed.length > STORE_CHUNK_BYTES && sealed.length - STORE_SUM_BYTES > wanted_bytes) {
        uint8_t *bytes = buf_extend(&reader->value, sealed.length - STORE_SUM_BYTES);
        if (bytes != NULL)
            memcpy(bytes, sealed.bytes, wanted_bytes);
        return bytes != NULL ? ERR_OK : ERR_CORRUPT;
    }
    enum err error = store_sum_open(table, key, sealed, &value);
    if (error == ERR_OK) {
        buf_append_slice(&reader->value, value);
        return ERR_OK;
    }
    if (!store_head_open(table, key, sealed, &head))
        return error;
    MDB_cursor *chunks = NULL;
    int result = renew_cursor(reader, STORE_ENV_PIECES, &chunks);
    if (result != MDB_SUCCESS)
        return store_env_error(result);
    return store_chunks_read(chunks, table, key, head, wanted_bytes, &reader->value);
}

static int find(struct reading *reading, MDB_val *key, MDB_val *stored)
{
    struct store_reader *reader = reading->reader;
    MDB_cursor *cursor = reader->cursors[reading->table];
    *key =
        (MDB_val){.mv_size = reading->key.length, .mv_data = (void *)(uintptr_t)reading->key.bytes};
    if (reading->what == READ_KEY)
        return mdb_get(reader->txn, reader->env->tables[reading->table], key, stored);
    if (reading->what == READ_NEXT)
        return mdb_cursor_get(cursor, key, stored, MDB_NEXT);
    int result = renew_cursor(reader, (int)reading->table, &cursor);
    if (result != MDB_SUCCESS)
        return result;
    return mdb_cursor_get(cursor, key, stored, key->mv_size > 0 ? MDB_SET_RANGE : MDB_FIRST);
}

static void read_pair(void *context)
{
    struct reading *reading = context;
    struct store_reader *reader = reading->reader;
    MDB_val key;
    MDB_val stored = {0};
    reading->found = slice_of(NULL, 0);
    int result = reader->live ? MDB_SUCCESS : mdb_txn_renew(reader->txn);
    if (result == MDB_SUCCESS) {
        reader->live = true;
        result = find(reading, &key, &stored);
    }
    reading->error = store_env_error(result);
    if (result != MDB_SUCCESS)
        return;
    reading->found = slice_of(key.mv_data, key.mv_size);
    if (reading->what != READ_KEY) {
        bool ends = reading->end.length > 0 && slice_compare(reading->found, reading->end) >= 0;
        reading->error = ends                               ? ERR_NOT_FOUND
                         : key.mv_size > sizeof reader->key ? ERR_CORRUPT
                                                            : ERR_OK;
        if (reading->error != ERR_OK)
            return;
        memcpy(reader->key, key.mv_data, key.mv_size);
        reading->found = slice_of(reader->key, key.mv_size);
    }
    reading->error = open_value(reader, reading->table, reading->found, stored);
}

// --- callers of page_guard_run, which must not read mapped pages themselves

static enum err read_guarded(struct reading *reading)
{
    struct store_reader *reader = reading->reader;
    if (page_guard_run(read_pair, reading))
        return reading->error;
    store_env_lost_page(reader->env);
    store_reader_reset(reader);
    return ERR_IO;
}

enum err store_reader_get(struct store_reader *reader, enum store_table table, struct slice key,
                          struct slice *out)
{
    struct reading reading = {.reader = reader, .table = table, .what = READ_KEY, .key = key};
    enum err error = read_guarded(&reading);
    *out = error == ERR_OK ? buf_slice(&reader->value) : slice_of(NULL, 0);
    return error;
}

static enum err read_for_scan(struct reading *reading)
{
    struct store_reader *reader = reading->reader;
    enum err error = read_guarded(reading);
    if (error != ERR_CORRUPT || reading->found.length == 0 || reader->covers == NULL ||
        !reader->covers(reader->context, reading->table, reading->found))
        return error;
    buf_clear(&reader->value);
    return ERR_OK;
}

enum err store_reader_scan(struct store_reader *reader, enum store_table table, struct slice first,
                           struct slice end, store_visit *visit, void *context)
{
    struct reading reading = {
        .reader = reader, .table = table, .what = READ_FIRST, .key = first, .end = end};
    enum err error = read_for_scan(&reading);
    while (error == ERR_OK && visit(context, reading.found, buf_slice(&reader->value))) {
        reading.what = READ_NEXT;
        error = read_for_scan(&reading);
    }
    return error == ERR_NOT_FOUND ? ERR_OK : error;
}
