#include "base/check.h"
#include "scratch_store.h"
#include "store/engine/miss_predictor.h"
#include "testing.h"

#include <stdio.h>
#include <stdlib.h>

enum { KEYS = 200, LARGE_BYTES = 1 << 20, WANTED_BYTES = 5000 };

static struct slice key_of(unsigned number, char text[16])
{
    snprintf(text, 16, "key-%04u", number);
    return slice_of_text(text);
}

static struct store_span span_of(struct slice key, uint32_t count)
{
    return (struct store_span){.table = STORE_RECORDS, .first = key, .count = count};
}

static void wait_and_poll(void)
{
    CHECK(sem_wait(&fixture.notified) == 0);
    store_fixture_poll(&fixture);
}

static void open_with_values(unsigned count, struct slice value)
{
    char text[16];
    assert_int_equal(store_fixture_open(&fixture, KIND_LOGGED, scratch.path, 0, &detail), ERR_OK);
    for (unsigned i = 0; i < count; i++)
        fixture.port.ops->put(fixture.port.self, STORE_RECORDS, key_of(i, text), value);
    assert_int_equal(store_fixture_wait(&fixture, store_fixture_commit(&fixture)), ERR_OK);
    while (store_logged_backlog_bytes(fixture.logged) > 0) {
        store_logged_flush(fixture.logged);
        wait_and_poll();
    }
}

// Fetches keys and scans, half of which lie beyond the last key.
static void fetch_all(void)
{
    char text[16];
    for (unsigned i = 0; i < 2 * KEYS; i++) {
        const struct store_span span = span_of(key_of(i, text), i % 3 * 50);
        fixture.port.ops->fetch(fixture.port.self, &span, i + 1);
    }
}

TEST_WITH(test_fetches__each_is_reported_once, make_scratch, remove_scratch)
{
    open_with_values(KEYS, slice_of_text("value"));
    fetch_all();
    assert_int_equal(fixture.fetched_count, 0);
    while (fixture.fetched_count < 2 * KEYS)
        wait_and_poll();
    assert_int_equal(fixture.fetched_tag_sum, KEYS * (2 * KEYS + 1));
    fetch_all();
    store_fixture_close(&fixture);
    assert_int_equal(fixture.fetched_count, 2 * KEYS);
}

TEST_WITH(test_fetches__go_on_while_a_compaction_replaces_the_file, make_scratch, remove_scratch)
{
    open_with_values(KEYS, slice_of_text("value"));
    const struct compactor compactor = store_logged_compactor(fixture.logged);
    size_t started = 0;
    compactor.start(compactor.self);
    while (compactor.status(compactor.self).state == COMPACTION_RUNNING) {
        for (; started < fixture.fetched_count + 2 * KEYS; started += 2 * KEYS)
            fetch_all();
        wait_and_poll();
    }
    while (fixture.fetched_count < started)
        wait_and_poll();
    assert_int_equal(compactor.status(compactor.self).state, COMPACTION_DONE);
    assert_true(store_fixture_holds(&fixture, STORE_RECORDS, "key-0007", "value"));
    store_fixture_close(&fixture);
}

static size_t wanted_bytes(struct slice key)
{
    (void)key;
    return WANTED_BYTES;
}

// The reader's buffer still holds the other value where the limited read has not written.
TEST_WITH(test_fetches__a_limited_read_leaves_out_the_rest_of_a_value, make_scratch, remove_scratch)
{
    const struct store *port = &fixture.port;
    uint8_t *large = memory_new(LARGE_BYTES);
    struct slice found;
    memset(large, 'a', LARGE_BYTES);
    open_with_values(1, slice_of(large, LARGE_BYTES));
    memset(large, 'b', LARGE_BYTES);
    port->ops->put(port->self, STORE_RECORDS, slice_of_text("other"), slice_of(large, LARGE_BYTES));
    assert_int_equal(store_fixture_wait(&fixture, store_fixture_commit(&fixture)), ERR_OK);
    while (store_logged_backlog_bytes(fixture.logged) > 0) {
        store_logged_flush(fixture.logged);
        wait_and_poll();
    }
    assert_int_equal(
        port->ops->get(port->self, STORE_RECORDS, slice_of_text("key-0000"), &found, STORE_PLAIN),
        ERR_OK);
    const struct store_mode limited = {.limit = wanted_bytes};
    assert_int_equal(
        port->ops->get(port->self, STORE_RECORDS, slice_of_text("other"), &found, &limited),
        ERR_OK);
    assert_int_equal(found.length, LARGE_BYTES);
    assert_memory_equal(found.bytes, large, WANTED_BYTES);
    assert_int_equal(found.bytes[2 * WANTED_BYTES], 'a');
    assert_int_equal(
        port->ops->get(port->self, STORE_RECORDS, slice_of_text("other"), &found, STORE_PLAIN),
        ERR_OK);
    assert_memory_equal(found.bytes, large, LARGE_BYTES);
    free(large);
    store_fixture_close(&fixture);
}

TEST(test_fetches__misses_are_expected_only_while_there_are_some)
{
    struct miss_predictor predictor = {0};
    for (unsigned checks = 0; checks < 1000; checks++) {
        miss_predictor_on_check(&predictor, checks % 8 != 0);
        assert_true(miss_predictor_expects_misses(&predictor));
    }
    assert_true(miss_predictor_is_cold(&predictor));
    for (unsigned checks = 0; miss_predictor_expects_misses(&predictor); checks++) {
        assert_true(checks < 100000);
        miss_predictor_on_check(&predictor, true);
    }
    assert_false(miss_predictor_is_cold(&predictor));
}
