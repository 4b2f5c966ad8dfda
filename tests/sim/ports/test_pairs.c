#include "sim/ports/pairs.h"

#include "base/random.h"
#include "testing.h"

enum { KEYS = 300 };

// Of one to three bytes, so that some begin others.
static struct slice key_of(uint32_t number, uint8_t bytes[3])
{
    size_t length = 1 + number % 3;
    for (size_t i = 0; i < length; i++)
        bytes[i] = (uint8_t)(number / 3);
    return slice_of(bytes, length);
}

TEST(test_pairs__does_what_a_plain_array_does)
{
    struct pairs pairs;
    struct pairs copy;
    struct rng rng;
    uint64_t values[KEYS] = {0}; // 0: absent
    uint8_t bytes[3];
    size_t count = 0;
    pairs_init(&pairs);
    pairs_init(&copy);
    rng_init(&rng, 1);
    for (uint64_t step = 1; step < 5000; step++) {
        uint32_t number = (uint32_t)rng_below(&rng, KEYS);
        struct slice key = key_of(number, bytes);
        uint64_t value = rng_one_in(&rng, 3) ? 0 : step;
        if (value == 0)
            pairs_remove(&pairs, key);
        else
            pairs_put(&pairs, key, slice_of(&value, sizeof value));
        count = count + (value != 0 ? 1 : 0) - (values[number] != 0 ? 1 : 0);
        values[number] = value;
        assert_int_equal(pairs.count, count);
    }
    pairs_copy(&copy, &pairs);
    pairs_release(&pairs);
    for (uint32_t number = 0; number < KEYS; number++) {
        const struct pair *pair = pairs_find(&copy, key_of(number, bytes));
        assert_int_equal(pair != NULL, values[number] != 0);
        if (pair != NULL)
            assert_true(slice_equal(pair->value, slice_of(&values[number], sizeof values[number])));
    }
    for (size_t i = 0; i < copy.count; i++) {
        assert_int_equal(pairs_from(&copy, copy.items[i]->key), i);
        assert_true(i == 0 || slice_compare(copy.items[i - 1]->key, copy.items[i]->key) < 0);
    }
    pairs_release(&copy);
}

TEST(test_pairs__finds_where_a_key_would_be)
{
    struct pairs pairs;
    pairs_init(&pairs);
    pairs_put(&pairs, slice_of_text("b"), slice_of(NULL, 0));
    pairs_put(&pairs, slice_of_text("d"), slice_of_text("x"));
    assert_int_equal(pairs_from(&pairs, slice_of(NULL, 0)), 0);
    assert_int_equal(pairs_from(&pairs, slice_of_text("b")), 0);
    assert_int_equal(pairs_from(&pairs, slice_of_text("ba")), 1);
    assert_int_equal(pairs_from(&pairs, slice_of_text("e")), 2);
    assert_null(pairs_find(&pairs, slice_of_text("c")));
    assert_int_equal(pairs_find(&pairs, slice_of_text("b"))->value.length, 0);
    pairs_release(&pairs);
}

TEST(test_pairs__equal_large_values_share_memory_and_change_independently)
{
    static uint8_t bytes[100000];
    const struct slice key = slice_of_text("key");
    const struct slice value = slice_of(bytes, sizeof bytes);
    struct pairs first;
    struct pairs second;
    pairs_init(&first);
    pairs_init(&second);
    pairs_put(&first, key, value);
    pairs_put(&second, key, value);
    assert_ptr_equal(pairs_find(&first, key)->value.bytes, pairs_find(&second, key)->value.bytes);
    bytes[0] = 1;
    pairs_put(&first, key, value);
    assert_true(slice_equal(pairs_find(&first, key)->value, value));
    pairs_release(&first);
    bytes[0] = 0;
    assert_true(slice_equal(pairs_find(&second, key)->value, value));
    pairs_release(&second);
}
