#include "command_test.h"

COMMAND_TEST(test_bitmap_commands__set_count_and_find_bits)
{
    EXPECT("setbit k 1001 1", ":0");
    EXPECT("setbit k 7 1", ":0");
    EXPECT("setbit k 7 1", ":1");
    EXPECT("getbit k 1001", ":1");
    EXPECT("getbit k 4294967295", ":0");
    EXPECT("bitcount k", ":2");
    EXPECT("bitcount k 8 1001 bit", ":1");
    EXPECT("bitcount k 1 -2", ":0");
    EXPECT("bitpos k 1 1", ":1001");
    EXPECT("bitpos k 0 7 7 bit", ":-1");
    EXPECT("bitpos missing 0", ":0");
    EXPECT("bitpos missing 0 x", "-ERR value is not an integer...");
    EXPECT("bitcount missing 1", "-ERR syntax error");
}

COMMAND_TEST(test_bitmap_commands__refuse_offsets_beyond_the_limits)
{
    EXPECT("setbit k 4294967296 1", "-ERR bit offset is not an integer or out of range");
    EXPECT("bitfield k set u8 4294967295 1", "-ERR the command exceeds a size limit...");
    EXPECT("bitfield k set u8 #9223372036854775807 1", "-ERR bit offset is not an integer...");
    assert_int_equal(fixture.source.writes, 0);
}

COMMAND_TEST(test_bitmap_commands__bitop_pads_the_shorter_string)
{
    EXPECT("bitfield a set u8 0 255 set u8 80 255", "[:0, :0]");
    EXPECT("bitfield b set u8 0 15", "[:0]");
    EXPECT("bitop and c a b", ":11");
    EXPECT("bitcount c", ":4");
    EXPECT("bitop xor c b a", ":11");
    EXPECT("bitcount c", ":12");
    EXPECT("bitop not c missing", ":0");
    EXPECT("bitpos c 1", ":-1");
}

COMMAND_TEST(test_bitmap_commands__bitfield_handles_overflow)
{
    EXPECT("bitfield k set i8 3 127 incrby i8 3 1", "[:0, :-128]");
    EXPECT("bitfield k overflow sat incrby i8 3 -1 overflow fail incrby i8 3 -1", "[:-128, nil]");
    EXPECT("bitfield k set i64 #1 9223372036854775807 incrby i64 #1 1",
           "[:0, :-9223372036854775808]");
    EXPECT("bitfield_ro k get u1 3", "[:1]");
    EXPECT("bitfield_ro k set u1 3 0", "-ERR BITFIELD_RO only supports the GET subcommand");
}
