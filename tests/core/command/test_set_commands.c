// tests/process/test_redis_differential.py compares the replies with Redis'. These tests cover what
// it cannot: order, randomness and the cost of a command.
#include "command_test.h"
#include "core/tree/verify.h"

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
