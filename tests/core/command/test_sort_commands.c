// tests/process/test_redis_differential.py compares the replies with Redis'. These tests cover what
// it cannot.
#include "command_test.h"

COMMAND_TEST(test_sort_commands__patterns_cannot_leave_the_prefix_of_a_token)
{
    EXPECT("rpush app:ids 2 1", ":2");
    EXPECT("hset secret:1 name x", ":1");
    EXPECT("hset app:1 name y", ":1");
    fixture.header.caller.prefix = slice_of_text("app:");
    EXPECT("sort app:ids get app:*->name", "[y, nil]");
    EXPECT("sort app:ids get secret:*->name", "-NOPERM...");
    EXPECT("sort_ro app:ids by secret:*", "-NOPERM...");
    EXPECT("sort app:ids store secret:copy", "-NOPERM...");
}

COMMAND_TEST(test_sort_commands__equal_weights_are_ordered_by_element)
{
    EXPECT("rpush l c a b", ":3");
    EXPECT("sort l by missing:* alpha", "[a, b, c]");
    EXPECT("sort l by missing:* alpha desc", "[c, b, a]");
}
