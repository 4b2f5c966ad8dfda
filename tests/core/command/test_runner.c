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

static size_t submit_and_count(void)
{
    size_t count = 0;
    assert_int_equal(submit(), ERR_OK);
    for (struct result result; result_next(&results, &result); count++)
        assert_int_equal(result.kind, RESULT_REPLY);
    return count;
}

// Runs a pipeline of writes (w), small reads (r) and large reads (R).
static size_t count_answered(const char *pipeline)
{
    begin();
    for (const char *kind = pipeline; *kind != '\0'; kind++)
        fixture_append(&program, *kind == 'w' ? "incr n" : *kind == 'r' ? "get n" : "get large");
    return submit_and_count();
}

COMMAND_TEST(test_runner__separates_large_reads_from_writes_unless_that_costs_a_commit)
{
    (void)run_line("setrange large %u x", RUNNER_LOGGED_READ_BYTES);
    assert_int_equal(count_answered("rwr"), 3);
    assert_int_equal(count_answered("wrRr"), 2);
    assert_int_equal(count_answered("Rrw"), 2);
    assert_int_equal(count_answered("wRRwrR"), 5);
    EXPECT("get n", "4");
}

static enum err grant(void *source, const struct txn_demand *demand, struct txn_excess *excess)
{
    (void)source;
    (void)demand;
    (void)excess;
    return ERR_OK;
}

static uint64_t bytes_of_one_request(uint64_t account_bytes)
{
    static struct memory_account account;
    struct txn *txn = memory_source_begin(&fixture.source);
    struct reply reply;
    memory_account_init(&account, account_bytes);
    txn_set_account(txn, &account, grant);
    begin();
    for (int i = 0; i < 1024; i++)
        fixture_append(&program, "copy a b replace");
    const struct request request = {.kind = REQUEST_RUN, .value = buf_slice(&program)};
    fixture.executor.run(fixture.executor.context, txn, &request, &reply);
    buf_release(&program);
    return txn->request_bytes;
}

COMMAND_TEST(test_runner__the_work_of_a_request_grows_with_the_memory)
{
    EXPECT("setrange a 9999 x", ":10000");
    assert_int_equal((bytes_of_one_request(144 << 20) + (1 << 19)) >> 20, 1);
    assert_int_equal((bytes_of_one_request(MEMORY_ACCOUNT_BYTES_MAX) + (1 << 19)) >> 20, 8);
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
