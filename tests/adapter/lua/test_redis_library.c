#include "script_test.h"

SCRIPT_TEST(test_redis_library__call_raises_an_error_and_pcall_returns_it)
{
    EXPECT("\nredis.call('raw', '-NO way\\r\\n')",
           "-NO way script: 3e7f4dd68a6bb06456582794a7e3b6da723d3023, on @user_script:2.|");
    EXPECT("return redis.pcall('raw', '-NO way\\r\\n').err", "$6|NO way|");
    EXPECT("return {select(2, pcall(redis.call, 'raw', '-NO way\\r\\n'))}", "*1|$6|NO way|");
    EXPECT("return redis.pcall()", "-ERR Please specify at least one argument...");
    EXPECT("return redis.call('get', {})", "-ERR Lua redis lib command arguments must be...");
}

SCRIPT_TEST(test_redis_library__reports_errors_of_lua_like_redis)
{
    EXPECT("error('oops')", "-ERR user_script:1: oops script: ...");
    EXPECT("error({err = 'MINE oops'})", "-MINE oops script: ...");
    EXPECT("error({})", "-ERR unknown error script: ...");
    EXPECT("error()", "-ERR nil script: ...");
    EXPECT("return +", "-ERR Error compiling script (new function): user_script:1: unexpected...");
    EXPECT("local function f() return 1 + f() end f()", "-ERR user_script:1: stack overflow...");
}

SCRIPT_TEST(test_redis_library__builds_replies)
{
    EXPECT("return redis.error_reply('MINE oops\\r\\n')", "-MINE oops|");
    EXPECT("return redis.error_reply('-oops')", "-ERR oops|");
    EXPECT("return redis.error_reply(1)", "-ERR wrong number or type of arguments|");
    EXPECT("return redis.status_reply('FINE')", "+FINE|");
    EXPECT("return redis.sha1hex('')", "$40|da39a3ee5e6b4b0d3255bfef95601890afd80709|");
    EXPECT("redis.setresp(4)", "-ERR RESP version must be 2 or 3. script: ...");
    EXPECT("redis.log(redis.LOG_DEBUG, 'a', 1) return redis.replicate_commands()", ":1|");
}

SCRIPT_TEST(test_redis_library__a_canceled_script_cannot_continue)
{
    assert_int_equal(run_script("while true do pcall(redis.pcall, 'cancel') end", NULL, 0),
                     SCRIPT_CANCELED);
}
