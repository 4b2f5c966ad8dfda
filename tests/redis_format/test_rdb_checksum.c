#include "redis_format/rdb_checksum.h"

#include "testing.h"

static uint64_t checksum_bit_by_bit(struct slice bytes)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < bytes.length; i++) {
        sum ^= bytes.bytes[i];
        for (unsigned bit = 0; bit < 8; bit++)
            sum = sum >> 1 ^ (sum % 2 == 1 ? UINT64_C(0x95ac9329ac4bc9b5) : 0);
    }
    return sum;
}

TEST(test_rdb_checksum__has_the_check_value_of_redis)
{
    assert_int_equal(rdb_checksum_add(0, slice_of_text("123456789")), UINT64_C(0xe9c6d914c4b8d9ca));
}

TEST(test_rdb_checksum__follows_the_definition_for_every_byte_in_every_position)
{
    for (unsigned i = 0; i < 8 * 256; i++) {
        uint8_t word[8] = {0};
        word[i / 256] = (uint8_t)i;
        struct slice bytes = slice_of(word, sizeof word);
        assert_int_equal(rdb_checksum_add(0, bytes), checksum_bit_by_bit(bytes));
    }
}

TEST(test_rdb_checksum__does_not_depend_on_where_the_bytes_are_divided)
{
    struct slice bytes = slice_of_text("A checksum can be continued or joined at any offset.");
    for (size_t at = 0; at <= bytes.length; at++) {
        uint64_t first = rdb_checksum_add(0, slice_of(bytes.bytes, at));
        struct slice rest = slice_of(bytes.bytes + at, bytes.length - at);
        assert_int_equal(rdb_checksum_add(first, rest), checksum_bit_by_bit(bytes));
        assert_int_equal(rdb_checksum_join(first, rdb_checksum_add(0, rest), rest.length),
                         checksum_bit_by_bit(bytes));
    }
}
