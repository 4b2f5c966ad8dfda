#include "base/random.h"
#include "scratch_store.h"
#include "store/lmdb/store_copy.h"
#include "testing.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    KEYS = 3000,
    LONG_BYTES = 20000, // stored in chunks
    SHORT_BYTES = 200,
    LIMIT_BYTES = 64 << 20, // makes the memtables small, so that they are flushed during the copy
    RESERVE_BYTES_MAX = STORE_RESERVE_DISK_BYTES / 4 * 3 + (1 << 20),
    BATCH_KEYS = 20,
    POLL_US = 1000
};

// The batch that last wrote each key, or 0 if the key is absent.
static uint64_t written_by[KEYS];
static uint64_t batches;
static uint8_t value[LONG_BYTES];

static enum store_table table_of(unsigned number)
{
    return number % 5 == 0 ? STORE_OPERATIONS : STORE_RECORDS;
}

static struct slice value_of(unsigned number, uint64_t batch)
{
    size_t length = (number + batch) % 4 == 0 ? LONG_BYTES : SHORT_BYTES;
    memset(value, (int)(batch % 251), length);
    memcpy(value, &batch, sizeof batch);
    return slice_of(value, length);
}

static void change(unsigned number, bool removes, bool writes)
{
    struct slice key = slice_of(&number, sizeof number);
    written_by[number] = removes ? 0 : batches;
    if (writes && removes)
        fixture.port.ops->remove(fixture.port.self, table_of(number), key);
    else if (writes)
        fixture.port.ops->put(fixture.port.self, table_of(number), key, value_of(number, batches));
}

static enum err commit(void)
{
    fixture.port.ops->put(fixture.port.self, STORE_META, slice_of_text("batch"),
                          slice_of(&batches, sizeof batches));
    return store_fixture_wait(&fixture, store_fixture_commit(&fixture));
}

// The changes depend only on the number of the batch. Without `writes`, only the model is updated.
static enum err random_batch(bool writes)
{
    struct rng rng;
    rng_init(&rng, ++batches);
    for (unsigned i = 0; i < BATCH_KEYS; i++) {
        unsigned number = (unsigned)rng_below(&rng, KEYS);
        change(number, rng_one_in(&rng, 3), writes);
    }
    return writes ? commit() : ERR_OK;
}

static enum err open_store(void)
{
    return store_fixture_open(&fixture, KIND_LOGGED, scratch.path, LIMIT_BYTES, &detail);
}

static void open_and_fill(void)
{
    assert_int_equal(open_store(), ERR_OK);
    batches = 1;
    for (unsigned number = 0; number < KEYS; number++) {
        change(number, false, true);
        if (number % 100 == 99)
            assert_int_equal(commit(), ERR_OK);
    }
}

static void assert_contents(void)
{
    for (unsigned number = 0; number < KEYS; number++) {
        struct slice found;
        enum err error =
            fixture.port.ops->get(fixture.port.self, table_of(number),
                                  slice_of(&number, sizeof number), &found, STORE_PLAIN);
        assert_int_equal(error, written_by[number] != 0 ? ERR_OK : ERR_NOT_FOUND);
        assert_true(error != ERR_OK || slice_equal(found, value_of(number, written_by[number])));
    }
}

// Runs one compaction. With `writes`, random batches are written and flushed meanwhile.
static struct compaction_status compact(bool writes)
{
    struct compactor compactor = store_logged_compactor(fixture.logged);
    compactor.start(compactor.self);
    while (compactor.status(compactor.self).state == COMPACTION_RUNNING) {
        if (writes && random_batch(true) == ERR_OK)
            store_logged_flush(fixture.logged);
        usleep(POLL_US);
        store_fixture_poll(&fixture);
    }
    return compactor.status(compactor.self);
}

static const char *copy_path(void)
{
    static char path[sizeof scratch.path + sizeof STORE_COPY_DIRECTORY + 1];
    snprintf(path, sizeof path, "%s/" STORE_COPY_DIRECTORY, scratch.path);
    return path;
}

TEST_WITH(test_compaction__returns_the_space_of_an_emptied_store, make_scratch, remove_scratch)
{
    open_and_fill();
    for (unsigned number = 1; number < KEYS; number++)
        change(number, true, true);
    assert_int_equal(commit(), ERR_OK);
    struct compaction_status status = compact(false);
    assert_int_equal(status.state, COMPACTION_DONE);
    // Only the preallocated reserve remains.
    assert_in_range(status.disk_bytes, 1, RESERVE_BYTES_MAX);
    assert_contents();
    assert_int_not_equal(access(copy_path(), F_OK), 0);
    store_fixture_close(&fixture);
}

TEST_WITH(test_compaction__returns_the_space_of_partly_filled_pages, make_scratch, remove_scratch)
{
    enum { RECORDS = 24000, RECORD_BYTES = 400 };
    assert_int_equal(open_store(), ERR_OK);
    for (unsigned round = 0; round < 2; round++) {
        for (unsigned number = 0; number < RECORDS; number++) {
            struct slice key = slice_of(&number, sizeof number);
            if (round == 0)
                fixture.port.ops->put(fixture.port.self, STORE_RECORDS, key,
                                      slice_of(value, RECORD_BYTES));
            else if (number / 256 % 2 == 0)
                fixture.port.ops->remove(fixture.port.self, STORE_RECORDS, key);
            if (number % 1000 == 999)
                assert_int_equal(commit(), ERR_OK);
        }
        struct compaction_status status = compact(false);
        assert_int_equal(status.state, COMPACTION_DONE);
        assert_in_range(status.disk_bytes, 1, status.used_bytes + RESERVE_BYTES_MAX);
    }
    store_fixture_close(&fixture);
}

TEST_WITH(test_compaction__keeps_writes_that_happen_meanwhile, make_scratch, remove_scratch)
{
    open_and_fill();
    for (unsigned round = 0; round < 3; round++) {
        assert_int_equal(compact(true).state, COMPACTION_DONE);
        assert_contents();
    }
    store_fixture_close(&fixture);
    assert_int_equal(open_store(), ERR_OK);
    assert_contents();
    store_fixture_close(&fixture);
}

TEST_WITH(test_compaction__leaves_the_store_usable_if_it_fails, make_scratch, remove_scratch)
{
    open_and_fill();
    FILE *obstacle = fopen(copy_path(), "we");
    assert_non_null(obstacle);
    fclose(obstacle);
    assert_int_equal(compact(true).state, COMPACTION_FAILED);
    assert_int_equal(unlink(copy_path()), 0);
    assert_int_equal(compact(true).state, COMPACTION_DONE);
    assert_contents();
    store_fixture_close(&fixture);
}

// Compacts and writes until the process is killed. Writes a byte to `ready` when it has begun.
static void compact_forever(int ready)
{
    if (open_store() != ERR_OK || write(ready, "", 1) != 1)
        _exit(EXIT_FAILURE);
    while (compact(true).state == COMPACTION_DONE)
        continue;
    _exit(EXIT_FAILURE);
}

static void crash_after(uint64_t us)
{
    int ready[2];
    int status;
    char byte;
    assert_int_equal(pipe(ready), 0);
    pid_t child = fork();
    if (child == 0)
        compact_forever(ready[1]);
    close(ready[1]);
    assert_int_equal(read(ready[0], &byte, 1), 1);
    close(ready[0]);
    usleep((useconds_t)us);
    kill(child, SIGKILL);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFSIGNALED(status));
}

TEST_WITH(test_compaction__survives_a_crash_at_any_time, make_scratch, remove_scratch)
{
    struct rng rng;
    rng_init(&rng, 1);
    open_and_fill();
    for (unsigned round = 0; round < 8; round++) {
        struct slice found;
        uint64_t last;
        store_fixture_close(&fixture);
        crash_after(rng_below(&rng, 400 * 1000));
        assert_int_equal(open_store(), ERR_OK);
        assert_int_not_equal(access(copy_path(), F_OK), 0);
        assert_int_equal(fixture.port.ops->get(fixture.port.self, STORE_META,
                                               slice_of_text("batch"), &found, STORE_PLAIN),
                         ERR_OK);
        memcpy(&last, found.bytes, sizeof last);
        while (batches < last)
            assert_int_equal(random_batch(false), ERR_OK);
        assert_contents();
    }
    store_fixture_close(&fixture);
}
