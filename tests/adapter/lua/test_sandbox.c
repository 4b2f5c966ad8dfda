#include "script_test.h"

#include <stdio.h>

SCRIPT_TEST(test_sandbox__hides_everything_outside_the_allow_list)
{
    static const char *const names[] = {"io",         "debug",   "package", "require", "dofile",
                                        "loadfile",   "load",    "print",   "module",  "newproxy",
                                        "loadstring", "getfenv", "setfenv"};
    char source[64];
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        (void)snprintf(source, sizeof source, "return %s", names[i]);
        EXPECT(source, "-ERR user_script:1: Script attempted to access nonexistent global...");
    }
    EXPECT("local s = '' for name in pairs(os) do s = s .. name end return s", "$5|clock|");
    EXPECT("return string.dump == nil and ('').dump == nil and cjson.new == nil", ":1|");
    EXPECT("\033Lua", "-ERR Error compiling script (new function): user_script:1: unexpected...");
}

SCRIPT_TEST(test_sandbox__refuses_to_change_the_environment)
{
    static const char *const sources[] = {
        "x = 1",
        "redis = nil",
        "_G.pcall = nil",
        "redis.call = nil",
        "rawset(_G, 'x', 1)",
        "rawset(cjson, 'encode', 1)",
        "table.insert(string, 1)",
        "setmetatable(_G, {})",
        "getmetatable(_G).__index = {}",
        "select(2, pairs(redis)).call = nil",
        "for _, library in pairs(_G) do if library == math then library.pi = 3 end end",
        "getmetatable('').__index = nil",
        "getmetatable('').__index.len = nil"};
    for (size_t i = 0; i < sizeof sources / sizeof *sources; i++) {
        assert_int_equal(run_script(sources[i], NULL, 0), SCRIPT_FAILED);
        assert_non_null(memmem(fixture.reply.bytes, fixture.reply.length, "readonly table", 14));
    }
    EXPECT("return getmetatable(_G).__index", "$-1|");
    EXPECT("return pairs(redis)('')", "-ERR user_script:1: bad argument #1...");
}

SCRIPT_TEST(test_sandbox__resets_settings_for_the_next_script)
{
    EXPECT("cjson.encode_number_precision(2) return cjson.encode(1.234)", "$3|1.2|");
    EXPECT("return cjson.encode(1.234)", "$5|1.234|");
    EXPECT("redis.setresp(3) ARGV[1] = 1 return false", ":0|");
    EXPECT("return ARGV[1] or false", "$-1|");
}

SCRIPT_TEST(test_sandbox__keeps_the_standard_functions_working)
{
    EXPECT("local t = {3, 1} table.insert(t, 1, 2) table.sort(t) table.remove(t, 1) return t",
           "*2|:2|:3|");
    EXPECT("return {unpack({1, 2, 3}, 2)}", "*2|:2|:3|");
    EXPECT("return ('ab'):rep(3) .. ('x'):rep(-1)", "$6|ababab|");
    EXPECT("return bit.tohex(bit.bor(160, 11), -2)", "$2|AB|");
    EXPECT("local f = coroutine.wrap(function(a) return coroutine.yield(a + 1) * 2 end) "
           "return {f(1), f(5)}",
           "*2|:2|:10|");
    EXPECT("math.randomseed(10) return math.random(1000000)", ":878852|");
    fixture.pause_us = 1000;
    EXPECT("local start = os.clock() redis.call('ping') return (os.clock() - start) * 1e6 + 0.5",
           ":1000|");
}

SCRIPT_TEST(test_sandbox__survives_arguments_that_crash_the_original_functions)
{
    EXPECT("return bit.tohex(65535, -2147483648)", "$8|0000FFFF|");
    EXPECT("return unpack({}, -2147483648, 2147483647)", "-ERR user_script:1: too many results...");
    EXPECT("return (('a'):rep(5000)):find(('a?'):rep(5000))",
           "-ERR user_script:1: pattern too complex...");
}
