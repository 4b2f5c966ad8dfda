// The differential test compares these commands with Redis. This file covers what it cannot: large
// sets, limits, blocking and the cost of operations.
#include "command_test.h"
#include "sim/tree/verify.h"

static void fill(const char *key, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        assert_string_equal(run_line("zadd %s %u m%04u", key, i / 2, i), ":1");
}

static void expect_intact(void)
{
    assert_null(verify_collections(memory_source_begin(&fixture.source)));
}

COMMAND_TEST(test_sorted_set_commands__zadd_obeys_its_conditions)
{
    EXPECT("zadd z xx 1 a", ":0");
    assert_int_equal(fixture.source.counts[RECORD_KEY], 0);
    EXPECT("zadd z 1 a 2 b", ":2");
    EXPECT("zadd z gt ch 0 a 3 b 4 c", ":2");
    EXPECT("zadd z lt incr 1 a", "nil");
    EXPECT("zadd z 5 d nan e", "-ERR value is not a valid float");
    EXPECT("zincrby z inf a", "inf");
    EXPECT("zincrby z -inf a", "-ERR resulting score is not a number (NaN)");
    EXPECT("zrange z 0 -1 withscores", "[b, 3, c, 4, a, inf]");
    fixture.header.version = RESP3;
    EXPECT("zrange z 0 0 withscores", "[[b, ,3]]");
    EXPECT("zrevrank z b withscore", "[:2, ,3]");
}

COMMAND_TEST(test_sorted_set_commands__ranges_work_in_a_deep_tree)
{
    fixture.source.txn.page_entries_max = 3;
    fill("z", 200);
    EXPECT("zrank z m0123", ":123");
    EXPECT("zcount z (10 20", ":20");
    EXPECT("zrange z 50 (10 byscore rev limit 1 2", "[m0100, m0099]");
    EXPECT("zrevrange z 1 2", "[m0198, m0197]");
    EXPECT("zrangebylex z (m0010 [m0012", "[m0011, m0012]");
    EXPECT("zrangestore z z 10 -11", ":180");
    EXPECT("zremrangebyscore z 10 (90", ":160");
    EXPECT("zpopmax z 2", "[m0189, 94, m0188, 94]");
    EXPECT("zmscore z m0019 m0020", "[9, nil]");
    expect_intact();
}

COMMAND_TEST(test_sorted_set_commands__removing_everything_takes_constant_time)
{
    fixture.source.txn.page_entries_max = 3;
    fill("z", 200);
    fixture.source.writes = 0;
    EXPECT("zremrangebyscore z -inf +inf", ":200");
    assert_int_equal(fixture.source.writes, 2);
    memory_source_run_due(&fixture.source, &fixture.executor);
    assert_int_equal(fixture.source.counts[RECORD_PAGE], 0);
}

COMMAND_TEST(test_sorted_set_commands__the_destination_may_be_an_input)
{
    fixture.source.txn.page_entries_max = 4;
    fill("a", 100);
    fill("b", 60);
    EXPECT("zunionstore a 3 a b a weights 1 10 2", ":100");
    EXPECT("zmscore a m0059 m0060", "[377, 90]");
    EXPECT("zintercard 2 a b limit 7", ":7");
    EXPECT("zdiffstore a 2 a b", ":40");
    EXPECT("zinterstore a 2 a b", ":0");
    assert_int_equal(fixture.source.counts[RECORD_KEY], 1);
    expect_intact();
}

COMMAND_TEST(test_sorted_set_commands__a_union_of_too_many_members_is_refused)
{
    enum { MEMBERS = 1100, INPUTS = 8000 };
    static struct slice words[2 + INPUTS];
    fill("z", MEMBERS);
    words[0] = slice_of_text("zunion");
    words[1] = slice_of_text("8000");
    for (size_t i = 0; i < INPUTS; i++)
        words[2 + i] = slice_of_text("z");
    (void)run_arguments((struct arguments){words, 2 + INPUTS});
    assert_int_equal(fixture.result.kind, RESULT_FAILED);
}

COMMAND_TEST(test_sorted_set_commands__pops_block_until_a_key_exists)
{
    fixture.source.txn.setting.may_wait = true;
    EXPECT("bzpopmin a b 1.5", "blocked 1500: nil");
    EXPECT("bzmpop 0 2 a b max count 2", "blocked 0: nil");
    EXPECT("zadd b 1 x 2 y 3 z", ":3");
    fixture.source.txn.setting.is_full = true;
    EXPECT("zadd b 4 w", "-OOM...");
    EXPECT("bzpopmin a b 1.5", "[b, x, 1]");
    EXPECT("bzmpop 0 2 a b max count 5", "[b, [[z, 3], [y, 2]]]");
    assert_int_equal(fixture.source.counts[RECORD_KEY], 0);
}

COMMAND_TEST(test_sorted_set_commands__scanning_and_sampling_work_with_and_without_an_index)
{
    EXPECT("zadd small 1.5 a", ":1");
    EXPECT("zscan small 0", "[0, [a, 1.5]]");
    EXPECT("zrandmember small -2 withscores", "[a, 1.5, a, 1.5]");
    fill("large", 300);
    EXPECT("zscan large 0 match m0123 count 1000", "[0, [m0123, 61]]");
    EXPECT("zrandmember large", "m0...");
}

COMMAND_TEST(test_sorted_set_commands__zscan_can_omit_the_scores)
{
    EXPECT("zadd z 1 a 2 b", ":2");
    EXPECT("zscan z 0 match b noscores", "[0, [b]]");
    EXPECT("zscan z 0 novalues", "-ERR NOVALUES option can only be used in HSCAN");
}
