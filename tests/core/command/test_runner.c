#include "command_test.h"
#include "core/executor/runner.h"

static struct buf program;
static struct cursor results;

static void begin(void)
{
    buf_init(&program, RUN_BYTES_MAX);
    program_append_header(&program, &fixture.header);
}

static enum err submit(void)
{
    struct reply reply = fixture_submit(buf_slice(&program));
    buf_release(&program);
    results = cursor_of(reply.value);
    return reply.error;
}

static struct slice next_result(enum result_kind kind)
{
    struct result result;
    assert_true(result_next(&results, &result));
    assert_int_equal(result.kind, kind);
    return result.body;
}

static void expect_reply(const char *text)
{
    assert_true(slice_equal(next_result(RESULT_REPLY), slice_of_text(text)));
}

COMMAND_TEST(test_runner__stops_before_a_later_transaction_that_fails)
{
    fixture.source.txn.setting.reach = TXN_ONE_SLOT;
    fixture.source.txn.setting.slot = slot_of_key(slice_of_text("a"));
    begin();
    fixture_append(&program, "incr a");
    fixture_append(&program, "get a");
    fixture_append(&program, "mset a 5 b 5");
    fixture_append(&program, "incr a");
    assert_int_equal(submit(), ERR_OK);
    expect_reply(":1\r\n");
    expect_reply("$1\r\n1\r\n");
    assert_int_equal(cursor_finish(&results), ERR_OK);
    EXPECT("mset a 5 b 5", "-CROSSSLOT ...");
    EXPECT("get a", "1");
}

COMMAND_TEST(test_runner__leaves_a_write_to_the_primary)
{
    fixture.source.txn.setting.may_write = false;
    EXPECT("set a 1", "retry");
}

COMMAND_TEST(test_runner__stops_when_the_replies_are_large)
{
    assert_string_equal(run_line("setrange a %u x", RUNNER_REQUEST_BYTES - 1), ":1048576");
    begin();
    fixture_append(&program, "get a");
    fixture_append(&program, "get a");
    assert_int_equal(submit(), ERR_OK);
    (void)next_result(RESULT_REPLY);
    assert_int_equal(cursor_finish(&results), ERR_OK);
}

static void submit_multi(const struct watch *watch)
{
    struct buf watches;
    buf_init(&watches, VALUE_BYTES_MAX);
    watch_append(&watches, watch);
    begin();
    program_append_multi(&program, buf_slice(&watches), 2);
    fixture_append(&program, "incr a");
    fixture_append(&program, "incr a");
    buf_release(&watches);
    assert_int_equal(submit(), ERR_OK);
}

COMMAND_TEST(test_runner__multi_runs_only_if_the_watched_keys_are_unchanged)
{
    struct watch watch = {.key = slice_of_text("w"), .stamp = {.counter = fixture.source.deleted}};
    submit_multi(&watch);
    struct cursor replies = cursor_of(next_result(RESULT_REPLIES));
    assert_true(slice_equal(result_next_reply(&replies), slice_of_text(":1\r\n")));
    assert_true(slice_equal(result_next_reply(&replies), slice_of_text(":2\r\n")));
    EXPECT("set w 1", "+OK");
    EXPECT("del w", ":1");
    submit_multi(&watch);
    (void)next_result(RESULT_CONFLICT);
    EXPECT("get a", "2");
}

COMMAND_TEST(test_runner__a_truncated_multi_writes_nothing)
{
    begin();
    program_append_multi(&program, slice_of(NULL, 0), 2);
    fixture_append(&program, "set a 1");
    assert_int_equal(submit(), ERR_INVALID);
    EXPECT("exists a", ":0");
}

COMMAND_TEST(test_runner__a_later_command_does_not_hide_a_reply_that_was_too_large)
{
    EXPECT("setrange large 5000 x", ":5001");
    buf_release(&fixture.source.txn.output);
    buf_init(&fixture.source.txn.output, 4096);
    begin();
    program_append_multi(&program, slice_of(NULL, 0), 3);
    fixture_append(&program, "set a 1");
    fixture_append(&program, "get large");
    fixture_append(&program, "lcs a a");
    assert_int_equal(submit(), ERR_OK);
    assert_int_equal(next_result(RESULT_FAILED).bytes[0], ERR_TOO_LARGE);
    EXPECT("exists a", ":0");
}
