#include "script_test.h"

#include <time.h>

// Lua's own hash function reads the last byte of such a message, but not the five bytes before it.
#define MESSAGE                                                                                    \
    "local body = ('x'):rep(1000) local function message(i) return body .. i .. '}' end "

#ifdef BRUSIO_STATIC_LUA
static clock_t cpu_time_of(const char *source)
{
    clock_t before = clock();
    EXPECT(source, ":10000|");
    return clock() - before;
}

SCRIPT_TEST(test_string_table__similar_strings_cost_as_much_as_varied_ones)
{
    fixture.limit_us = 10000000;
    clock_t varied = cpu_time_of("local t, n = {}, 0 for i = 10000, 19999 do "
                                 "t[(i .. ','):rep(167)] = 1 n = n + 1 end return n");
    clock_t similar = cpu_time_of(MESSAGE "local t, n = {}, 0 for i = 10000, 19999 do "
                                          "t[message(i)] = 1 n = n + 1 end return n");
    assert_true(similar < 10 * varied);
}
#endif

// The loop creates strings again at every stage of the collector, also when they are garbage.
SCRIPT_TEST(test_string_table__equal_strings_stay_equal_during_garbage_collection)
{
    fixture.limit_us = 10000000;
    EXPECT(MESSAGE "local kept = {} "
                   "for round = 1, 300 do "
                   "  for i = 1, 100 do local _ = message(i), {} end "
                   "  kept = {} "
                   "  for i = 1, 100 do kept[message(i)] = i end "
                   "  collectgarbage('step', round % 7) "
                   "  for i = 1, 100 do "
                   "    assert(kept[string.format('%s%d}', body, i)] == i) "
                   "  end "
                   "  kept = nil "
                   "end "
                   "return 1",
           ":1|");
}

SCRIPT_TEST(test_string_table__short_keys_have_the_order_of_redis)
{
    EXPECT("return cjson.encode({id = 1, job = 2, queue = 3, args = 4})",
           "$35|{\"id\":1,\"args\":4,\"queue\":3,\"job\":2}|");
}
