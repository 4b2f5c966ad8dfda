#include "command_test.h"

COMMAND_TEST(test_hyperloglog_commands__count_unions)
{
    EXPECT("pfadd a x y z", ":1");
    EXPECT("pfadd a x", ":0");
    EXPECT("pfadd b z w", ":1");
    EXPECT("pfcount a b missing", ":4");
    EXPECT("pfmerge b a", "+OK");
    EXPECT("pfcount b", ":4");
}

COMMAND_TEST(test_hyperloglog_commands__refuse_other_and_corrupt_strings)
{
    EXPECT("setbit other 0 1", ":0");
    EXPECT("pfadd other x", "-WRONGTYPE Key is not a valid HyperLogLog string value.");
    EXPECT("pfadd corrupt", ":1");
    EXPECT("setbit corrupt 200 1", ":0");
    EXPECT("pfcount corrupt", "-INVALIDOBJ Corrupted HLL object detected");
}

COMMAND_TEST(test_hyperloglog_commands__a_remembered_count_follows_the_counter)
{
    EXPECT("pfcount a", ":0");
    EXPECT("pfadd a x", ":1");
    EXPECT("pfcount a", ":1");
    EXPECT("pfcount a", ":1");
    EXPECT("pfadd a y", ":1");
    EXPECT("pfcount a", ":2");
    EXPECT("del a", ":1");
    EXPECT("pfcount a", ":0");
}
