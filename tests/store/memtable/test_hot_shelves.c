// Shelves under random writes: what the base is given each time.
#include "store/memtable/hot_shelves.h"
#include "base/check.h"
#include "base/random.h"
#include "testing.h"

enum { USUAL_BYTES = 16000, USUAL_SHELVES = 16, TURNS = 100 };

static struct hot_shelves shelves;
static struct hot_table taken;

static int prepare(void **state)
{
    (void)state;
    hot_shelves_init(&shelves, 1, 0);
    hot_table_init(&taken, 1);
    return 0;
}

static int clean_up(void **state)
{
    (void)state;
    hot_shelves_release(&shelves);
    hot_table_clear(&taken);
    return 0;
}

static void put(uint64_t number)
{
    uint8_t key[] = {(uint8_t)(number >> 8), (uint8_t)number};
    struct store_op op = {.table = STORE_RECORDS,
                          .key = slice_of(key, sizeof key),
                          .value = slice_of(key, sizeof key)};
    struct hot_shelf *shelf = hot_shelves_find(&shelves, op.table, op.key);
    hot_shelves_apply(&shelves, shelf, &op, hot_table_hash(&shelf->table, op.key));
}

// A range of keys that the shelves have nothing of any more, and twice as much of it as the average
// shelf has.
TEST_WITH(test_hot_shelves__give_what_gathered_longest, prepare, clean_up)
{
    struct rng rng;
    rng_init(&rng, 1);
    size_t bytes = 0;
    uint64_t last = 0;
    for (int turn = 0; turn < TURNS; turn++) {
        while (shelves.bytes < (size_t)USUAL_BYTES * USUAL_SHELVES) {
            put(rng_below(&rng, 1 << 16));
            last++;
        }
        uint64_t stored = hot_shelves_stored(&shelves);
        hot_shelves_take(&shelves, last, USUAL_BYTES, &taken);
        assert_true(hot_shelves_stored(&shelves) >= stored);
        struct hot_cursor cursor = hot_table_seek(&taken, STORE_RECORDS, slice_of(NULL, 0));
        struct slice first = hot_entry_key(hot_cursor_entry(&cursor));
        for (; hot_cursor_entry(&cursor) != NULL; hot_cursor_next(&cursor)) {
            struct slice key = hot_entry_key(hot_cursor_entry(&cursor));
            const struct hot_shelf *shelf = hot_shelves_find(&shelves, STORE_RECORDS, key);
            struct hot_cursor left = hot_table_seek(&shelf->table, STORE_RECORDS, first);
            assert_true(hot_cursor_entry(&left) == NULL ||
                        slice_compare(hot_entry_key(hot_cursor_entry(&left)), key) > 0);
        }
        bytes += turn >= TURNS / 2 ? taken.bytes : 0;
        hot_table_clear(&taken);
    }
    assert_true(bytes / (TURNS / 2) > (size_t)USUAL_BYTES * 3 / 2);
}

// Small ones are given together, after some turns.
TEST_WITH(test_hot_shelves__go_when_nothing_comes, prepare, clean_up)
{
    for (uint64_t i = 0; i < 1 << 12; i++)
        put(i * 16);
    hot_shelves_take(&shelves, 1, USUAL_BYTES, &taken);
    hot_table_clear(&taken);
    assert_true(shelves.count > USUAL_SHELVES);
    for (unsigned turns = 0; shelves.count > 1; turns++) {
        assert_true(turns < HOT_SHELVES_MAX);
        put(0);
        put(UINT16_MAX);
        hot_shelves_take(&shelves, 2, USUAL_BYTES, &taken);
        hot_table_clear(&taken);
    }
    put(0);
    put(UINT16_MAX);
    hot_shelves_take(&shelves, 3, USUAL_BYTES, &taken);
    assert_int_equal(shelves.count, 1);
    assert_int_equal(shelves.bytes, 0);
    assert_int_equal(hot_shelves_stored(&shelves), 3);
}

// The next writes are as spread as those before: what then gathers longest is again a small range.
TEST_WITH(test_hot_shelves__stay_when_all_are_taken, prepare, clean_up)
{
    for (uint64_t i = 0; i < 1 << 12; i++)
        put(i * 16);
    hot_shelves_take(&shelves, 1, USUAL_BYTES, &taken);
    hot_table_clear(&taken);
    unsigned count = shelves.count;
    assert_true(count > USUAL_SHELVES);
    for (uint64_t last = 2; last < 4; last++) {
        for (uint64_t i = 0; i < 1 << 8; i++)
            put(i * 256);
        while (shelves.bytes > 0) {
            hot_shelves_take(&shelves, last, 0, &taken);
            assert_true(taken.bytes > 0);
            hot_table_clear(&taken);
        }
        assert_int_equal(hot_shelves_stored(&shelves), last);
        assert_int_equal(shelves.count, count);
    }
}

static uint64_t stored_of(uint64_t number)
{
    uint8_t key[] = {(uint8_t)(number >> 8), (uint8_t)number};
    return hot_shelves_find(&shelves, STORE_RECORDS, slice_of(key, sizeof key))->stored;
}

// While a log is read back shelves may be merged that the base has up to different records: none of
// the keys may pass for stored that is not.
TEST_WITH(test_hot_shelves__claim_no_more_than_was_noted, prepare, clean_up)
{
    enum { KEYS = 1 << 12, NOTED = 1000, STEPS = 60 };
    static uint64_t noted[KEYS];
    struct rng rng;
    struct buf bytes;
    rng_init(&rng, 2);
    buf_init(&bytes, 1 << 16);
    for (uint64_t i = 0; i < KEYS; i++)
        put(i * 16);
    hot_shelves_take(&shelves, 1, USUAL_BYTES, &taken);
    hot_table_clear(&taken);
    assert_true(shelves.count > USUAL_SHELVES);
    for (unsigned i = 0; i < shelves.count; i++)
        shelves.shelves[i].stored = 1 + rng_below(&rng, NOTED);
    hot_shelves_append(&shelves, &bytes);
    hot_shelves_resume(&shelves, buf_slice(&bytes), 1);
    assert_true(shelves.count > USUAL_SHELVES);
    for (uint64_t i = 0; i < KEYS; i++)
        noted[i] = stored_of(i * 16);
    for (uint64_t last = 1; last < NOTED; last += NOTED / STEPS) {
        put(rng_below(&rng, KEYS) * 16);
        hot_shelves_take(&shelves, last, USUAL_BYTES, &taken);
        hot_table_clear(&taken);
        for (uint64_t i = 0; i < KEYS; i++)
            assert_true(stored_of(i * 16) <= (noted[i] > last ? noted[i] : last));
    }
    buf_release(&bytes);
}
