#include "command_test.h"
#include "core/executor/conditional.h"
#include "core/txn/idempotency.h"

static enum err run_put(const char *text, struct operation_id operation)
{
    struct buf value;
    conditional_begin(&value, operation);
    conditional_append(
        &value, &(struct conditional_step){.kind = STEP_DELETE, .key = slice_of_text("old")});
    conditional_append(&value, &(struct conditional_step){.kind = STEP_PUT,
                                                          .key = slice_of_text("new"),
                                                          .value = slice_of_text(text)});
    struct request request = conditional_request(0, buf_slice(&value));
    struct reply reply;
    fixture.executor.run(fixture.executor.context, memory_source_begin(&fixture.source), &request,
                         &reply);
    buf_release(&value);
    return reply.error;
}

COMMAND_TEST(test_conditional__changes_nothing_if_a_put_finds_no_space)
{
    EXPECT("set old 1", "+OK");
    fixture.source.txn.setting.is_full = true;
    assert_int_equal(run_put("1", (struct operation_id){0}), ERR_FULL);
    EXPECT("mget old new", "[1, nil]");
}

COMMAND_TEST(test_conditional__forgets_an_idempotency_key_after_its_time)
{
    const struct operation_id operation = {.low = 7};
    assert_int_equal(run_put("1", operation), ERR_OK);
    fixture.source.txn.setting.now_ms += IDEMPOTENCY_REMEMBER_MS - 1;
    memory_source_run_due(&fixture.source, &fixture.executor);
    assert_int_equal(run_put("2", operation), ERR_EXISTS);
    fixture.source.txn.setting.now_ms += 2;
    memory_source_run_due(&fixture.source, &fixture.executor);
    assert_int_equal(fixture.source.counts[RECORD_SYSTEM], 0);
    assert_int_equal(run_put("2", operation), ERR_OK);
    EXPECT("get new", "2");
}
