// Rule 101: consecutive writes to one key share a transaction, and no client can tell.
#include "command_test.h"
#include "core/executor/runner.h"

static struct txn_source_ops ops;
static bool is_allowed;

static bool may_combine(void *source, struct slice key)
{
    (void)source;
    (void)key;
    return is_allowed;
}

// Runs the lines as one request on an empty database. Returns the number of records written.
static size_t run_pipeline(const char *const *lines, bool combines, struct buf *results)
{
    struct buf program;
    EXPECT("del a b", ":...");
    ops = *fixture.source.txn.setting.ops;
    ops.may_combine = may_combine;
    fixture.source.txn.setting.ops = &ops;
    is_allowed = combines;
    buf_init(&program, RUN_BYTES_MAX);
    program_append_header(&program, &fixture.header);
    for (; *lines != NULL; lines++)
        fixture_append(&program, *lines);
    size_t before = fixture.source.writes;
    struct reply reply = fixture_submit(buf_slice(&program));
    buf_release(&program);
    assert_int_equal(reply.error, ERR_OK);
    buf_init(results, RUN_REPLY_BYTES_MAX);
    buf_append(results, reply.value.bytes, reply.value.length);
    return fixture.source.writes - before;
}

// Checks that combining changes no result. Returns the number of records that it saves.
static size_t records_saved(const char *const *lines)
{
    struct buf alone;
    struct buf combined;
    size_t most = run_pipeline(lines, false, &alone);
    size_t least = run_pipeline(lines, true, &combined);
    assert_true(slice_equal(buf_slice(&alone), buf_slice(&combined)));
    buf_release(&alone);
    buf_release(&combined);
    return most - least;
}

#define SAVED(...) records_saved((const char *const[]){__VA_ARGS__, NULL})

COMMAND_TEST(test_combined_writes__a_run_of_writes_stores_its_key_once)
{
    assert_int_equal(SAVED("hset a x 1", "hset a y 2", "hincrby a x 5", "hgetall a"), 2);
    assert_int_equal(SAVED("rpush a 1", "lpop a", "lpop a", "rpush a 2", "lrange a 0 -1"), 2);
}

COMMAND_TEST(test_combined_writes__another_key_or_a_read_ends_the_run)
{
    assert_int_equal(SAVED("incr a", "incr b", "incr a", "get a", "incr a"), 0);
    assert_int_equal(SAVED("incr a", "rename a b", "incr b"), 0);
}

COMMAND_TEST(test_combined_writes__an_error_reply_does_not_affect_its_neighbors)
{
    assert_int_equal(SAVED("incr a", "lpush a x", "incrby a many", "incr a", "get a"), 1);
    EXPECT("get a", "2");
}

COMMAND_TEST(test_combined_writes__after_a_failure_each_command_runs_alone)
{
    static const char *const lines[] = {"set a first", "setrange a 5000 x", "getset a last", NULL};
    buf_release(&fixture.source.txn.output);
    buf_init(&fixture.source.txn.output, 4096);
    assert_int_equal(records_saved(lines), 0);
    EXPECT("strlen a", ":5001");
}
