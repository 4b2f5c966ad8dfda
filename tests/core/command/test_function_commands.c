// tests/process/test_redis_differential.py compares the replies and errors with those of Redis.
#include "command_test.h"

#include "adapter/lua/script_lua.h"
#include "core/command/function_store.h"
#include "core/command/script_store.h"
#include "core/executor/executor.h"
#include "model/snapshot_entry.h"

// A library whose only function counts its calls.
#define COUNTER(library, function)                                                                 \
    "'#!lua name=" library "\nlocal n = 0 "                                                        \
    "redis.register_function(\"" function "\", function() n = n + 1 return n end)'"

static struct scripts *scripts;

static int open_functions(void **state)
{
    (void)fixture_open(state);
    fixture.source.txn.setting.keyspace = SCRIPT_STORE_KEYSPACE;
    scripts = executor_scripts(&fixture.executor);
    *scripts = (struct scripts){.engine = script_lua_open(), .time_limit_ms = 200};
    return 0;
}

static int close_functions(void **state)
{
    script_lua_close(&scripts->engine);
    return fixture_close(state);
}

#define FUNCTION_TEST(name) TEST_WITH(name, open_functions, close_functions)

FUNCTION_TEST(test_function_commands__a_library_starts_afresh_when_it_is_loaded_or_evicted)
{
    EXPECT("function load " COUNTER("a", "f"), "a");
    EXPECT("fcall f 0", ":1");
    EXPECT("fcall F 0", ":2");
    EXPECT("function load replace " COUNTER("a", "f"), "a");
    EXPECT("fcall f 0", ":1");
    scripts_forget(scripts);
    EXPECT("fcall f 0", ":1");
    EXPECT("function load replace " COUNTER("a", "g"), "a");
    EXPECT("fcall f 0", "-ERR Function not found");
}

FUNCTION_TEST(test_function_commands__a_runaway_library_is_not_stored)
{
    EXPECT("function load '#!lua name=a\nwhile true do end'", "-ERR the script was stopped...");
    EXPECT("function list", "[]");
}

FUNCTION_TEST(test_function_commands__a_library_cannot_use_data_while_it_is_loaded)
{
    EXPECT("function load '#!lua name=a\nredis.call(\"set\", \"k\", 1)'",
           "-ERR Error registering functions: ERR user_function:2: Script attempted to access...");
    EXPECT("function load '#!lua name=a\nredis.register_function(\"f\", "
           "function() return redis.call(\"incr\", \"k\") end)'",
           "a");
    EXPECT("fcall f 0", ":1");
}

static const char *restore(const struct buf *payload, const char *policy)
{
    const struct slice words[] = {slice_of_text("function"), slice_of_text("restore"),
                                  buf_slice(payload), slice_of_text(policy)};
    return run_arguments((struct arguments){words, 4});
}

FUNCTION_TEST(test_function_commands__restore_changes_everything_or_nothing)
{
    struct buf payload;
    EXPECT("function load " COUNTER("a", "f"), "a");
    EXPECT("function load " COUNTER("b", "g"), "b");
    (void)run_line("function dump");
    struct slice reply = fixture.result.body;
    const uint8_t *start = (const uint8_t *)memchr(reply.bytes, '\n', reply.length) + 1;
    buf_init(&payload, 4096);
    buf_append_slice(&payload, slice_of(start, reply.length - (size_t)(start - reply.bytes) - 2));

    assert_string_equal(restore(&payload, "append"), "-ERR Library a already exists");
    EXPECT("fcall f 0", ":1");
    EXPECT("function flush", "+OK");
    EXPECT("function load " COUNTER("c", "G"), "c");
    assert_string_equal(restore(&payload, "replace"), "-ERR Function g already exists");
    EXPECT("fcall f 0", "-ERR Function not found");
    assert_string_equal(restore(&payload, "flush"), "+OK");
    EXPECT("fcall f 0", ":1");
    EXPECT("function delete c", "-ERR Library not found");
    buf_release(&payload);
}

FUNCTION_TEST(test_function_commands__another_keyspace_asks_the_gateway)
{
    struct buf attachments;
    buf_init(&attachments, 4096);
    buf_append_counted(&attachments, slice_of_text("\1f"));
    buf_append_counted(&attachments, slice_of(NULL, 0));
    fixture.source.txn.setting.keyspace = SCRIPT_STORE_KEYSPACE + 1;
    (void)run_line("fcall f 0");
    assert_int_equal(fixture.result.kind, RESULT_MISSING);
    fixture.header.attachments = buf_slice(&attachments);
    EXPECT("fcall f 0", "-CLUSTERDOWN...");
    buf_release(&attachments);
}

FUNCTION_TEST(test_function_commands__only_unscoped_writers_change_libraries)
{
    EXPECT("function load " COUNTER("a", "f"), "a");
    fixture.header.caller.prefix = slice_of_text("shop:");
    EXPECT("function load replace " COUNTER("a", "f"), "-NOPERM...");
    EXPECT("fcall f 0", ":1");
    fixture.header.caller = (struct caller){.role = ROLE_READ};
    EXPECT("function delete a", "-NOPERM...");
}

TEST(test_function_commands__a_backup_entry_is_in_the_slot_of_its_record)
{
    assert_int_equal(slot_of_key(slice_of_text(SNAPSHOT_LIBRARY_PREFIX "name")), SCRIPT_STORE_SLOT);
}
