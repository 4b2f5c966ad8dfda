// Writes that a client repeats by their operation id after somebody else has written: they have no
// effect, and are answered as they were, whoever is the primary by then.

#include "broken_rule.h"
#include "node_bench.h"
#include "testing.h"

static enum err ask(struct node_bench *bench, unsigned number, enum request_kind kind,
                    const char *key, const char *value, uint64_t id, bool *existed)
{
    struct request request = {.kind = kind,
                              .key = slice_of_text(key),
                              .value = slice_of_text(value),
                              .item.operation = {.high = id, .low = id * 7}};
    uint64_t handle = node_bench_ask(bench, number, &request);
    enum err error = node_bench_await(bench, handle);
    if (existed != NULL)
        *existed = bench->replies[handle - 1].existed;
    return error;
}

static void put(struct node_bench *bench, const char *key, const char *value, uint64_t id,
                bool existed)
{
    bool did;
    assert_int_equal(ask(bench, 1, REQUEST_PUT, key, value, id, &did), ERR_OK);
    assert_int_equal(did, existed);
}

static void remove_key(struct node_bench *bench, const char *key, uint64_t id)
{
    bool did;
    assert_int_equal(ask(bench, 1, REQUEST_DELETE, key, "", id, &did), ERR_OK);
    assert_true(did);
    // Until the certificate is gone.
    node_bench_run(bench, 300 * BENCH_MS);
}

// NULL: there is no such key.
static void await_state(struct node_bench *bench, const char *key, const char *value)
{
    uint64_t read = node_bench_read(bench, 1, key, CONSISTENCY_STRONG);
    assert_int_equal(node_bench_await(bench, read), value == NULL ? ERR_NOT_FOUND : ERR_OK);
    assert_true(value == NULL || node_bench_gave(bench, read, value));
}

// What three clients did, each in another way undone by who came after, and repeated now.
static void prepare(struct node_bench *bench, const char *const keys[3])
{
    put(bench, keys[0], "first", 1, false);
    put(bench, keys[0], "second", 0, true);
    put(bench, keys[1], "first", 2, false);
    remove_key(bench, keys[1], 0);
    put(bench, keys[2], "first", 0, false);
    remove_key(bench, keys[2], 3);
    put(bench, keys[2], "second", 0, false);
}

static void repeat(struct node_bench *bench, const char *const keys[3])
{
    put(bench, keys[0], "first", 1, false);
    put(bench, keys[1], "first", 2, false);
    remove_key(bench, keys[2], 3);
    await_state(bench, keys[0], "second");
    await_state(bench, keys[1], NULL);
    await_state(bench, keys[2], "second");
}

TEST(test_repeats__undo_nothing)
{
    struct node_bench *bench = node_bench_new(3);
    const char *const keys[3] = {"a", "b", "c"};
    prepare(bench, keys);
    repeat(bench, keys);
    // The key is no one's: another operation of the same kind is done.
    put(bench, "b", "third", 4, false);
    await_state(bench, "b", "third");
    node_bench_free(bench);
}

// Each primary in turn is killed, and all are started again.
TEST(test_repeats__undo_nothing_at_later_primaries)
{
    struct node_bench *bench = node_bench_new(3);
    const char *const keys[3] = {"a", "b", "c"};
    prepare(bench, keys);
    for (unsigned number = 2; number <= 3; number++) {
        node_bench_kill(bench, number);
        node_bench_run(bench, 3 * BENCH_SECOND);
        repeat(bench, keys);
        node_bench_start(bench, number);
        node_bench_run(bench, 5 * BENCH_SECOND);
    }
    for (unsigned number = 1; number <= 3; number++)
        node_bench_kill(bench, number);
    for (unsigned number = 1; number <= 3; number++)
        node_bench_start(bench, number);
    node_bench_run(bench, 8 * BENCH_SECOND);
    repeat(bench, keys);
    node_bench_free(bench);
}

// It was away while all that happened, and is the only one left.
TEST(test_repeats__undo_nothing_at_who_joined_since)
{
    struct node_bench *bench = node_bench_new(3);
    const char *const keys[3] = {"a", "b", "c"};
    node_bench_kill(bench, 3);
    node_bench_run(bench, 3 * BENCH_SECOND);
    prepare(bench, keys);
    node_bench_start(bench, 3);
    node_bench_run(bench, 8 * BENCH_SECOND);
    assert_int_equal(node_bench_slots(bench, 3), SLOTS);
    node_bench_change(bench, 3, CHANGE_FAIL, 1);
    node_bench_change(bench, 3, CHANGE_FAIL, 2);
    node_bench_run(bench, 3 * BENCH_SECOND);
    assert_int_equal(node_bench_primary(bench, 3, "a"), 3);
    repeat(bench, keys);
    node_bench_free(bench);
}

// Several that wait for one key go out as one record, which remembers them all.
TEST(test_repeats__of_a_crowd_undo_nothing)
{
    struct node_bench *bench = node_bench_new(3);
    uint64_t handles[5];
    for (uint64_t i = 0; i < 5; i++) {
        struct request request = {.kind = REQUEST_PUT,
                                  .key = slice_of_text("a"),
                                  .value = slice_of_text("crowd"),
                                  .item.operation = {.high = i + 1, .low = 9}};
        handles[i] = node_bench_ask(bench, 1, &request);
    }
    for (unsigned i = 0; i < 5; i++)
        assert_int_equal(node_bench_await(bench, handles[i]), ERR_OK);
    assert_int_equal(ask(bench, 2, REQUEST_PUT, "a", "last", 0, NULL), ERR_OK);
    for (uint64_t i = 0; i < 5; i++) {
        struct request request = {.kind = REQUEST_PUT,
                                  .key = slice_of_text("a"),
                                  .value = slice_of_text("crowd"),
                                  .item.operation = {.high = i + 1, .low = 9}};
        assert_int_equal(node_bench_await(bench, node_bench_ask(bench, 3, &request)), ERR_OK);
    }
    await_state(bench, "a", "last");
    node_bench_free(bench);
}

static void replace_with_confirmation(struct buf *packet)
{
    struct message message;
    struct buf reply;
    buf_init(&reply, MESSAGE_BYTES_MAX);
    reply_encode(&reply, &(struct reply){.error = ERR_CONFIRM});
    assert_int_equal(message_decode(buf_slice(packet), &message), ERR_OK);
    message.answer.reply = buf_slice(&reply);
    buf_clear(packet);
    message_encode(packet, &message);
    buf_release(&reply);
}

// The primary answers every attempt by asking whether the client still waits (rule 55).
static bool confirmations_renew_a_deadline_forever(void)
{
    struct node_bench *bench = node_bench_new(3);
    bench->held_kind = MESSAGE_ANSWER;
    uint64_t put = node_bench_put(bench, 1, node_bench_key_of(bench, 2), "1");
    for (unsigned round = 0; round < 3000; round++) {
        node_bench_run(bench, 1);
        for (size_t i = 0; i < bench->held_count; i++)
            replace_with_confirmation(&bench->held[i].bytes);
        node_bench_deliver_held(bench);
        bench->held_kind = MESSAGE_ANSWER;
    }
    bool is_pending = node_bench_error(bench, put) == ERR_COUNT;
    node_bench_free(bench);
    return is_pending;
}

TEST_WITH(test_repeats__confirmations_are_limited, NULL, broken_rule_mend)
{
    assert_false(confirmations_renew_a_deadline_forever());
    (void)broken_rule_goes_wrong(RULE_BOUND_CONFIRMATIONS, confirmations_renew_a_deadline_forever);
}
