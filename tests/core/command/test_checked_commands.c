#include "command_test.h"
#include "core/txn/idempotency.h"

COMMAND_TEST(test_checked_commands__run_only_if_all_conditions_hold)
{
    EXPECT("hset h f old", ":1");
    EXPECT("checked a 1 h if ':1\r\n' 2 exists h if '$3\r\nnew\r\n' 3 hget h f do 2 del h", ":2");
    EXPECT("checked a 1 h unless '$3\r\nold\r\n' 3 hget h f do 2 del h", ":1");
    EXPECT("checked a 1 h unless '$-1\r\n' 2 get h do 2 del h", ":1");
    EXPECT("checked a 1 h version ffffff-1 do 2 del h", ":1");
    EXPECT("checked a 1 h if '$3\r\nold\r\n' 3 hget h f do 4 hset h f new do 3 expire h 9", "+OK");
    EXPECT("hget h f", "new");
    EXPECT("ttl h", ":9");
}

COMMAND_TEST(test_checked_commands__apply_a_repeated_call_once)
{
    EXPECT("checked a 1 l do 3 rpush l x", "+OK");
    EXPECT("checked a 1 l do 3 rpush l x", "+OK");
    EXPECT("llen l", ":1");
    EXPECT("checked b 1 l do 3 rpush l x", "+OK");
    EXPECT("llen l", ":2");
    fixture.source.txn.setting.now_ms += IDEMPOTENCY_REMEMBER_MS + 1;
    memory_source_run_due(&fixture.source, &fixture.executor);
    assert_int_equal(fixture.source.counts[RECORD_SYSTEM], 0);
}

COMMAND_TEST(test_checked_commands__undo_everything_after_an_error)
{
    EXPECT("checked a 1 z do 4 zadd z 1 m do 4 zadd z x m", "-ERR value is not a valid float");
    EXPECT("checked a 1 z do 4 zadd z 1 m if ':0\r\n' 2 exists z", ":2");
    EXPECT("checked a 1 z do 4 zadd z 1 m do 9 del z", "-ERR syntax error");
    EXPECT("checked a 1 z do 4 zadd z 1 m if x", "-ERR syntax error");
    EXPECT("checked a 1 z do 4 zadd z 1 m do", "-ERR syntax error");
    EXPECT("checked a 2 z", "-ERR syntax error");
    EXPECT("exists z", ":0");
}

COMMAND_TEST(test_checked_commands__grant_no_further_permission)
{
    EXPECT("checked a 1 k do 3 eval 'return 1' 0", "-ERR this command is not allowed...");
    EXPECT("checked a 1 k do 1 flushdb", "-ERR this command is not allowed...");
    EXPECT("checked a 1 k if +OK 3 set k v", "-ERR this command is not allowed...");
    fixture.header.caller.prefix = slice_of_text("own:");
    EXPECT("checked a 1 own:k do 3 set other v", "-NOPERM...");
    EXPECT("checked a 1 own:k unless x 2 get other", "-NOPERM...");
}
