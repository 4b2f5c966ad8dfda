// Reads of a store whose file is not in the page cache.
#include "base/check.h"
#include "scratch_store.h"
#include "testing.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

enum { STORE_BYTES = 1 << 20, LARGE_BYTES = 20000 };

static unsigned key_count;
static unsigned visited;

static struct slice key_of(unsigned number, char text[16])
{
    snprintf(text, 16, "key-%06u", number);
    return slice_of_text(text);
}

static void wait_and_poll(void)
{
    CHECK(sem_wait(&fixture.notified) == 0);
    store_fixture_poll(&fixture);
}

static bool visit(void *context, struct slice key, struct slice value)
{
    char text[16];
    (void)context;
    assert_true(slice_equal(key, key_of(visited++, text)) && value.length > 0);
    return true;
}

// Continues after the keys that were visited.
static enum err scan_from_memory(void)
{
    char text[16];
    return fixture.port.ops->scan(fixture.port.self, STORE_RECORDS, key_of(visited, text),
                                  slice_of(NULL, 0), visit, NULL,
                                  &(struct store_mode){.avoids_disk = true});
}

static void evict_file(void)
{
    char path[PATH_MAX + 16];
    snprintf(path, sizeof path, "%s/data.mdb", scratch.path);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    assert_true(fd >= 0 && fdatasync(fd) == 0 && posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED) == 0);
    close(fd);
}

// Returns false if the file system keeps its files in memory.
static bool open_uncached(size_t value_bytes)
{
    static const uint8_t value[LARGE_BYTES];
    char text[16];
    key_count = (unsigned)(STORE_BYTES / value_bytes);
    visited = 0;
    assert_int_equal(store_fixture_open(&fixture, KIND_LOGGED, scratch.path, 0, &detail), ERR_OK);
    for (unsigned i = 0; i < key_count; i++)
        fixture.port.ops->put(fixture.port.self, STORE_RECORDS, key_of(i, text),
                              slice_of(value, value_bytes));
    assert_int_equal(store_fixture_wait(&fixture, store_fixture_commit(&fixture)), ERR_OK);
    store_fixture_close(&fixture);
    evict_file();
    assert_int_equal(store_fixture_open(&fixture, KIND_LOGGED, scratch.path, 0, &detail), ERR_OK);
    return scan_from_memory() == ERR_BUSY;
}

static void fetch_and_wait(const struct store_span *span)
{
    size_t count = fixture.fetched_count;
    fixture.port.ops->fetch(fixture.port.self, span, 1);
    while (fixture.fetched_count == count)
        wait_and_poll();
}

static void scan_with_fetches(size_t value_bytes, bool is_optional)
{
    char text[16];
    if (open_uncached(value_bytes))
        fetch_and_wait(&(struct store_span){.table = STORE_RECORDS,
                                            .first = key_of(visited, text),
                                            .count = key_count,
                                            .is_optional = is_optional});
    assert_int_equal(scan_from_memory(), ERR_OK);
    assert_int_equal(visited, key_count);
    assert_false(store_logged_is_damaged(fixture.logged));
    store_fixture_close(&fixture);
}

TEST_WITH(test_uncached__a_fetch_reads_the_leaves_of_a_scan, make_scratch, remove_scratch)
{
    scan_with_fetches(200, true);
}

TEST_WITH(test_uncached__a_fetch_reads_the_overflow_pages_of_a_scan, make_scratch, remove_scratch)
{
    scan_with_fetches(3000, false);
}

TEST_WITH(test_uncached__a_fetch_reads_the_chunks_of_a_scan, make_scratch, remove_scratch)
{
    scan_with_fetches(LARGE_BYTES, true);
}

static enum err get_from_memory(unsigned number)
{
    char text[16];
    struct slice value;
    return fixture.port.ops->get(fixture.port.self, STORE_RECORDS, key_of(number, text), &value,
                                 &(struct store_mode){.avoids_disk = true});
}

TEST_WITH(test_uncached__a_get_is_refused_until_its_key_is_fetched, make_scratch, remove_scratch)
{
    char text[16];
    bool is_uncached = open_uncached(LARGE_BYTES);
    assert_int_equal(get_from_memory(key_count / 2), is_uncached ? ERR_BUSY : ERR_OK);
    for (unsigned i = 0; i < key_count; i++) {
        const struct store_span span = {
            .table = STORE_RECORDS, .first = key_of(i, text), .is_optional = true};
        fixture.port.ops->fetch(fixture.port.self, &span, 1);
    }
    while (fixture.fetched_count < key_count)
        wait_and_poll();
    for (unsigned i = 0; i < key_count; i++)
        assert_int_equal(get_from_memory(i), ERR_OK);
    store_fixture_close(&fixture);
}
