#include "script_test.h"

static bool is_cached(uint64_t owner, const char *source)
{
    struct script_id id = {.owner = owner, .digest = sha1_hex_of(slice_of_text(source))};
    unsigned flags = 0;
    return fixture.engine.ops->find(fixture.engine.self, &id, &flags);
}

SCRIPT_TEST(test_script_lua__caches_scripts_for_each_owner)
{
    EXPECT("return 1", ":1|");
    EXPECT("error('oops')", "-ERR...");
    EXPECT("return +", "-ERR...");
    assert_true(is_cached(0, "return 1"));
    assert_true(is_cached(0, "error('oops')"));
    assert_false(is_cached(0, "return +"));
    assert_false(is_cached(1, "return 1"));
}

SCRIPT_TEST(test_script_lua__a_stopped_script_affects_only_its_owner)
{
    EXPECT("return 1", ":1|");
    fixture.owner = 1;
    assert_int_equal(run_script("while true do end", NULL, 0), SCRIPT_OUT_OF_TIME);
    assert_true(is_cached(0, "return 1"));
}

SCRIPT_TEST(test_script_lua__keeps_the_cache_after_a_canceled_script)
{
    static const char *const sources[] = {
        "redis.call('cancel')", "coroutine.wrap(function() pcall(redis.call, 'cancel') end)()",
        "table.sort({1, 2}, function() return redis.call('cancel') end)"};
    EXPECT("return 1", ":1|");
    for (size_t i = 0; i < sizeof sources / sizeof *sources; i++) {
        assert_int_equal(run_script(sources[i], NULL, 0), SCRIPT_CANCELED);
        assert_true(is_cached(0, "return 1") && is_cached(0, sources[i]));
        EXPECT("return #('x'):rep(1000)", ":1000|");
    }
    assert_int_equal(run_script("while true do end", NULL, 0), SCRIPT_OUT_OF_TIME);
}

SCRIPT_TEST(test_script_lua__evicts_the_least_recently_used_owner)
{
    for (fixture.owner = 0; fixture.owner < 40; fixture.owner++) {
        EXPECT("return 1", ":1|");
        assert_true(is_cached(0, "return 1"));
    }
    assert_false(is_cached(1, "return 1"));
}

SCRIPT_TEST(test_script_lua__keeps_the_cache_after_a_script_that_needed_much_memory)
{
    fixture.limit_us = 1000000;
    EXPECT("return #('x'):rep(20000000)", ":20000000|");
    assert_true(is_cached(0, "return #('x'):rep(20000000)"));
}

// Stands for the calls that other requests make while this one is suspended.
static bool run_others(void *context, const struct script_command *command, struct slice *reply)
{
    (void)command;
    EXPECT("return 2", ":2|");
    if (context != NULL)
        fixture.engine.ops->clear(fixture.engine.self);
    *reply = slice_of_text(":1\r\n");
    return true;
}

SCRIPT_TEST(test_script_lua__runs_and_clears_scripts_during_a_callback)
{
    const char *source = "return redis.call('raw', ':1\\r\\n') + 6";
    const struct script_id id = {.digest = sha1_hex_of(slice_of_text(source))};
    struct buf reply;
    buf_init(&reply, 100);
    for (int clears = 0; clears < 2; clears++) {
        struct script_budget budget = {.limit_us = fixture.limit_us};
        const struct script_call call = {.execute = run_others, .context = clears ? &reply : NULL};
        EXPECT(source, ":7|");
        buf_clear(&reply);
        assert_int_equal(fixture.engine.ops->run(fixture.engine.self, &id, &call, &budget, &reply),
                         SCRIPT_DONE);
        assert_true(slice_equal(buf_slice(&reply), slice_of_text(":7\r\n")));
        assert_int_equal(is_cached(0, source), !clears);
        assert_int_equal(is_cached(0, "return 2"), !clears);
    }
    buf_release(&reply);
}
