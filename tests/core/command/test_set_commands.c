// tests/process/test_redis_differential.py compares the replies with Redis'. These tests cover what
// it cannot: order, randomness and the cost of a command.
#include "command_test.h"
#include "sim/tree/verify.h"

#include <stdlib.h>

enum { MEMBERS = 2000 };

static void fill_set(const char *key)
{
    for (int i = 0; i < MEMBERS; i++)
        run_line("sadd %s m%d", key, i);
}

COMMAND_TEST(test_set_commands__small_sets_of_integers_are_sorted)
{
    EXPECT("sadd a 10 -3 2", ":3");
    EXPECT("sadd b 7 2", ":2");
    EXPECT("smembers a", "[-3, 2, 10]");
    EXPECT("sunion a b", "[-3, 2, 7, 10]");
}

COMMAND_TEST(test_set_commands__spop_returns_each_member_once)
{
    bool seen[MEMBERS] = {0};
    int popped = 0;
    fill_set("s");
    for (int count = 1; popped < MEMBERS; count *= 3) {
        const char *reply = count == 1 ? run_line("spop s") : run_line("spop s %d", count);
        for (const char *at = strchr(reply, 'm'); at != NULL; at = strchr(at + 1, 'm'), popped++) {
            long member = strtol(at + 1, NULL, 10);
            assert_false(seen[member]);
            seen[member] = true;
        }
        assert_int_equal(strtol(run_line("scard s") + 1, NULL, 10), MEMBERS - popped);
    }
    assert_int_equal(fixture.source.counts[RECORD_KEY], 0);
    memory_source_run_due(&fixture.source, &fixture.executor);
    assert_int_equal(fixture.source.counts[RECORD_PAGE], 0);
}

COMMAND_TEST(test_set_commands__a_small_operand_bounds_the_reads_of_a_large_one)
{
    fill_set("large");
    EXPECT("sadd small m1 other", ":2");
    size_t before = fixture.source.reads;
    EXPECT("sinter large small", "[m1]");
    EXPECT("sdiff small large", "[other]");
    EXPECT("sintercard 2 large large limit 1", ":1");
    assert_true(fixture.source.reads - before < fixture.source.counts[RECORD_PAGE] / 2 + 6);
}

COMMAND_TEST(test_set_commands__a_large_destination_may_be_an_operand)
{
    fill_set("s");
    EXPECT("sadd t m1 other", ":2");
    EXPECT("sunionstore s s t", ":2001");
    EXPECT("sdiffstore s s t", ":1999");
    assert_null(verify_collections(memory_source_begin(&fixture.source)));
}

// Runs `command key` with the members m<i * step> for each i below `count`, each of them twice.
static const char *run_with_members(const char *command, const char *key, int count, int step)
{
    struct buf line;
    buf_init(&line, SIZE_MAX);
    for (int i = 0; i < 2 * count; i++)
        buf_append_format(&line, " m%d", i % count * step);
    const char *reply = run_line("%s %s%.*s", command, key, (int)line.length, line.bytes);
    buf_release(&line);
    return reply;
}

COMMAND_TEST(test_set_commands__large_sets_count_each_member_once)
{
    assert_string_equal(run_with_members("sadd", "twos", 900, 2), ":900");
    assert_string_equal(run_with_members("sadd", "threes", 600, 3), ":600");
    assert_string_equal(run_with_members("sadd", "fives", 360, 5), ":360");
    EXPECT("sinterstore result twos threes fives", ":60");
    EXPECT("smismember result m30 m6 m10 m15", "[:1, :0, :0, :0]");
    EXPECT("sdiffstore result fives twos threes", ":120");
    assert_string_equal(run_with_members("srem", "twos", 600, 3), ":300");
    EXPECT("sintercard 2 twos threes", ":0");
    assert_null(verify_collections(memory_source_begin(&fixture.source)));
}

COMMAND_TEST(test_set_commands__the_smallest_operand_may_be_anywhere_in_an_intersection)
{
    for (int i = 0; i < 1200; i++) {
        (void)run_line("sadd all m%d", i);
        (void)run_line("sadd %s m%d", i % 2 == 0 ? "even" : "odd", i);
        (void)run_line("sadd %s m%d", i % 3 == 0 ? "thirds" : "others", i);
    }
    EXPECT("sintercard 3 thirds even all", ":200");
    EXPECT("sintercard 3 even thirds all", ":200");
    EXPECT("sintercard 3 all even thirds", ":200");
    EXPECT("sintercard 1 thirds", ":400");
    EXPECT("sdiffstore rest all even thirds", ":400");
}
