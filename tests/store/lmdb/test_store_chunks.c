// Tests chunked long values, and long values that an older format stored whole.

#include "store/memtable/hot_table.h"
#include "store/lmdb/store_env.h"
#include "store/lmdb/store_chunks.h"
#include "base/check.h"
#include "base/random.h"
#include "scratch_store.h"
#include "testing.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

static uint8_t bytes[STORE_VALUE_BYTES_MAX];

static int draw_bytes(void **state)
{
    struct rng rng;
    rng_init(&rng, 1);
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)rng_u64(&rng);
    return make_scratch(state);
}

static void open_store(void)
{
    assert_int_equal(store_fixture_open(&fixture, KIND_LMDB_COMMIT, scratch.path, 0, NULL), ERR_OK);
}

static void change(const char *key, size_t length, bool removes)
{
    struct store port = fixture.port;
    if (removes)
        port.ops->remove(port.self, STORE_RECORDS, slice_of_text(key));
    else
        port.ops->put(port.self, STORE_RECORDS, slice_of_text(key), slice_of(bytes, length));
    fixture.report_count = 0;
    assert_int_equal(store_fixture_wait(&fixture, store_fixture_commit(&fixture)), ERR_OK);
}

static enum err read_value(const char *key, struct slice *out)
{
    return fixture.port.ops->get(fixture.port.self, STORE_RECORDS, slice_of_text(key), out,
                                 STORE_PLAIN);
}

static void check_value(const char *key, size_t length)
{
    struct slice found;
    assert_int_equal(read_value(key, &found), ERR_OK);
    assert_true(slice_equal(found, slice_of(bytes, length)));
}

// --- inspecting the closed store directly through LMDB

struct closed {
    MDB_env *env;
    MDB_txn *txn;
};

static MDB_dbi open_closed(struct closed *closed, const char *table)
{
    MDB_dbi opened = 0;
    CHECK(mdb_env_create(&closed->env) == MDB_SUCCESS);
    CHECK(mdb_env_set_maxdbs(closed->env, STORE_ENV_TABLES) == MDB_SUCCESS);
    CHECK(mdb_env_set_mapsize(closed->env, (size_t)1 << 30) == MDB_SUCCESS);
    CHECK(mdb_env_open(closed->env, scratch.path, 0, 0600) == MDB_SUCCESS);
    CHECK(mdb_txn_begin(closed->env, NULL, 0, &closed->txn) == MDB_SUCCESS);
    CHECK(mdb_dbi_open(closed->txn, table, 0, &opened) == MDB_SUCCESS);
    return opened;
}

static void end_closed(struct closed *closed)
{
    CHECK(mdb_txn_commit(closed->txn) == MDB_SUCCESS);
    mdb_env_close(closed->env);
}

static size_t count_chunks(void)
{
    struct closed closed;
    MDB_stat stat;
    MDB_dbi chunks = open_closed(&closed, "pieces");
    CHECK(mdb_stat(closed.txn, chunks, &stat) == MDB_SUCCESS);
    end_closed(&closed);
    return stat.ms_entries;
}

// --- tests

TEST_WITH(test_store_chunks__every_length_comes_back, draw_bytes, remove_scratch)
{
    static const size_t lengths[] = {0,
                                     1,
                                     STORE_HEAD_BYTES - STORE_SUM_BYTES,
                                     STORE_WHOLE_BYTES_MAX,
                                     STORE_WHOLE_BYTES_MAX + 1,
                                     STORE_CHUNK_BYTES,
                                     STORE_CHUNK_BYTES + 1,
                                     2 * STORE_CHUNK_BYTES,
                                     100000,
                                     STORE_VALUE_BYTES_MAX,
                                     3 * STORE_CHUNK_BYTES + 7,
                                     5};
    enum { LENGTHS = sizeof lengths / sizeof lengths[0] };
    // Overwrite each length with every other one, so that chunks are added, replaced and deleted.
    for (size_t i = 0; i < LENGTHS; i++) {
        open_store();
        for (size_t j = 0; j < LENGTHS; j++) {
            change("key", lengths[i], false);
            change("key", lengths[j], false);
            check_value("key", lengths[j]);
        }
        change("key", lengths[i], false);
        store_fixture_close(&fixture);
        assert_int_equal(count_chunks(), store_chunks_count(lengths[i]));
        open_store();
        check_value("key", lengths[i]);
        change("key", 0, true);
        store_fixture_close(&fixture);
        assert_int_equal(count_chunks(), 0);
    }
}

// One key equals another key followed by a chunk number. Their chunks must not collide.
TEST_WITH(test_store_chunks__keys_do_not_share_chunks, draw_bytes, remove_scratch)
{
    static const uint8_t names[][4] = {{'a'}, {'a', 0, 0}, {'a', 0, 1}, {'a', 0, 0, 0}};
    static const size_t name_lengths[] = {1, 3, 3, 4};
    struct store port;
    open_store();
    port = fixture.port;
    for (size_t i = 0; i < 4; i++)
        port.ops->put(port.self, STORE_RECORDS, slice_of(names[i], name_lengths[i]),
                      slice_of(bytes + i, 20000));
    assert_int_equal(store_fixture_wait(&fixture, store_fixture_commit(&fixture)), ERR_OK);
    for (size_t i = 0; i < 4; i++) {
        struct slice found;
        assert_int_equal(port.ops->get(port.self, STORE_RECORDS,
                                       slice_of(names[i], name_lengths[i]), &found, STORE_PLAIN),
                         ERR_OK);
        assert_true(slice_equal(found, slice_of(bytes + i, 20000)));
    }
    store_fixture_close(&fixture);
}

static bool stop(void *context, struct slice key, struct slice value)
{
    (void)context;
    (void)key;
    (void)value;
    return false;
}

static void check_damaged(void)
{
    struct slice found;
    struct slice nothing = slice_of(NULL, 0);
    open_store();
    assert_int_equal(read_value("long", &found), ERR_CORRUPT);
    assert_int_equal(found.length, 0);
    assert_int_equal(fixture.port.ops->scan(fixture.port.self, STORE_RECORDS, nothing, nothing,
                                            stop, NULL, STORE_PLAIN),
                     ERR_CORRUPT);
    store_fixture_close(&fixture);
}

TEST_WITH(test_store_chunks__damaged_and_missing_ones_are_told, draw_bytes, remove_scratch)
{
    enum { LENGTH = 5 * STORE_CHUNK_BYTES + 9, PIECES = 6 };
    for (uint32_t number = 0; number < PIECES; number++) {
        struct closed closed;
        MDB_val chunk;
        struct store_chunk_key key =
            store_chunk_key_of(STORE_RECORDS, slice_of_text("long"), number);
        MDB_val name = {.mv_size = key.length, .mv_data = key.bytes};
        for (int missing = 0; missing <= 1; missing++) {
            open_store();
            change("long", LENGTH, false);
            store_fixture_close(&fixture);
            MDB_dbi chunks = open_closed(&closed, "pieces");
            CHECK(mdb_get(closed.txn, chunks, &name, &chunk) == MDB_SUCCESS);
            uint8_t copy[STORE_CHUNK_BYTES];
            memcpy(copy, chunk.mv_data, chunk.mv_size);
            copy[chunk.mv_size / 2] ^= 1;
            chunk.mv_data = copy;
            CHECK((missing ? mdb_del(closed.txn, chunks, &name, NULL)
                           : mdb_put(closed.txn, chunks, &name, &chunk, 0)) == MDB_SUCCESS);
            end_closed(&closed);
            check_damaged();
        }
    }
    open_store();
    change("long", 0, true); // a corrupt value can be deleted
    store_fixture_close(&fixture);
    assert_int_equal(count_chunks(), 0);
}

// Stores a long value as format 2 did, and marks the store as format 2.
static void make_format_2(const char *key, size_t length)
{
    static const char format[] = "brusio store format 2\n";
    char path[SCRATCH_PATH_BYTES_MAX];
    struct closed closed;
    MDB_val name = {.mv_size = strlen(key), .mv_data = (void *)(uintptr_t)key};
    MDB_val sealed = {.mv_size = length + STORE_SUM_BYTES};
    MDB_dbi records = open_closed(&closed, "records");
    CHECK(mdb_put(closed.txn, records, &name, &sealed, MDB_RESERVE) == MDB_SUCCESS);
    store_sum_seal(STORE_RECORDS, slice_of_text(key), slice_of(bytes, length), sealed.mv_data);
    end_closed(&closed);
    MDB_dbi chunks = open_closed(&closed, "pieces");
    CHECK(mdb_drop(closed.txn, chunks, 1) == MDB_SUCCESS);
    end_closed(&closed);
    scratch_directory_path(&scratch, STORE_FORMAT_FILE, path);
    int fd = open(path, O_WRONLY | O_TRUNC);
    CHECK(fd >= 0 && write(fd, format, strlen(format)) == (ssize_t)strlen(format));
    close(fd);
}

TEST_WITH(test_store_chunks__values_of_format_2_stay_whole_until_they_are_put_anew, draw_bytes,
          remove_scratch)
{
    struct store_directory directory;
    unsigned format = 0;
    open_store();
    change("short", 10, false);
    store_fixture_close(&fixture);
    make_format_2("long", 300000);
    for (int opening = 0; opening < 2; opening++) {
        open_store();
        check_value("short", 10);
        check_value("long", 300000);
        store_fixture_close(&fixture);
        assert_int_equal(count_chunks(), 0);
    }
    assert_int_equal(store_directory_open(scratch.path, &directory, NULL), ERR_OK);
    assert_int_equal(store_directory_check_format(&directory, &format, NULL), ERR_OK);
    assert_int_equal(format, STORE_FORMAT);
    store_directory_close(&directory);
    open_store();
    change("long", 200000, false);
    check_value("long", 200000);
    store_fixture_close(&fixture);
    assert_int_equal(count_chunks(), store_chunks_count(200000));
}
