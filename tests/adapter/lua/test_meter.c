#include "script_test.h"

#include "base/check.h"

#include <stdlib.h>

#define LOOP "function() while true do end end"
// A small table whose length is 2^29.
#define SPARSE "local t = {} for i = 1, 65 do t[-i] = 1 end for i = 0, 29 do t[2^i] = 1 end "
// A table that takes 2^100 steps to traverse.
#define WIDE "local t = {} for i = 1, 100 do t = {t, t, t, t} end "

SCRIPT_TEST(test_meter__stops_every_kind_of_runaway_script)
{
    static const char *const sources[] = {
        "while true do end",
        "while true do pcall(" LOOP ") end",
        "while true do xpcall(" LOOP ", " LOOP ") end",
        "xpcall(error, " LOOP ")",
        "while true do coroutine.resume(coroutine.create(" LOOP ")) end",
        "local function f() for i = 1, 9 do pcall(coroutine.wrap(f)) end end f()",
        "while true do redis.call('ping') end",
        "return (('a'):rep(20000)):match('.-.-.-.-b')",
        "return (('('):rep(200000)):gsub('%b()', '')",
        "for _ in (('a'):rep(20000)):gmatch('a*a*a*b') do end",
        "table.insert({}, -2000000000, 1)",
        SPARSE "table.remove(t, 1)",
        SPARSE "table.foreachi(t, math.randomseed)",
        SPARSE "table.sort(t, rawequal)",
        WIDE "return t",
        WIDE "cjson.encode(t)",
        WIDE "cmsgpack.pack(t)",
        "cjson.encode_sparse_array(false, 0) cjson.encode({[2^30] = 1})",
        "cjson.decode('[' .. ('{},'):rep(100000) .. '1]')",
        "while true do collectgarbage() end"};
    for (size_t i = 0; i < sizeof sources / sizeof *sources; i++) {
        enum script_outcome outcome = run_script(sources[i], NULL, 0);
        if (outcome != SCRIPT_OUT_OF_TIME && outcome != SCRIPT_OUT_OF_MEMORY)
            fail_msg("outcome %d of: %s", outcome, sources[i]);
        EXPECT("return 1", ":1|");
    }
    EXPECT("return (''):rep(2^31 - 1)", "$0||");
}

SCRIPT_TEST(test_meter__limits_memory)
{
    fixture.limit_us = 10000000;
    assert_int_equal(run_script("local s = 'x' while true do s = s .. s end", NULL, 0),
                     SCRIPT_OUT_OF_MEMORY);
    assert_int_equal(run_script("pcall(string.rep, 'x', 2^30) return 1", NULL, 0),
                     SCRIPT_OUT_OF_MEMORY);
}

SCRIPT_TEST(test_meter__stops_a_script_whose_commands_are_slow)
{
    fixture.pause_us = fixture.limit_us / 10;
    EXPECT("for i = 1, 9 do redis.call('ping') end", "$-1|");
    assert_int_equal(run_script("for i = 1, 11 do redis.call('ping') end", NULL, 0),
                     SCRIPT_OUT_OF_TIME);
}

SCRIPT_TEST(test_meter__refuses_a_library_call_that_would_outlast_the_lease)
{
    fixture.limit_us = 10000000;
    fixture.tick_us = 1;
    assert_int_equal(run_script("table.insert({}, -500000000, 1)", NULL, 0), SCRIPT_OUT_OF_TIME);
}

SCRIPT_TEST(test_meter__reads_the_clock_more_often_when_strings_are_large)
{
    struct slice large = slice_of(memory_zeroed(1, 8 << 20), 8 << 20);
    const char *source = "local s = ARGV[1] for i = 1, 200 do local _ = s == s end";
    fixture.limit_us = 1000000;
    fixture.tick_us = 1;
    assert_int_equal(run_script(source, &large, 1), SCRIPT_DONE);
    assert_true(fixture.progress.work_us > 100);
    free((void *)large.bytes);
}

SCRIPT_TEST(test_meter__stops_a_slow_compilation)
{
    struct buf source;
    buf_init(&source, SCRIPT_BYTES_MAX);
    buf_append_format(&source, "return ARGV");
    for (int i = 0; i < 100000; i++)
        buf_append_format(&source, " or ARGV");
    buf_append_u8(&source, '\0');
    fixture.tick_us = 500;
    assert_int_equal(run_script((const char *)source.bytes, NULL, 0), SCRIPT_OUT_OF_TIME);
    buf_release(&source);
}
