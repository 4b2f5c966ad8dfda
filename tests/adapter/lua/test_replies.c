#include "script_test.h"

SCRIPT_TEST(test_replies__converts_lua_values_to_resp2)
{
    EXPECT("return 3.99", ":3|");
    EXPECT("return 'text'", "$4|text|");
    EXPECT("return {true, false, {1}, nil, 5}", "*3|:1|$-1|*1|:1|");
    EXPECT("return", "$-1|");
    EXPECT("return {ok = 'two\\r\\nlines'}", "+two  lines|");
    EXPECT("return {err = 'MINE two\\r\\nlines'}", "-MINE two  lines|");
    EXPECT("return {double = 0.1}", "$3|0.1|");
    EXPECT("return {map = {a = 1}}", "*2|$1|a|:1|");
    EXPECT("return {verbatim_string = {format = 'txt', string = 'hi'}}", "$2|hi|");
    EXPECT("return {verbatim_string = {format = 'txt'}, 7}", "*1|:7|");
}

SCRIPT_TEST(test_replies__converts_lua_values_to_resp3)
{
    fixture.is_resp3 = true;
    EXPECT("return {true, false}", "*2|:1|_|");
    EXPECT("redis.setresp(3) return {true, false}", "*2|#t|#f|");
    EXPECT("return {{double = 1/0}, {big_number = '12'}}", "*2|,inf|(12|");
    EXPECT("return {{map = {a = 1}}, {set = {b = true}}}", "*2|%1|$1|a|:1|~1|$1|b|");
    EXPECT("return {verbatim_string = {format = 'md', string = 'hi'}}", "=6|md :hi|");
}

SCRIPT_TEST(test_replies__converts_replies_of_commands)
{
    EXPECT("return redis.call('raw', '$-1\\r\\n') == false", ":1|");
    EXPECT("return redis.call('raw', '_\\r\\n') == nil", ":1|");
    EXPECT("return redis.call('raw', '+OK\\r\\n').ok", "$2|OK|");
    EXPECT("return redis.call('raw', ',2.5\\r\\n').double * 2", ":5|");
    EXPECT("return redis.call('raw', '%1\\r\\n$1\\r\\na\\r\\n:7\\r\\n').map.a", ":7|");
    EXPECT("return redis.call('raw', '~1\\r\\n$1\\r\\na\\r\\n').set.a", ":1|");
    EXPECT("return redis.call('raw', '=6\\r\\ntxt:hi\\r\\n').verbatim_string.string", "$2|hi|");
}

SCRIPT_TEST(test_replies__passes_numbers_to_commands_without_loss)
{
    EXPECT("return redis.call(1798160000123 * 4096 + 1)", "*1|$16|7365263360503809|");
    EXPECT("return redis.call(0.1, 0.1 + 0.2, -1/0)", "*3|$3|0.1|$19|0.30000000000000004|$4|-inf|");
}

SCRIPT_TEST(test_replies__ends_a_cyclic_table_with_an_error)
{
    assert_int_equal(run_script("local t = {} t[1] = t return t", NULL, 0), SCRIPT_DONE);
    assert_non_null(memmem(fixture.reply.bytes, fixture.reply.length, "-ERR reached", 12));
}
