// Compares the memtable's contents and order with reference arrays.
#include "store/memtable/hot_table.h"
#include "base/check.h"
#include "base/random.h"
#include "testing.h"

#include <stdlib.h>

enum { KEYS = 20000, KEY_BYTES = 24, SEEKS = 5000 };

struct sample {
    uint8_t key[KEY_BYTES];
    size_t length;
    uint32_t value; // 0 for a deletion
};

static struct sample samples[KEYS];
static struct hot_table table;
static enum store_table tested;

static struct slice key_of(const struct sample *sample)
{
    return slice_of(sample->key, sample->length);
}

static int compare(const void *a, const void *b)
{
    return slice_compare(key_of(a), key_of(b));
}

static void write(const struct sample *sample)
{
    struct store_batch batch;
    store_batch_init(&batch);
    if (sample->value == 0)
        store_batch_remove(&batch, tested, key_of(sample));
    else
        store_batch_put(&batch, tested, key_of(sample),
                        slice_of(&sample->value, sizeof sample->value));
    hot_table_add(&table, &batch);
    store_batch_release(&batch);
}

static void assert_is(const struct hot_entry *entry, const struct sample *sample)
{
    assert_non_null(entry);
    assert_true(slice_equal(hot_entry_key(entry), key_of(sample)));
    assert_int_equal(entry->removed, sample->value == 0);
    if (!entry->removed)
        assert_memory_equal(entry->value, &sample->value, sizeof sample->value);
}

// `samples` must be sorted and free of duplicate keys.
static void assert_holds(size_t count, struct rng *rng)
{
    hot_table_order(&table);
    struct hot_cursor cursor = hot_table_seek(&table, tested, slice_of(NULL, 0));
    for (size_t i = 0; i < count; i++, hot_cursor_next(&cursor))
        assert_is(hot_cursor_entry(&cursor), &samples[i]);
    assert_null(hot_cursor_entry(&cursor));
    for (int i = 0; i < SEEKS && count > 0; i++) {
        size_t at = rng_below(rng, count);
        assert_is(hot_table_find(&table, tested, key_of(&samples[at])), &samples[at]);
        // Seek to a key between this one and the next: the longest key that has this one as a
        // prefix.
        uint8_t behind[STORE_KEY_BYTES_MAX];
        memset(behind, 0xff, sizeof behind);
        memcpy(behind, samples[at].key, samples[at].length);
        struct slice key = slice_of(behind, sizeof behind);
        size_t next = at + 1;
        while (next < count && slice_compare(key_of(&samples[next]), key) < 0)
            next++;
        assert_null(hot_table_find(&table, tested, key));
        cursor = hot_table_seek(&table, tested, key);
        if (next < count)
            assert_is(hot_cursor_entry(&cursor), &samples[next]);
        else
            assert_null(hot_cursor_entry(&cursor));
    }
}

static int clean_up(void **state)
{
    (void)state;
    hot_table_clear(&table);
    tested = STORE_RECORDS;
    return 0;
}

// The keys use a small alphabet, so that many share a prefix or are prefixes of others.
static void check_order(void)
{
    struct rng rng;
    rng_init(&rng, 1);
    hot_table_init(&table, 1);
    for (size_t i = 0; i < KEYS; i++) {
        struct sample *sample = &samples[i];
        sample->length = 1 + rng_below(&rng, KEY_BYTES);
        for (size_t byte = 0; byte < sample->length; byte++)
            sample->key[byte] = rng_one_in(&rng, 4) ? (uint8_t)rng_below(&rng, 3) : 0;
        sample->value = (uint32_t)rng_below(&rng, 5);
    }
    qsort(samples, KEYS, sizeof samples[0], compare);
    size_t count = 1;
    for (size_t i = 1; i < KEYS; i++)
        if (compare(&samples[i], &samples[count - 1]) != 0)
            samples[count++] = samples[i];
    size_t order[KEYS];
    for (size_t i = 0; i < count; i++) {
        size_t other = rng_below(&rng, i + 1);
        order[i] = order[other];
        order[other] = i;
    }
    for (size_t i = 0; i < count; i++)
        write(&samples[order[i]]);
    assert_holds(count, &rng);
    // The latest change to a key wins.
    for (size_t i = 0; i < count; i += 3) {
        samples[i].value = (uint32_t)rng_below(&rng, 5);
        write(&samples[i]);
    }
    assert_holds(count, &rng);
}

TEST_WITH(test_hot_table__keeps_keys_in_order_whatever_comes_when, NULL, clean_up)
{
    check_order();
}

TEST_WITH(test_hot_table__keeps_the_key_index_in_order_without_a_hash_index, NULL, clean_up)
{
    tested = STORE_KEY_INDEX;
    check_order();
}

static void forget(const struct sample *sample)
{
    hot_table_forget(&table, tested, key_of(sample), hot_table_hash(&table, key_of(sample)));
}

// A forgotten key leaves no trace, and its memory is reused.
static void check_forgetting(void)
{
    struct rng rng;
    rng_init(&rng, 1);
    hot_table_init(&table, 1);
    size_t count = 1000;
    size_t settled = 0;
    for (int round = 0; round < 8; round++) {
        for (size_t i = 0; i < count; i++) {
            samples[i] = (struct sample){.length = 8, .value = 1 + (uint32_t)round};
            samples[i].key[2] = (uint8_t)(i >> 8);
            samples[i].key[3] = (uint8_t)i;
            samples[i].key[7] = (uint8_t)round;
        }
        for (size_t i = 0; i < count; i++)
            write(&samples[i * 37 % count]);
        assert_holds(count, &rng);
        size_t kept = rng_below(&rng, 3);
        for (size_t i = kept; i < count; i++)
            forget(&samples[i]);
        assert_holds(kept, &rng);
        for (size_t i = 0; i < kept; i++)
            forget(&samples[i]);
        if (round == 3)
            settled = table.bytes;
    }
    assert_true(table.bytes < settled + settled / 4);
    assert_int_equal(table.load.ops, 0);
}

TEST_WITH(test_hot_table__forgets_keys, NULL, clean_up)
{
    check_forgetting();
}

// Marks are added to the ordered index only before a scan.
TEST_WITH(test_hot_table__forgets_marks, NULL, clean_up)
{
    tested = STORE_MARKS;
    check_forgetting();
}

TEST_WITH(test_hot_table__wastes_no_memory_on_keys_that_come_in_order, NULL, clean_up)
{
    size_t bytes[2];
    for (int shuffled = 0; shuffled < 2; shuffled++) {
        hot_table_init(&table, 1);
        for (uint32_t i = 0; i < KEYS; i++) {
            uint32_t number = shuffled ? i * 2654435761u : i;
            struct sample sample = {.length = 4, .value = 1};
            for (int byte = 0; byte < 4; byte++)
                sample.key[byte] = (uint8_t)(number >> (24 - 8 * byte));
            write(&sample);
        }
        bytes[shuffled] = table.bytes;
        hot_table_clear(&table);
    }
    assert_true(bytes[0] < bytes[1]);
}

static void put_shared(const char *key, struct shared *owner, size_t length)
{
    struct store_batch batch;
    store_batch_init(&batch);
    store_batch_put_shared(&batch, STORE_RECORDS, slice_of_text(key),
                           (struct shared_slice){slice_of(owner->bytes, length), owner});
    hot_table_add(&table, &batch);
    store_batch_release(&batch);
}

TEST(test_hot_table__keeps_a_large_shared_value_until_it_is_replaced)
{
    struct shared *first = shared_new(HOT_SHARED_BYTES_MIN);
    struct shared *second = shared_new(HOT_SHARED_BYTES_MIN);
    memset(first->bytes, 1, HOT_SHARED_BYTES_MIN);
    memset(second->bytes, 2, HOT_SHARED_BYTES_MIN);
    hot_table_init(&table, 1);
    put_shared("key", first, HOT_SHARED_BYTES_MIN);
    const struct hot_entry *entry = hot_table_find(&table, STORE_RECORDS, slice_of_text("key"));
    size_t bytes = table.bytes;
    assert_ptr_equal(entry->value, first->bytes);
    assert_true(bytes > HOT_SHARED_BYTES_MIN);

    put_shared("key", second, HOT_SHARED_BYTES_MIN);
    assert_int_equal(first->references, 1);
    assert_int_equal(table.bytes, bytes);

    // A shorter value is copied, and not into the shared memory.
    put_shared("key", first, HOT_SHARED_BYTES_MIN - 1);
    assert_int_equal(first->references + second->references, 2);
    assert_memory_equal(entry->value, first->bytes, HOT_SHARED_BYTES_MIN - 1);
    assert_int_equal(second->bytes[0], 2);

    put_shared("key", first, HOT_SHARED_BYTES_MIN);
    put_shared("other", first, HOT_SHARED_BYTES_MIN);
    hot_table_forget(&table, STORE_RECORDS, slice_of_text("other"),
                     hot_table_hash(&table, slice_of_text("other")));
    assert_int_equal(first->references, 2);
    hot_table_clear(&table);
    assert_int_equal(first->references, 1);
    shared_release(first);
    shared_release(second);
}
