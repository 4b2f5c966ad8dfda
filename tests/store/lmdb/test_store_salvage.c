// Erases each page of a store in turn, and compares what is salvaged with what was written.

#include "base/check.h"
#include "scratch_store.h"
#include "store/lmdb/store_builder.h"
#include "store/lmdb/store_env.h"
#include "store/lmdb/store_salvage.h"
#include "store/wal/store_log.h"
#include "testing.h"

#include <fcntl.h>
#include <unistd.h>

// The long keys make a tree of three levels.
enum { PAIRS = 150, KEY_BYTES = 400, LARGE_BYTES = 9000 };

static struct slice key_of(unsigned number)
{
    static uint8_t key[KEY_BYTES];
    key[0] = (uint8_t)number;
    return slice_of(key, sizeof key);
}

static struct slice value_of(unsigned number, uint8_t version)
{
    static uint8_t value[LARGE_BYTES];
    memset(value, version, sizeof value);
    value[0] = (uint8_t)number;
    return slice_of(value, number % 20 == 0 ? LARGE_BYTES : number % 20 == 1 ? 3000 : 20);
}

static int write_version(uint8_t version)
{
    CHECK(store_fixture_open(&fixture, KIND_LOGGED_COMMIT, scratch.path, 0, NULL) == ERR_OK);
    for (unsigned i = 0; i < PAIRS; i++)
        fixture.port.ops->put(fixture.port.self, STORE_RECORDS, key_of(i), value_of(i, version));
    if (version == 1)
        fixture.port.ops->put(fixture.port.self, STORE_RECORDS, key_of(PAIRS), value_of(PAIRS, 1));
    else
        fixture.port.ops->remove(fixture.port.self, STORE_RECORDS, key_of(PAIRS));
    return (int)store_fixture_wait(&fixture, store_fixture_commit(&fixture));
}

static int write_second_version(void)
{
    return write_version(2);
}

static void count_intact(void *context, struct slice key, const struct slice *value)
{
    if (value == NULL)
        return;
    assert_true(slice_equal(*value, value_of(key.bytes[0], 2)));
    ++*(unsigned *)context;
}

// Returns the number of lost pairs, or -1 if the store admits that it may be outdated.
static int count_lost(void)
{
    struct store_salvage *salvage = store_salvage_open(scratch.path, NULL);
    struct slice none = slice_of(NULL, 0);
    struct slice value;
    unsigned intact = 0;
    int lost = -1;
    if (store_salvage_port(salvage).is_current) {
        bool is_complete = store_salvage_port(salvage).scan(salvage, STORE_RECORDS, none, none,
                                                            count_intact, &intact);
        assert_int_equal(is_complete, intact == PAIRS);
        lost = 0;
        for (unsigned i = 0; i < PAIRS; i++)
            lost += store_salvage_port(salvage).get(salvage, STORE_RECORDS, key_of(i), &value) ==
                    ERR_CORRUPT;
        assert_int_equal(lost, PAIRS - intact);
    }
    store_salvage_close(salvage);
    return lost;
}

TEST_WITH(test_store_salvage__a_lost_page_costs_only_its_own_pairs, make_scratch, remove_scratch)
{
    static const uint8_t zeros[STORE_PAGE_BYTES_MAX];
    const int size = getpagesize();
    char path[SCRATCH_PATH_BYTES_MAX];
    union {
        struct store_page_header header;
        uint8_t bytes[STORE_PAGE_BYTES_MAX];
    } page;
    int total = 0;
    for (uint8_t version = 1; version <= 2; version++) {
        assert_int_equal(write_version(version), ERR_OK);
        store_fixture_close(&fixture);
    }
    scratch_directory_path(&scratch, STORE_DATA_FILE, path);
    int fd = open(path, O_RDWR | O_CLOEXEC);
    CHECK(fd >= 0);
    for (off_t at = 0; pread(fd, &page, (size_t)size, at) == size; at += size) {
        CHECK(pwrite(fd, zeros, (size_t)size, at) == size);
        int lost = count_lost();
        assert_true(page.header.kind == STORE_PAGE_BRANCH ? lost == 0 : lost <= size / KEY_BYTES);
        total += lost;
        CHECK(pwrite(fd, &page, (size_t)size, at) == size);
    }
    close(fd);
    assert_true(total >= PAIRS);
}

TEST_WITH(test_store_salvage__replays_the_wal_or_admits_its_loss, make_scratch, remove_scratch)
{
    char path[SCRATCH_PATH_BYTES_MAX];
    assert_int_equal(write_version(1), ERR_OK);
    store_fixture_close(&fixture);
    assert_int_equal(in_child(write_second_version), ERR_OK);
    assert_int_equal(count_lost(), 0);
    scratch_directory_path(&scratch, STORE_LOG_FILE_0, path);
    CHECK(unlink(path) == 0);
    assert_int_equal(count_lost(), -1);
}

TEST_WITH(test_store_salvage__a_built_store_opens, make_scratch, remove_scratch)
{
    struct store_builder *builder = store_builder_new(scratch.path, 0);
    for (unsigned i = 0; i < PAIRS; i++)
        store_builder_port(builder).put(builder, STORE_RECORDS, key_of(i), value_of(i, 2));
    store_builder_port(builder).put_damaged(builder, STORE_RECORDS, key_of(2));
    store_builder_port(builder).append(builder, STORE_VERSIONS, slice_of_text("list"),
                                       slice_of_text("a"));
    store_builder_port(builder).append(builder, STORE_VERSIONS, slice_of_text("list"),
                                       slice_of_text("b"));
    assert_int_equal(store_builder_finish(builder), ERR_OK);
    assert_int_equal(count_lost(), 1);
    assert_int_equal(store_fixture_open(&fixture, KIND_LOGGED, scratch.path, 0, NULL), ERR_OK);
    assert_true(store_fixture_holds(&fixture, STORE_VERSIONS, "list", "ab"));
    store_fixture_close(&fixture);
}
