#include "command_test.h"

COMMAND_TEST(test_key_commands__rename_and_copy_keep_the_ttl)
{
    EXPECT("set a 1 px 5000", "+OK");
    EXPECT("rename a a", "+OK");
    EXPECT("rename a b", "+OK");
    EXPECT("rename a b", "-ERR no such key");
    EXPECT("copy b c", ":1");
    EXPECT("copy b c", ":0");
    EXPECT("renamenx b c", ":0");
    EXPECT("pttl c", ":5000");
    EXPECT("del a b c c", ":2");
}

COMMAND_TEST(test_key_commands__an_expired_key_is_absent)
{
    EXPECT("mset a 1 b 2 other precious", "+OK");
    EXPECT("expire a 0", ":1");
    EXPECT("pexpire b 10", ":1");
    EXPECT("pexpire b 20 lt", ":0");
    fixture.source.txn.setting.now_ms += 10;
    EXPECT("rename a other", "-ERR no such key");
    EXPECT("rename b other", "-ERR no such key");
    EXPECT("get other", "precious");
}

COMMAND_TEST(test_key_commands__subcommands_have_their_own_rows)
{
    EXPECT("set a 12", "+OK");
    EXPECT("object ENCODING a", "int");
    EXPECT("memory usage a samples 5", ":3");
    EXPECT("object encoding", "-ERR wrong number of arguments for 'object|encoding' command");
    EXPECT("object nope", "-ERR unknown subcommand 'nope'. Try OBJECT HELP.");
    EXPECT("object help", "[+OBJECT ENCODING key, ...");
}
