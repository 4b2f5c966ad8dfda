// What a store says of its room, and that it keeps to it.

#include "store/lmdb/store_env.h"
#include "base/check.h"
#include "base/random.h"
#include "scratch_store.h"
#include "testing.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { KEYS_MAX = 100000, VALUE_BYTES_MAX = 60000 };

static uint8_t value_bytes[VALUE_BYTES_MAX];

// How the values of a run are drawn.
struct values {
    size_t bytes_max;
    size_t large_one_in; // 0: never
};

static enum store_room room(void)
{
    return fixture.port.ops->room(fixture.port.self);
}

static void put(uint32_t key, const struct values *values, struct rng *rng)
{
    bool large = rng_one_in(rng, values->large_one_in);
    size_t length = (size_t)rng_below(rng, large ? VALUE_BYTES_MAX : values->bytes_max);
    uint32_t spread = key * 2654435761u; // neighbours in time are none in the tree
    fixture.port.ops->put(fixture.port.self, STORE_RECORDS, slice_of(&spread, sizeof spread),
                          slice_of(value_bytes, length));
}

static void remove_key(uint32_t key)
{
    uint32_t spread = key * 2654435761u;
    fixture.port.ops->remove(fixture.port.self, STORE_RECORDS, slice_of(&spread, sizeof spread));
}

static enum err commit_and_wait(void)
{
    fixture.report_count = 0;
    return store_fixture_wait(&fixture, store_fixture_commit(&fixture));
}

// Room may be short only until what waits is written: polls until there is plenty, or nothing
// waits.
static bool has_plenty(void)
{
    for (;;) {
        if (room() == STORE_ROOM_PLENTY)
            return true;
        if (fixture.logged == NULL || store_logged_backlog_bytes(fixture.logged) == 0)
            return false;
        store_logged_flush(fixture.logged);
        CHECK(sem_wait(&fixture.notified) == 0);
        store_fixture_poll(&fixture);
    }
}

// As many writes as are admitted; gives the number of keys.
static uint32_t fill(const struct values *values, uint64_t writes_max, struct rng *rng)
{
    uint32_t keys = 0;
    while (has_plenty()) {
        for (uint64_t i = rng_below(rng, writes_max); i > 0 && room() == STORE_ROOM_PLENTY; i--)
            put(keys++, values, rng);
        assert_true(keys < KEYS_MAX);
        assert_int_equal(commit_and_wait(), ERR_OK);
    }
    assert_int_equal(room(), STORE_ROOM_LOW);
    return keys;
}

// Marks come and go while users are refused.
static void write_marks(struct rng *rng)
{
    for (int round = 0; round < 20; round++) {
        uint64_t key = rng_below(rng, 100);
        fixture.port.ops->put(fixture.port.self, STORE_MARKS, slice_of(&key, sizeof key),
                              slice_of(value_bytes, 20));
        assert_int_equal(commit_and_wait(), ERR_OK);
        fixture.port.ops->remove(fixture.port.self, STORE_MARKS, slice_of(&key, sizeof key));
        assert_int_equal(commit_and_wait(), ERR_OK);
        assert_int_not_equal(room(), STORE_ROOM_NONE);
    }
}

static void empty(uint32_t keys, uint64_t writes_max, struct rng *rng)
{
    for (uint32_t key = 0; key < keys;) {
        for (uint64_t i = 1 + rng_below(rng, writes_max); i > 0 && key < keys; i--)
            remove_key(key++);
        assert_int_equal(commit_and_wait(), ERR_OK);
    }
}

static void open_store(enum store_kind kind, uint64_t size)
{
    enum err error = store_fixture_open(&fixture, kind, scratch.path, size, &detail);
    if (error != ERR_OK)
        print_message("%s\n", detail.text);
    assert_int_equal(error, ERR_OK);
}

static void run(enum store_kind kind, uint64_t size, const struct values *values)
{
    struct rng rng;
    uint32_t first = 0;
    uint64_t writes_max = size >> 16; // a batch is small beside the store
    rng_init(&rng, size);
    open_store(kind, size);
    for (int round = 0; round < 2; round++) {
        uint32_t keys = fill(values, writes_max, &rng);
        first = round == 0 ? keys : first;
        assert_true(keys > 10);
        assert_true(keys * 2 > first); // the room came back
        write_marks(&rng);
        store_fixture_close(&fixture);
        open_store(kind, size);
        assert_int_not_equal(room(), STORE_ROOM_NONE);
        empty(keys, writes_max, &rng);
        assert_true(has_plenty());
    }
    store_fixture_close(&fixture);
}

static void run_all(enum store_kind kind)
{
    static const struct values small = {.bytes_max = 200};
    static const struct values middle = {.bytes_max = 3000};
    static const struct values mixed = {.bytes_max = 900, .large_one_in = 20};
    const struct values *const all[] = {&small, &middle, &mixed};
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        run(kind, all[i] == &mixed ? 3 << 20 : 1 << 20, all[i]);
        scratch_directory_release(&scratch);
        scratch_directory_init(&scratch);
    }
}

TEST_WITH(test_store_room__lmdb_refuses_in_time_and_recovers, make_scratch, remove_scratch)
{
    run_all(KIND_LMDB_COMMIT);
}

TEST_WITH(test_store_room__logged_refuses_in_time_and_recovers, make_scratch, remove_scratch)
{
    run_all(KIND_LOGGED);
}

// Small values that fill the store, of which every 32nd stays, leave free pages with few
// neighbours.
static void check_scattered(enum store_kind kind)
{
    enum { LIMIT_BYTES = 16 << 20, SMALL_BYTES = 3000, LARGE_BYTES = 1 << 20, KEPT_ONE_IN = 32 };
    static uint8_t large[LARGE_BYTES];
    char path[SCRATCH_PATH_BYTES_MAX];
    struct stat file;
    uint32_t keys = 0;
    uint64_t number = 1 << 20;
    struct store port;
    open_store(kind, LIMIT_BYTES);
    port = fixture.port;
    while (has_plenty()) {
        for (int i = 0; i < 50; i++, keys++)
            port.ops->put(port.self, STORE_RECORDS, slice_of(&keys, sizeof keys),
                          slice_of(value_bytes, SMALL_BYTES));
        assert_int_equal(commit_and_wait(), ERR_OK);
    }
    for (uint32_t key = 0; key < keys; key++) {
        if (key % KEPT_ONE_IN != 0)
            port.ops->remove(port.self, STORE_RECORDS, slice_of(&key, sizeof key));
        if (key % 50 == 0)
            assert_int_equal(commit_and_wait(), ERR_OK);
    }
    assert_int_equal(commit_and_wait(), ERR_OK);
    while (has_plenty()) {
        memset(large, (int)(number & 0xff), sizeof large);
        port.ops->put(port.self, STORE_RECORDS, slice_of(&number, sizeof number),
                      slice_of(large, sizeof large));
        assert_int_equal(commit_and_wait(), ERR_OK);
        number++;
    }
    assert_int_equal(room(), STORE_ROOM_LOW);
    assert_true(number - (1 << 20) >= scale_to_page_size(10));
    scratch_directory_path(&scratch, STORE_DATA_FILE, path);
    CHECK(stat(path, &file) == 0);
    assert_true(file.st_size <= LIMIT_BYTES); // and it did not grow for them
    while (--number >= 1 << 20) {
        struct slice found;
        memset(large, (int)(number & 0xff), sizeof large);
        assert_int_equal(port.ops->get(port.self, STORE_RECORDS, slice_of(&number, sizeof number),
                                       &found, STORE_PLAIN),
                         ERR_OK);
        assert_true(slice_equal(found, slice_of(large, sizeof large)));
    }
    store_fixture_close(&fixture);
}

TEST_WITH(test_store_room__scattered_free_pages_take_any_value, make_scratch, remove_scratch)
{
    check_scattered(KIND_LOGGED);
    scratch_directory_release(&scratch);
    scratch_directory_init(&scratch);
    check_scattered(KIND_LMDB_COMMIT);
}

// A limit that is lowered refuses users, and nobody else, until enough is deleted.
TEST_WITH(test_store_room__a_lower_limit_takes_deletes, make_scratch, remove_scratch)
{
    static const struct values middle = {.bytes_max = 3000};
    static const enum store_kind kinds[] = {KIND_LMDB_COMMIT, KIND_LOGGED};
    enum { BEFORE_BYTES = 200 << 20, KEYS = 60000, BATCH = 2000 };
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        struct rng rng;
        rng_init(&rng, 1);
        open_store(kinds[i], BEFORE_BYTES);
        for (uint32_t key = 0; key < KEYS; key++) {
            put(key, &middle, &rng);
            if (key % BATCH == 0)
                assert_int_equal(commit_and_wait(), ERR_OK);
        }
        assert_int_equal(commit_and_wait(), ERR_OK);
        store_fixture_close(&fixture);
        open_store(kinds[i], 2 << 20);
        assert_int_equal(room(), STORE_ROOM_LOW);
        empty(KEYS, BATCH, &rng);
        assert_true(has_plenty());
        store_fixture_close(&fixture);
        scratch_directory_release(&scratch);
        scratch_directory_init(&scratch);
    }
}

// Reads until it is killed.
static void read_for_ever(int ready)
{
    MDB_env *env = NULL;
    MDB_txn *txn = NULL;
    CHECK(mdb_env_create(&env) == MDB_SUCCESS);
    CHECK(mdb_env_open(env, scratch.path, MDB_RDONLY, 0600) == MDB_SUCCESS);
    CHECK(mdb_txn_begin(env, NULL, MDB_RDONLY, &txn) == MDB_SUCCESS);
    CHECK(write(ready, "", 1) == 1);
    for (;;)
        pause();
}

static off_t rewrite(int times)
{
    static const struct values small = {.bytes_max = 2000};
    char path[SCRATCH_PATH_BYTES_MAX];
    struct stat file;
    struct rng rng;
    rng_init(&rng, 1);
    for (int i = 0; i < times; i++) {
        for (uint32_t key = 0; key < 200; key++)
            put(key, &small, &rng);
        assert_int_equal(commit_and_wait(), ERR_OK);
    }
    scratch_directory_path(&scratch, STORE_DATA_FILE, path);
    CHECK(stat(path, &file) == 0);
    return file.st_size;
}

// What a tool of LMDB that was killed still seems to read does not stay for ever.
TEST_WITH(test_store_room__a_killed_reader_holds_no_pages, make_scratch, remove_scratch)
{
    int ready[2];
    char byte;
    open_store(KIND_LMDB_COMMIT, 64 << 20);
    off_t length = rewrite(3);
    CHECK(pipe(ready) == 0);
    pid_t child = fork();
    CHECK(child >= 0);
    if (child == 0)
        read_for_ever(ready[1]);
    CHECK(read(ready[0], &byte, 1) == 1);
    assert_true(rewrite(5) > length); // it holds them as long as it lives
    CHECK(kill(child, SIGKILL) == 0 && waitpid(child, NULL, 0) == child);
    for (int rounds = 0;; rounds++) {
        length = rewrite(1);
        if (rewrite(10) == length)
            break;
        assert_true(rounds < 100);
    }
    store_fixture_close(&fixture);
    close(ready[0]);
    close(ready[1]);
}

enum { SIZE_BYTES = 1 << 20 };

// Who does not ask for room, and writes on: every batch is taken or refused whole, and the same
// limit does to open the store again, with a log that had no time to get to LMDB.
static int overfill_and_die(void)
{
    struct values values = {.bytes_max = 3000, .large_one_in = 30};
    struct rng rng;
    rng_init(&rng, (uint64_t)getpid());
    if (store_fixture_open(&fixture, KIND_LOGGED, scratch.path, SIZE_BYTES, NULL) != ERR_OK)
        return 1;
    for (uint32_t key = 0; key < KEYS_MAX; key++) {
        put((uint32_t)rng_u64(&rng), &values, &rng);
        enum err error = commit_and_wait();
        if (error == ERR_FULL)
            return 0;
        if (error != ERR_OK)
            return 2;
    }
    return 3;
}

TEST_WITH(test_store_room__a_full_log_finds_its_place_in_the_same_limit, make_scratch,
          remove_scratch)
{
    for (int round = 0; round < 3; round++) {
        assert_int_equal(in_child(overfill_and_die), 0);
        open_store(KIND_LOGGED, SIZE_BYTES);
        assert_int_not_equal(room(), STORE_ROOM_PLENTY);
        remove_key(1);
        assert_int_equal(commit_and_wait(), ERR_OK);
        store_fixture_close(&fixture);
    }
}

TEST_WITH(test_store_room__memory_counts_its_bytes, make_scratch, remove_scratch)
{
    assert_int_equal(store_fixture_open(&fixture, KIND_MEMORY, NULL, 100000, NULL), ERR_OK);
    assert_int_equal(room(), STORE_ROOM_PLENTY);
    uint32_t keys = 0;
    static const enum store_room expected[] = {STORE_ROOM_PLENTY, STORE_ROOM_LOW, STORE_ROOM_NONE};
    for (size_t i = 0; i < sizeof expected / sizeof expected[0]; i++) {
        while (room() == expected[i] && keys < 1000) {
            keys++;
            fixture.port.ops->put(fixture.port.self, STORE_RECORDS, slice_of(&keys, sizeof keys),
                                  slice_of(value_bytes, 900));
            if (expected[i] == STORE_ROOM_NONE)
                break;
            assert_int_equal(commit_and_wait(), ERR_OK);
        }
    }
    assert_true(keys > 90 && keys < 110);
    store_fixture_close(&fixture);
}
