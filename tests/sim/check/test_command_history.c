// The checker of Redis transactions accepts a valid history and names each kind of anomaly.

#include "sim/check/command_history.h"
#include "testing.h"

// Begins a transaction that sets a counter to 5, or one that reads the counter.
static uint32_t begin(struct command_history *history, enum model_access access)
{
    struct command_transaction transaction = {
        .writes = access == MODEL_WRITES,
        .step_count = 1,
        .steps = {{.operation = model_operation_find(FAMILY_COUNTER, access),
                   .family = FAMILY_COUNTER,
                   .other = 1,
                   .value = 5}}};
    return command_history_begin(history, &transaction);
}

static void commit(struct command_history *history, uint32_t number, uint32_t position,
                   const char *replies)
{
    command_history_commit(history, number, position, slice_of_text(replies));
}

// Checks and frees the history. `order` has one digit for each entry of the journal. An empty
// `expected` means that the history is valid.
static void expect(struct command_history *history, const char *order, const char *expected)
{
    struct errmsg anomaly = {.text = ""};
    struct buf journal;
    buf_init(&journal, 100);
    for (; *order != '\0'; order++)
        buf_append_u32_be(&journal, (uint32_t)(*order - '0'));
    enum err error = command_history_check(history, buf_slice(&journal), &anomaly);
    buf_release(&journal);
    command_history_free(history);
    assert_string_equal(anomaly.text, expected);
    assert_int_equal(error, *expected == '\0' ? ERR_OK : ERR_MISMATCH);
}

// Returns a history in which T0 was acknowledged as the first write.
static struct command_history *after_one_write(void)
{
    struct command_history *history = command_history_new();
    commit(history, begin(history, MODEL_WRITES), 1, "OK ");
    return history;
}

TEST(test_command_history__a_write_without_a_reply_may_or_may_not_take_effect)
{
    for (int takes_effect = 0; takes_effect <= 1; takes_effect++) {
        struct command_history *history = after_one_write();
        (void)begin(history, MODEL_WRITES);
        commit(history, begin(history, MODEL_READS), 1, "5 ");
        expect(history, takes_effect ? "01" : "0", "");
    }
}

TEST(test_command_history__an_acknowledged_write_takes_effect_exactly_once)
{
    expect(after_one_write(), "00", "T0 took effect twice");
    expect(after_one_write(), "", "T0 was acknowledged but is lost");
    expect(after_one_write(), "01", "T1 took effect but was never sent");
}

TEST(test_command_history__a_refused_write_has_no_effect)
{
    struct command_history *history = after_one_write();
    command_history_refuse(history, begin(history, MODEL_WRITES));
    expect(history, "01", "T1 was refused but took effect");
}

TEST(test_command_history__the_order_agrees_with_real_time)
{
    struct command_history *history = after_one_write();
    commit(history, begin(history, MODEL_READS), 0, "nil ");
    expect(history, "0", "T1 is a stale read");

    history = after_one_write();
    (void)begin(history, MODEL_WRITES);
    expect(history, "10", "T1 precedes a transaction that had ended before it began");

    history = after_one_write();
    commit(history, begin(history, MODEL_READS), 2, "5 ");
    (void)begin(history, MODEL_WRITES);
    expect(history, "02", "T2 precedes a transaction that had ended before it began");
}

TEST(test_command_history__a_read_sees_a_committed_state)
{
    struct command_history *history = after_one_write();
    (void)begin(history, MODEL_WRITES);
    commit(history, begin(history, MODEL_READS), 2, "5 ");
    expect(history, "0", "T2 saw a state that never committed");

    history = after_one_write();
    commit(history, begin(history, MODEL_READS), 1, "6 ");
    expect(history, "0", "T1 returned [6 ] instead of [5 ]");
}
