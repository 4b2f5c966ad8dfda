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
