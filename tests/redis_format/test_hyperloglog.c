#include "redis_format/hyperloglog.h"
#include "testing.h"

#include <stdio.h>

static void add_numbers(struct hyperloglog *counter, unsigned first, unsigned end)
{
    char text[32];
    for (unsigned i = first; i < end; i++)
        (void)hyperloglog_add(counter,
                              slice_of(text, (size_t)snprintf(text, sizeof text, "%u", i)));
}

TEST(test_hyperloglog__encodes_the_same_bytes_as_redis)
{
    // The result of "PFADD k a b hyperloglog" in Redis.
    static const char expected[] =
        "HYLL\1\0\0\0\0\0\0\0\0\0\0\x80\x42\x56\x88\x6f\x4e\x84\x4b\xfb\x80\x42\x5a";
    struct hyperloglog counter = {0};
    uint8_t memory[HYPERLOGLOG_BYTES_MAX];
    assert_true(hyperloglog_add(&counter, slice_of_text("a")));
    assert_true(hyperloglog_add(&counter, slice_of_text("b")));
    assert_true(hyperloglog_add(&counter, slice_of_text("hyperloglog")));
    assert_false(hyperloglog_add(&counter, slice_of_text("a")));
    assert_true(
        slice_equal(hyperloglog_encode(&counter, memory), slice_of(expected, sizeof expected - 1)));
}

TEST(test_hyperloglog__estimates_closely_and_round_trips_at_every_size)
{
    struct hyperloglog counter = {0};
    uint8_t memory[HYPERLOGLOG_BYTES_MAX];
    assert_int_equal(hyperloglog_estimate(&counter), 0);
    for (unsigned added = 0, count = 1; count < 300000; added = count, count *= 3) {
        struct hyperloglog decoded = {0};
        add_numbers(&counter, added, count);
        assert_in_range(hyperloglog_estimate(&counter), count - count / 40, count + count / 40);
        struct slice encoded = hyperloglog_encode(&counter, memory);
        assert_true(hyperloglog_is_valid(encoded) && hyperloglog_merge(&decoded, encoded));
        assert_memory_equal(decoded.registers, counter.registers, HYPERLOGLOG_REGISTERS);
        assert_int_equal(decoded.is_dense, count > 2000);
    }
}

TEST(test_hyperloglog__refuses_runs_that_do_not_cover_the_registers_exactly)
{
    struct hyperloglog counter = {0};
    uint8_t memory[HYPERLOGLOG_BYTES_MAX];
    size_t length = hyperloglog_encode(&counter, memory).length;
    memory[length] = 0x83;
    assert_false(hyperloglog_merge(&counter, slice_of(memory, length + 1)));
    assert_false(hyperloglog_merge(&counter, slice_of(memory, length - 1)));
    assert_false(hyperloglog_merge(&counter, slice_of(memory, length - 2)));
}

TEST(test_hyperloglog__adds_to_a_dense_string_as_to_a_decoded_counter)
{
    static struct hyperloglog counter = {.is_dense = true};
    static uint8_t first[HYPERLOGLOG_BYTES_MAX];
    static uint8_t changed[HYPERLOGLOG_BYTES_MAX];
    struct slice encoded = hyperloglog_encode(&counter, first);
    for (unsigned i = 0; i < 100000; i++)
        assert_int_equal(hyperloglog_add_dense(&encoded, slice_of(&i, sizeof i), changed),
                         hyperloglog_add(&counter, slice_of(&i, sizeof i)));
    assert_ptr_equal(encoded.bytes, changed);
    assert_true(slice_equal(encoded, hyperloglog_encode(&counter, first)));
}

// Register `i` has the six bits from bit `6 * i` on, counted from the lowest bit of each byte.
TEST(test_hyperloglog__packs_and_merges_every_register_value_at_every_position)
{
    static struct hyperloglog counter = {.is_dense = true};
    static struct hyperloglog merged;
    static uint8_t memory[HYPERLOGLOG_BYTES_MAX];
    for (size_t i = 0; i < HYPERLOGLOG_REGISTERS; i++) {
        counter.registers[i] = (uint8_t)(i % 67 % 64);
        merged.registers[i] = (uint8_t)(i % 71 % 64);
    }
    assert_true(hyperloglog_merge(&merged, hyperloglog_encode(&counter, memory)));
    for (size_t i = 0; i < HYPERLOGLOG_REGISTERS; i++) {
        for (size_t bit = 6 * i; bit < 6 * i + 6; bit++)
            assert_int_equal(memory[16 + bit / 8] >> bit % 8 & 1,
                             counter.registers[i] >> (bit - 6 * i) & 1);
        assert_int_equal(merged.registers[i],
                         i % 67 % 64 > i % 71 % 64 ? i % 67 % 64 : i % 71 % 64);
    }
}
