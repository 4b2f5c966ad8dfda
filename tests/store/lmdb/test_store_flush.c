// Tests the store's contents after a flush, during a flush, and after a crash in the middle of one.

#include "store/memtable/hot_table.h"
#include "store/lmdb/store_flush.h"
#include "base/check.h"
#include "base/random.h"
#include "scratch_directory.h"
#include "store_fixture.h"
#include "testing.h"

#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

enum { KEYS = 8000, ROUNDS = 4, LIST_PAGES_MAX = 500, VALUE_BYTES_MAX = 60000 };

static struct scratch_directory scratch;
static struct store_fixture fixture;
static struct hot_table table;

// The expected contents: the number that each value is generated from, or 0 if the key is absent.
static uint32_t expected[STORE_TABLE_COUNT][KEYS];

static int prepare(void **state)
{
    (void)state;
    scratch_directory_init(&scratch);
    hot_table_init(&table, 1);
    memset(expected, 0, sizeof expected);
    return 0;
}

static int clean_up(void **state)
{
    (void)state;
    hot_table_clear(&table);
    scratch_directory_release(&scratch);
    return 0;
}

static struct slice key_of(uint32_t key, uint8_t bytes[8])
{
    uint32_t spread = key * 2654435761u; // scatter consecutive keys over the tree
    memcpy(bytes, &spread, sizeof spread);
    memcpy(bytes + sizeof spread, &key, sizeof key);
    return slice_of(bytes, 8);
}

static struct slice value_of(uint32_t number, uint8_t bytes[VALUE_BYTES_MAX])
{
    size_t length = number % 10 == 0 ? number % 3000 : number % 100;
    if (number % 97 == 0)
        length = number % VALUE_BYTES_MAX;
    memset(bytes, (int)(number % 251), length);
    return slice_of(bytes, length);
}

// Generates a memtable of random changes, and updates the expected contents.
static void draw(struct rng *rng, unsigned changes)
{
    struct store_batch batch;
    uint8_t key[8];
    uint8_t value[VALUE_BYTES_MAX];
    store_batch_init(&batch);
    hot_table_clear(&table);
    hot_table_init(&table, 1);
    for (unsigned i = 0; i < changes; i++) {
        enum store_table into = (enum store_table)rng_below(rng, STORE_TABLE_COUNT);
        uint32_t number = (uint32_t)rng_below(rng, KEYS);
        uint32_t content = rng_one_in(rng, 3) ? 0 : 1 + (uint32_t)rng_below(rng, 1000000);
        expected[into][number] = content;
        if (content == 0)
            store_batch_remove(&batch, into, key_of(number, key));
        else
            store_batch_put(&batch, into, key_of(number, key), value_of(content, value));
    }
    hot_table_add(&table, &batch);
    hot_table_order(&table);
    store_batch_release(&batch);
}

static uint64_t fill(const char *note)
{
    return store_lmdb_fill(fixture.lmdb, &table, slice_of_text("note"), slice_of_text(note));
}

static void open_store(void)
{
    assert_int_equal(store_fixture_open(&fixture, KIND_LMDB_COMMIT, scratch.path, 0, NULL), ERR_OK);
}

static void check_content(void)
{
    uint8_t key[8];
    uint8_t value[VALUE_BYTES_MAX];
    for (int at = 0; at < STORE_TABLE_COUNT; at++) {
        for (uint32_t number = 0; number < KEYS; number++) {
            struct slice found;
            uint32_t content = expected[at][number];
            enum err error = fixture.port.ops->get(fixture.port.self, (enum store_table)at,
                                                   key_of(number, key), &found, STORE_PLAIN);
            assert_int_equal(error, content > 0 ? ERR_OK : ERR_NOT_FOUND);
            assert_true(content == 0 || slice_equal(found, value_of(content, value)));
        }
    }
}

TEST_WITH(test_store_flush__ends_with_what_the_table_says, prepare, clean_up)
{
    struct rng rng;
    rng_init(&rng, 1);
    open_store();
    for (int round = 0; round < ROUNDS; round++) {
        char note[32];
        draw(&rng, KEYS * 3);
        snprintf(note, sizeof note, "round %d", round);
        assert_int_equal(store_fixture_wait(&fixture, fill(note)), ERR_OK);
        assert_true(store_fixture_holds(&fixture, STORE_META, "note", note));
        check_content();
        store_fixture_put(&fixture, STORE_META, "between", note); // ordinary batches still work
        assert_int_equal(store_fixture_wait(&fixture, store_fixture_commit(&fixture)), ERR_OK);
    }
    draw(&rng, 0);
    assert_int_equal(store_fixture_wait(&fixture, fill("nothing else")), ERR_OK);
    assert_true(store_fixture_holds(&fixture, STORE_META, "note", "nothing else"));
    assert_true(store_fixture_holds(&fixture, STORE_META, "between", "round 3"));
    store_fixture_close(&fixture);
    open_store();
    check_content();
    store_fixture_close(&fixture);
}

// Returns the largest number of pages that one transaction freed, according to LMDB's free list.
static size_t longest_free_list(void)
{
    MDB_env *env = NULL;
    MDB_txn *txn = NULL;
    MDB_cursor *cursor = NULL;
    MDB_val key;
    MDB_val list;
    size_t longest = 0;
    CHECK(mdb_env_create(&env) == MDB_SUCCESS);
    CHECK(mdb_env_open(env, scratch.path, MDB_RDONLY, 0600) == MDB_SUCCESS);
    CHECK(mdb_txn_begin(env, NULL, MDB_RDONLY, &txn) == MDB_SUCCESS);
    CHECK(mdb_cursor_open(txn, 0, &cursor) == MDB_SUCCESS);
    while (mdb_cursor_get(cursor, &key, &list, MDB_NEXT) == MDB_SUCCESS) {
        size_t pages;
        memcpy(&pages, list.mv_data, sizeof pages);
        longest = pages > longest ? pages : longest;
    }
    mdb_cursor_close(cursor);
    mdb_txn_abort(txn);
    mdb_env_close(env);
    return longest;
}

TEST_WITH(test_store_flush__frees_few_pages_at_a_time, prepare, clean_up)
{
    struct rng rng;
    rng_init(&rng, 2);
    open_store();
    for (int round = 0; round < ROUNDS; round++) {
        draw(&rng, KEYS * 3);
        assert_int_equal(store_fixture_wait(&fixture, fill("")), ERR_OK);
        store_fixture_close(&fixture);
        size_t longest = longest_free_list();
        assert_true(longest > 0 && longest < LIST_PAGES_MAX);
        open_store();
    }
    store_fixture_close(&fixture);
}

static size_t count_transactions(void)
{
    MDB_env *env = NULL;
    MDB_envinfo info;
    CHECK(mdb_env_create(&env) == MDB_SUCCESS);
    CHECK(mdb_env_open(env, scratch.path, MDB_RDONLY, 0600) == MDB_SUCCESS);
    CHECK(mdb_env_info(env, &info) == MDB_SUCCESS);
    mdb_env_close(env);
    return info.me_last_txnid;
}

TEST_WITH(test_store_flush__inserts_that_share_pages_share_a_transaction, prepare, clean_up)
{
    uint8_t bytes[8];
    for (uint32_t number = 0; number < KEYS; number++) {
        struct store_op op = {.table = STORE_RECORDS, .key = key_of(number, bytes)};
        hot_table_apply(&table, &op, hot_table_hash(&table, op.key));
    }
    open_store();
    assert_int_equal(store_fixture_wait(&fixture, fill("")), ERR_OK);
    store_fixture_close(&fixture);
    assert_in_range(count_transactions(), 1, KEYS / STORE_FLUSH_PAGES_MAX / 4);
}

// Returns the number of LMDB transactions so far.
static size_t flush_every(uint32_t step, bool removes)
{
    static const uint8_t value[200];
    uint8_t key[4];
    hot_table_clear(&table);
    hot_table_init(&table, 1);
    for (uint32_t number = 0; number < 4 * KEYS; number += step) {
        put_be(key, sizeof key, number);
        struct store_op op = {.table = STORE_RECORDS,
                              .removes = removes,
                              .key = slice_of(key, sizeof key),
                              .value = slice_of(value, removes ? 0 : sizeof value)};
        hot_table_apply(&table, &op, hot_table_hash(&table, op.key));
    }
    open_store();
    assert_int_equal(store_fixture_wait(&fixture, fill("")), ERR_OK);
    store_fixture_close(&fixture);
    assert_in_range(longest_free_list(), 1, STORE_FLUSH_PAGES_MAX * 3 / 2);
    return count_transactions();
}

// The later rounds leave the leaves so empty that LMDB merges them.
TEST_WITH(test_store_flush__deletes_that_share_pages_share_a_transaction, prepare, clean_up)
{
    static const uint32_t steps[] = {40, 2, 3, 5, 7, 1};
    size_t before = flush_every(1, false);
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        size_t after = flush_every(steps[i], true);
        assert_in_range(after - before, 1, 4 * KEYS / STORE_FLUSH_PAGES_MAX / 3);
        before = after;
    }
}

// Exits in the middle of a flush, after `states` transactions.
static int fill_and_die(unsigned states)
{
    if (store_fixture_open(&fixture, KIND_LMDB_COMMIT, scratch.path, 0, NULL) != ERR_OK)
        return 1;
    (void)fill("whole");
    for (unsigned i = 0; i < states && fixture.report_count == 0; i++) {
        CHECK(sem_wait(&fixture.notified) == 0);
        store_fixture_poll(&fixture);
    }
    return 0;
}

TEST_WITH(test_store_flush__is_begun_anew_after_a_death, prepare, clean_up)
{
    struct rng rng;
    unsigned unfinished = 0;
    rng_init(&rng, 3);
    for (unsigned states = 1; states < 30; states += 4) {
        draw(&rng, KEYS * 3);
        pid_t child = fork();
        CHECK(child >= 0);
        if (child == 0)
            _exit(fill_and_die(states));
        int status = 0;
        CHECK(waitpid(child, &status, 0) == child);
        assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 0);
        open_store();
        if (store_fixture_holds(&fixture, STORE_META, "note", "whole"))
            check_content();
        else
            unfinished++;
        assert_int_equal(store_fixture_wait(&fixture, fill("again")), ERR_OK);
        check_content();
        store_fixture_close(&fixture);
    }
    assert_true(unfinished > 0);
}
