// Tests which keys the memtable shards hand out for each flush under random writes.
#include "store/memtable/hot_shards.h"
#include "base/check.h"
#include "base/random.h"
#include "testing.h"

enum { USUAL_BYTES = 16000, USUAL_SHARDS = 16, TURNS = 100 };

static struct hot_shards shards;
static struct hot_table taken;

static int prepare(void **state)
{
    (void)state;
    hot_shards_init(&shards, 1, 0);
    hot_table_init(&taken, 1);
    return 0;
}

static int clean_up(void **state)
{
    (void)state;
    hot_shards_release(&shards);
    hot_table_clear(&taken);
    return 0;
}

static void put(uint64_t number)
{
    uint8_t key[] = {(uint8_t)(number >> 8), (uint8_t)number};
    struct store_op op = {.table = STORE_RECORDS,
                          .key = slice_of(key, sizeof key),
                          .value = slice_of(key, sizeof key)};
    struct hot_shard *shard = hot_shards_find(&shards, op.table, op.key);
    hot_shards_apply(&shards, shard, &op, hot_table_hash(&shard->table, op.key));
}

// Each flush takes a key range that no shard retains, about twice the size of an average shard.
TEST_WITH(test_hot_shards__give_what_gathered_longest, prepare, clean_up)
{
    struct rng rng;
    rng_init(&rng, 1);
    size_t bytes = 0;
    uint64_t last = 0;
    for (int turn = 0; turn < TURNS; turn++) {
        while (shards.bytes < (size_t)USUAL_BYTES * USUAL_SHARDS) {
            put(rng_below(&rng, 1 << 16));
            last++;
        }
        uint64_t stored = hot_shards_stored(&shards);
        hot_shards_take(&shards, last, USUAL_BYTES, &taken);
        assert_true(hot_shards_stored(&shards) >= stored);
        struct hot_cursor cursor = hot_table_seek(&taken, STORE_RECORDS, slice_of(NULL, 0));
        struct slice first = hot_entry_key(hot_cursor_entry(&cursor));
        for (; hot_cursor_entry(&cursor) != NULL; hot_cursor_next(&cursor)) {
            struct slice key = hot_entry_key(hot_cursor_entry(&cursor));
            const struct hot_shard *shard = hot_shards_find(&shards, STORE_RECORDS, key);
            struct hot_cursor left = hot_table_seek(&shard->table, STORE_RECORDS, first);
            assert_true(hot_cursor_entry(&left) == NULL ||
                        slice_compare(hot_entry_key(hot_cursor_entry(&left)), key) > 0);
        }
        bytes += turn >= TURNS / 2 ? taken.bytes : 0;
        hot_table_clear(&taken);
    }
    assert_true(bytes / (TURNS / 2) > (size_t)USUAL_BYTES * 3 / 2);
}

// After a few rounds, small shards are merged and flushed together.
TEST_WITH(test_hot_shards__go_when_nothing_comes, prepare, clean_up)
{
    for (uint64_t i = 0; i < 1 << 12; i++)
        put(i * 16);
    hot_shards_take(&shards, 1, USUAL_BYTES, &taken);
    hot_table_clear(&taken);
    assert_true(shards.count > USUAL_SHARDS);
    for (unsigned turns = 0; shards.count > 1; turns++) {
        assert_true(turns < HOT_SHARDS_MAX);
        put(0);
        put(UINT16_MAX);
        hot_shards_take(&shards, 2, USUAL_BYTES, &taken);
        hot_table_clear(&taken);
    }
    put(0);
    put(UINT16_MAX);
    hot_shards_take(&shards, 3, USUAL_BYTES, &taken);
    assert_int_equal(shards.count, 1);
    assert_int_equal(shards.bytes, 0);
    assert_int_equal(hot_shards_stored(&shards), 3);
}

// The shard boundaries survive, so that later flushes again cover small ranges.
TEST_WITH(test_hot_shards__stay_when_all_are_taken, prepare, clean_up)
{
    for (uint64_t i = 0; i < 1 << 12; i++)
        put(i * 16);
    hot_shards_take(&shards, 1, USUAL_BYTES, &taken);
    hot_table_clear(&taken);
    unsigned count = shards.count;
    assert_true(count > USUAL_SHARDS);
    for (uint64_t last = 2; last < 4; last++) {
        for (uint64_t i = 0; i < 1 << 8; i++)
            put(i * 256);
        while (shards.bytes > 0) {
            hot_shards_take(&shards, last, 0, &taken);
            assert_true(taken.bytes > 0);
            hot_table_clear(&taken);
        }
        assert_int_equal(hot_shards_stored(&shards), last);
        assert_int_equal(shards.count, count);
    }
}

static uint64_t stored_of(uint64_t number)
{
    uint8_t key[] = {(uint8_t)(number >> 8), (uint8_t)number};
    return hot_shards_find(&shards, STORE_RECORDS, slice_of(key, sizeof key))->stored;
}

// WAL replay may merge shards that were flushed up to different records. No unflushed key may then
// be treated as flushed.
TEST_WITH(test_hot_shards__claim_no_more_than_was_noted, prepare, clean_up)
{
    enum { KEYS = 1 << 12, NOTED = 1000, STEPS = 60 };
    static uint64_t noted[KEYS];
    struct rng rng;
    struct buf bytes;
    rng_init(&rng, 2);
    buf_init(&bytes, 1 << 16);
    for (uint64_t i = 0; i < KEYS; i++)
        put(i * 16);
    hot_shards_take(&shards, 1, USUAL_BYTES, &taken);
    hot_table_clear(&taken);
    assert_true(shards.count > USUAL_SHARDS);
    for (unsigned i = 0; i < shards.count; i++)
        shards.shards[i].stored = 1 + rng_below(&rng, NOTED);
    hot_shards_append(&shards, &bytes);
    hot_shards_resume(&shards, buf_slice(&bytes), 1);
    assert_true(shards.count > USUAL_SHARDS);
    for (uint64_t i = 0; i < KEYS; i++)
        noted[i] = stored_of(i * 16);
    for (uint64_t last = 1; last < NOTED; last += NOTED / STEPS) {
        put(rng_below(&rng, KEYS) * 16);
        hot_shards_take(&shards, last, USUAL_BYTES, &taken);
        hot_table_clear(&taken);
        for (uint64_t i = 0; i < KEYS; i++)
            assert_true(stored_of(i * 16) <= (noted[i] > last ? noted[i] : last));
    }
    buf_release(&bytes);
}
