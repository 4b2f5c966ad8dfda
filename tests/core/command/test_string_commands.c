#include "command_test.h"

COMMAND_TEST(test_string_commands__set_follows_its_conditions)
{
    EXPECT("set k 1 xx", "nil");
    EXPECT("set k 1 nx", "+OK");
    EXPECT("set k 2 nx get", "1");
    EXPECT("set k 2 ifeq 0", "nil");
    EXPECT("set k 2 ifeq 1 get", "1");
    EXPECT("set k 3 ifne 2", "nil");
    EXPECT("set k 3 nx xx", "-ERR syntax error");
    EXPECT("msetnx other 1 k 3", ":0");
    EXPECT("mget k other", "[2, nil]");
    EXPECT("delex k ifne 2", ":0");
    EXPECT("delifeq k 2", ":1");
}

COMMAND_TEST(test_string_commands__updates_keep_the_ttl)
{
    EXPECT("set k 1 ex 100", "+OK");
    EXPECT("incrby k 41", ":42");
    EXPECT("incrbyfloat k 0.5", "42.5");
    EXPECT("append k x", ":5");
    EXPECT("setrange k 1 --", ":5");
    EXPECT("set k v keepttl get", "4--5x");
    EXPECT("ttl k", ":100");
    EXPECT("getset k w", "v");
    EXPECT("ttl k", ":-1");
}

COMMAND_TEST(test_string_commands__errors_change_nothing)
{
    EXPECT("mset n 9223372036854775807 empty ''", "+OK");
    size_t writes = fixture.source.writes;
    EXPECT("incr n", "-ERR increment or decrement would overflow");
    EXPECT("incr empty", "-ERR value is not an integer or out of range");
    EXPECT("incrbyfloat empty 1", "-ERR value is not a valid float");
    EXPECT("incrbyfloat n -inf", "-ERR increment would produce NaN or Infinity");
    EXPECT("setrange n 536870912 x", "-ERR string exceeds maximum allowed size...");
    EXPECT("setex n 0 x", "-ERR invalid expire time in 'setex' command");
    EXPECT("mset a 1 b", "-ERR wrong number of arguments for 'mset' command");
    assert_int_equal(fixture.source.writes, writes);
}

COMMAND_TEST(test_string_commands__a_key_may_be_empty_or_have_64_kib)
{
    EXPECT("set '' empty", "+OK");
    EXPECT("get ''", "empty");
    assert_string_equal(run_line("set %065536d long", 1), "+OK");
    assert_string_equal(run_line("mget %065536d %065536d", 1, 2), "[long, nil]");
    assert_non_null(strstr(run_line("get %065537d", 1), "exceeds a size limit"));
}

COMMAND_TEST(test_string_commands__a_full_replica_allows_only_removals)
{
    EXPECT("set k v", "+OK");
    fixture.source.txn.setting.is_full = true;
    EXPECT("append k v", "-OOM ...");
    EXPECT("getdel k", "v");
}

COMMAND_TEST(test_string_commands__lcs_reports_matches)
{
    EXPECT("mset a ohmytext b mynewtext", "+OK");
    EXPECT("lcs a b", "mytext");
    EXPECT("lcs a b idx minmatchlen 4 withmatchlen",
           "[matches, [[[:4, :7], [:5, :8], :4]], len, :6]");
}

COMMAND_TEST(test_string_commands__msetex_sets_all_keys_or_none)
{
    EXPECT("msetex 2 a 1 b 2 nx ex 100", ":1");
    EXPECT("msetex 2 c 3 b 4 nx", ":0");
    EXPECT("msetex 2 a 5 c 6 xx", ":0");
    EXPECT("exists c", ":0");
    EXPECT("msetex 1 a 7 keepttl", ":1");
    EXPECT("msetex 1 b 8", ":1");
    EXPECT("mget a b", "[7, 8]");
    EXPECT("ttl a", ":100");
    EXPECT("ttl b", ":-1");
    EXPECT("msetex 2 a 1 b", "-ERR wrong number of key-value pairs");
}

COMMAND_TEST(test_string_commands__a_past_expiry_time_deletes_the_key)
{
    fixture.source.txn.setting.now_ms = 5000;
    EXPECT("set absent 1 pxat 1", "+OK");
    EXPECT("mset a old b old", "+OK");
    EXPECT("set a new get exat 1", "old");
    EXPECT("msetex 2 b new c new pxat 1", ":1");
    assert_int_equal(fixture.source.counts[RECORD_KEY], 0);
}
