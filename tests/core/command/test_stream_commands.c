// tests/process/test_redis_differential.py compares the replies with Redis'. These tests cover what
// it cannot: clocks, blocking, approximate trimming and large streams.
#include "base/check.h"
#include "command_test.h"
#include "sim/tree/verify.h"

#include <stdlib.h>
#include <string.h>

static void set_clock(uint64_t now_ms)
{
    fixture.source.txn.setting.now_ms = now_ms;
}

static void add_entries(int count)
{
    for (int i = 0; i < count; i++)
        run_line("xadd s 1-* n %d", i);
}

COMMAND_TEST(test_stream_commands__ids_grow_when_the_clock_goes_back)
{
    set_clock(5000);
    EXPECT("xadd s * a 1", "5000-0");
    EXPECT("xadd s * a 2", "5000-1");
    set_clock(4000);
    EXPECT("xadd s * a 3", "5000-2");
    set_clock(5001);
    EXPECT("xadd s * a 4", "5001-0");
}

COMMAND_TEST(test_stream_commands__approximate_trimming_removes_hundreds)
{
    add_entries(450);
    EXPECT("xtrim s maxlen ~ 360", ":0");
    EXPECT("xtrim s maxlen ~ 10 limit 150", ":100");
    EXPECT("xtrim s minid ~ 1-250", ":100");
    EXPECT("xadd s maxlen ~ 100 2-0 a 1", "2-0");
    EXPECT("xlen s", ":151");
    EXPECT("xtrim s maxlen ~ 0", ":151");
}

COMMAND_TEST(test_stream_commands__deletion_modes_respect_other_groups)
{
    add_entries(6);
    run_line("xgroup create s first 0");
    run_line("xgroup create s second 0");
    run_line("xreadgroup group first c count 5 streams s >");
    run_line("xreadgroup group second c count 5 streams s >");
    EXPECT("xackdel s first acked ids 3 1-0 1-3 1-5", "[:2, :2, :-1]");
    EXPECT("xackdel s second acked ids 1 1-0", "[:1]");
    EXPECT("xdelex s acked ids 3 1-0 1-1 1-5", "[:-1, :2, :2]");
    EXPECT("xdelex s delref ids 1 1-1", "[:1]");
    EXPECT("xack s second 1-1 1-3", ":1");
    EXPECT("xtrim s maxlen 0 acked", ":1");
    EXPECT("xdelex s ids 1 1-2", "[:1]");
    EXPECT("xtrim s maxlen 1 delref", ":1");
    EXPECT("xack s first 1-2 1-4", ":1");
}

COMMAND_TEST(test_stream_commands__xread_resolves_the_dollar_sign_once)
{
    struct buf expected;
    EXPECT("xadd s 7-1 a 1", "7-1");
    EXPECT("xread block 50 streams s absent other $ $ 3", "blocked 50: nil");
    buf_init(&expected, 256);
    fixture_append(&expected, "xread block 50 streams s absent other 7-1 0-0 3");
    assert_true(slice_equal(fixture.result.retry, buf_slice(&expected)));
    buf_release(&expected);
    EXPECT("xread block 50 streams s 7-1", "blocked 50: nil");
    assert_int_equal(fixture.result.retry.length, 0);
}

COMMAND_TEST(test_stream_commands__a_blocked_consumer_rarely_writes)
{
    set_clock(1000);
    EXPECT("xgroup create s g $ mkstream", "+OK");
    EXPECT("xreadgroup group g c block 0 streams s >", "blocked 0: nil");
    size_t writes = fixture.source.writes;
    set_clock(2000);
    EXPECT("xreadgroup group g c block 0 streams s >", "blocked 0: nil");
    assert_int_equal(fixture.source.writes, writes);
    set_clock(11000);
    EXPECT("xreadgroup group g c block 0 streams s >", "blocked 0: nil");
    EXPECT("xinfo consumers s g", "[[name, c, pending, :0, idle, :0, inactive, :-1]]");
}

COMMAND_TEST(test_stream_commands__entries_are_claimed_after_their_idle_time)
{
    set_clock(1000);
    add_entries(2);
    EXPECT("xgroup create s g 0", "+OK");
    EXPECT("xreadgroup group g a count 1 streams s >", "[[s, [[1-0, [n, 0]]]]]");
    set_clock(1300);
    EXPECT("xreadgroup group g a streams s >", "[[s, [[1-1, [n, 1]]]]]");
    set_clock(1500);
    EXPECT("xautoclaim s g b 500 0", "[0-0, [[1-0, [n, 0]]], []]");
    EXPECT("xpending s g - + 10", "[[1-0, b, :0, :2], [1-1, a, :200, :1]]");
    set_clock(900);
    EXPECT("xpending s g - + 10 a", "[[1-1, a, :0, :1]]");
}

COMMAND_TEST(test_stream_commands__a_large_backlog_is_delivered_whole)
{
    add_entries(10050);
    EXPECT("xgroup create s g 0", "+OK");
    EXPECT("xgroup create s other 0", "+OK");
    run_line("xreadgroup group other a count 3 streams s >");
    run_line("xreadgroup group g b count 20 streams s >");
    run_line("xreadgroup group g a streams s >");
    EXPECT("xpending s g", "[:10050, 1-0, 1-10049, [[a, 10030], [b, 20]]]");
    run_line("xreadgroup group g a streams s 0");
    EXPECT("xpending s g 1-10049 + 1", "[[1-10049, a, :0, :2]]");
    EXPECT("xgroup delconsumer s g b", ":20");
    EXPECT("xgroup destroy s g", ":1");
    EXPECT("xpending s other", "[:3, 1-0, 1-2, [[a, 3]]]");
    EXPECT("xtrim s maxlen 0", ":10050");
    assert_null(verify_collections(memory_source_begin(&fixture.source)));
}

COMMAND_TEST(test_stream_commands__a_reply_above_the_limit_delivers_nothing)
{
    enum { VALUE_BYTES = 4 << 20, ENTRIES = TXN_WRITE_REPLY_BYTES_MAX / VALUE_BYTES + 1 };
    uint8_t *value = memory_zeroed(1, VALUE_BYTES);
    const struct slice words[] = {slice_of_text("xadd"), slice_of_text("s"), slice_of_text("1-*"),
                                  slice_of_text("f"), slice_of(value, VALUE_BYTES)};
    for (int i = 0; i < ENTRIES; i++)
        run_arguments((struct arguments){words, sizeof words / sizeof *words});
    free(value);
    EXPECT("xgroup create s g 0", "+OK");
    EXPECT("xreadgroup group g a streams s >", "-ERR the command exceeds a size limit...");
    assert_non_null(strstr(run_line("xinfo groups s"), "consumers, :0, pending, :0"));
    run_line("xreadgroup group g a count 1 streams s >");
    EXPECT("xpending s g", "[:1, 1-0, 1-0, [[a, 1]]]");
}

COMMAND_TEST(test_stream_commands__xread_plus_returns_the_last_entry)
{
    EXPECT("xread streams s +", "nil");
    EXPECT("xadd s 1-1 a 1", "1-1");
    EXPECT("xadd s 2-1 b 2", "2-1");
    EXPECT("xread count 5 block 0 streams s +", "[[s, [[2-1, [b, 2]]]]]");
    EXPECT("xdel s 2-1", ":1");
    EXPECT("xread streams s +", "[[s, [[1-1, [a, 1]]]]]");
    EXPECT("xdel s 1-1", ":1");
    EXPECT("xread block 7 streams s +", "blocked 7: nil");
    assert_non_null(memmem(fixture.result.retry.bytes, fixture.result.retry.length, "2-1", 3));
    EXPECT("xgroup create s g 0", "+OK");
    EXPECT("xreadgroup group g c streams s +", "-ERR The + ID is meaningless...");
}

COMMAND_TEST(test_stream_commands__xautoclaim_counts_busy_entries_as_attempts)
{
    set_clock(1000000);
    for (int i = 1; i <= 30; i++)
        (void)run_line("xadd s %d-0 f v", i);
    EXPECT("xgroup create s g 0", "+OK");
    (void)run_line("xreadgroup group g first streams s >");
    EXPECT("xack s g 3-0 4-0", ":2");
    EXPECT("xautoclaim s g second 500 0 count 1 justid", "[13-0, [], []]");
    EXPECT("xdel s 15-0", ":1");
    EXPECT("xclaim s g first 0 20-0 idle 600 justid", "[20-0]");
    EXPECT("xautoclaim s g second 500 0 count 2 justid", "[21-0, [20-0], [15-0]]");
    EXPECT("xautoclaim s g second 500 21-0 count 1 justid", "[0-0, [], []]");
}
