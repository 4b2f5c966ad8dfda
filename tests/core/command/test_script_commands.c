#include "command_test.h"

#include "adapter/lua/script_lua.h"
#include "core/executor/executor.h"
#include "core/command/script_store.h"

#define RETURN_1 "e0e1f9fabfc9d4800c877a703b823ac0578ff8db" // the digest of "return 1"
#define STOPPED "-ERR the script was stopped..."

static struct scripts *scripts;
static struct buf attachments;

static int open_scripts(void **state)
{
    (void)fixture_open(state);
    scripts = executor_scripts(&fixture.executor);
    *scripts = (struct scripts){.engine = script_lua_open(), .time_limit_ms = 4};
    buf_init(&attachments, 4096);
    return 0;
}

static int close_scripts(void **state)
{
    script_lua_close(&scripts->engine);
    buf_release(&attachments);
    return fixture_close(state);
}

#define SCRIPT_TEST(name) TEST_WITH(name, open_scripts, close_scripts)

static void attach(const char *name, const char *value)
{
    buf_append_counted(&attachments, slice_of_text(name));
    buf_append_counted(&attachments, slice_of_text(value));
    fixture.header.attachments = buf_slice(&attachments);
}

// Runs a command whose first argument is `body`, as if the gateway had stored the script.
#define EXPECT_SCRIPT(command, body, rest, expected)                                               \
    do {                                                                                           \
        attach(body, "");                                                                          \
        EXPECT(command " '" body "' " rest, expected);                                             \
    } while (0)

SCRIPT_TEST(test_script_commands__a_script_sees_its_own_writes_and_undeclared_keys)
{
    EXPECT_SCRIPT("eval",
                  "redis.call(\"setbit\", \"other\", ARGV[1], 1) "
                  "return {KEYS[1], redis.call(\"bitpos\", \"other\", 1)}",
                  "1 k 9", "[k, :9]");
    EXPECT("getbit other 9", ":1");
}

SCRIPT_TEST(test_script_commands__an_error_keeps_earlier_writes_and_a_runaway_does_not)
{
    EXPECT_SCRIPT("eval", "redis.call(\"setbit\", \"k\", 0, 1) redis.call(\"nothing\")", "0",
                  "-ERR Unknown Redis command called from script script: ...");
    EXPECT_SCRIPT("eval", "redis.call(\"setbit\", \"k\", 1, 1) while true do end", "0", STOPPED);
    EXPECT("bitcount k", ":1");
}

SCRIPT_TEST(test_script_commands__a_script_runs_right_after_a_runaway)
{
    EXPECT_SCRIPT("eval", "while true do end", "0", STOPPED);
    attach("return 1", "");
    EXPECT("eval 'return 1' 0", ":1");
}

SCRIPT_TEST(test_script_commands__the_scripts_of_a_multi_share_one_budget)
{
    struct buf program;
    struct result result;
    EXPECT_SCRIPT("eval", "for i = 1, 200000 do end", "0", "nil");
    buf_init(&program, RUN_BYTES_MAX);
    program_append_header(&program, &fixture.header);
    program_append_multi(&program, slice_of(NULL, 0), 10);
    for (int i = 0; i < 10; i++)
        fixture_append(&program, "eval 'for i = 1, 200000 do end' 0");
    struct cursor in = cursor_of(fixture_submit(buf_slice(&program)).value);
    assert_true(result_next(&in, &result));
    assert_int_equal(result.kind, RESULT_STOPPED);
    buf_release(&program);
}

SCRIPT_TEST(test_script_commands__asks_the_gateway_only_for_a_script_that_is_not_compiled)
{
    EXPECT("eval 'return 1' 0", "missing return 1");
    EXPECT("evalsha " RETURN_1 " 0", "missing " RETURN_1);
    attach(RETURN_1, "return 2");
    EXPECT("evalsha " RETURN_1 " 0", "-NOSCRIPT No matching script. Please use EVAL.");
    buf_clear(&attachments);
    attach(RETURN_1, "return 1");
    EXPECT("evalsha " RETURN_1 " 0", ":1");
    fixture.header.attachments = slice_of(NULL, 0);
    EXPECT("evalsha " RETURN_1 " 0", ":1");
    EXPECT("eval 'return 1' 0", ":1");
}

SCRIPT_TEST(test_script_commands__read_only_scripts_cannot_write)
{
    const char *refused = "-ERR Write commands are not allowed from read-only scripts....";
    EXPECT_SCRIPT("eval_ro", "redis.call(\"pfadd\", \"k\")", "0", refused);
    EXPECT_SCRIPT("eval", "#!lua flags=allow-stale,no-writes\nredis.call(\"pfadd\", \"k\")", "0",
                  refused);
    EXPECT_SCRIPT("eval_ro", "#!lua\nreturn 1", "0", "-ERR Can not execute a script with write...");
    EXPECT_SCRIPT("eval", "#!lua flags=x\n", "0", "-ERR Unexpected flag in script shebang: x");
}

SCRIPT_TEST(test_script_commands__a_script_has_the_permissions_of_its_token)
{
    fixture.header.caller = (struct caller){
        .name = slice_of_text("ci"), .role = ROLE_WRITE, .prefix = slice_of_text("ci:")};
    EXPECT_SCRIPT("eval", "return redis.call(\"pfadd\", \"ci:k\")", "0", ":1");
    EXPECT_SCRIPT("eval", "return redis.call(\"pfcount\", \"k\")", "0", "-NOPERM...");
    EXPECT_SCRIPT("eval", "return redis.acl_check_cmd(\"pfadd\", \"k\")", "0", "nil");
    fixture.header.caller.role = ROLE_READ;
    EXPECT_SCRIPT("eval", "return redis.call(\"pfadd\", \"ci:k\")", "0", "-NOPERM...");
}

SCRIPT_TEST(test_script_commands__stores_and_flushes_scripts)
{
    EXPECT("script load 'return +'", "-ERR Error compiling script...");
    EXPECT("script load 'return 1'", RETURN_1);
    EXPECT("script exists " RETURN_1 " other", "[:1, :0]");
    EXPECT("script show " RETURN_1, "return 1");
    EXPECT("script flush", "+OK");
    EXPECT("evalsha " RETURN_1 " 0", "missing " RETURN_1);
    assert_int_equal(fixture.source.counts[RECORD_SYSTEM], 0);
}

SCRIPT_TEST(test_script_commands__generated_scripts_do_not_displace_loaded_ones)
{
    EXPECT("script load 'return 1'", RETURN_1);
    for (int i = 0; i < 2 * POOL_EVALUATED_SCRIPTS_MAX; i++) {
        fixture.source.txn.setting.now_ms++;
        assert_int_equal(strlen(run_line("script keep 'return -%d'", i)), SHA1_HEX_BYTES);
    }
    EXPECT("script exists " RETURN_1, "[:1]");
    // Each pool also has a record of its usage.
    assert_int_equal(fixture.source.counts[RECORD_SYSTEM], POOL_EVALUATED_SCRIPTS_MAX + 1 + 2);
}

SCRIPT_TEST(test_script_commands__a_script_lists_the_keys_that_its_token_can_see)
{
    EXPECT("mset ci:a 1 ci:b 2 other 3", "+OK");
    EXPECT("pexpire ci:b 1", ":1");
    fixture.source.txn.setting.now_ms += 100;
    fixture.header.caller.prefix = slice_of_text("ci:");
    EXPECT_SCRIPT("eval",
                  "redis.call(\"pfadd\", \"ci:c\") "
                  "return {redis.call(\"dbsize\"), redis.call(\"keys\", \"*c\")}",
                  "0", "[:2, [ci:c]]");
    EXPECT_SCRIPT("eval",
                  "local cursor, found = 0, {} repeat "
                  "local page = redis.call(\"scan\", cursor, \"count\", 1, \"type\", \"string\") "
                  "cursor = page[1] found[#found + 1] = page[2][1] until cursor == \"0\" "
                  "table.sort(found) return found",
                  "0", "[ci:a, ci:c]");
}

SCRIPT_TEST(test_script_commands__the_reply_limit_applies_to_the_commands_of_a_script)
{
    fixture.source.txn.output.max = 4096;
    EXPECT("sadd k 0123456789012345678901234567890123456789", ":1");
    EXPECT_SCRIPT("eval", "return #redis.call(\"srandmember\", \"k\", -10)", "0", ":10");
    EXPECT_SCRIPT("eval", "return #redis.call(\"srandmember\", \"k\", -100)", "0",
                  "-ERR the command exceeds a size limit...");
}
