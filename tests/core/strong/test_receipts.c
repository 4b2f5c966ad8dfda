// How long the replicas keep the replies that make a gateway's retries safe (rule 26).

#include "base/check.h"
#include "core/strong/replication/intents.h"
#include "scenario.h"
#include "testing.h"

#include <stdlib.h>

enum { ASK_US = 50 * 1000 };

// Pushes a job at P, and returns the request with which the gateway J has popped it.
static struct request push_and_pop(struct strong_bench *bench, const char *key, const char *job)
{
    struct request pop = shard_pop(bench, key, 0);
    (void)scenario_put(bench, key, job);
    assert_int_equal(scenario_result(bench, bench_request(bench, P, &pop)), ERR_OK);
    return pop;
}

TEST(test_receipts__each_replica_asks_the_gateway_until_the_request_has_ended)
{
    struct strong_bench *bench = shard_bench_new();
    (void)push_and_pop(bench, KEY, "job");
    bench_pass(bench, 0);
    bench_pass(bench, ASK_US);
    for (node_id id = P; id <= (node_id)Q; id++)
        assert_int_equal(bench_lose(bench, id, J, MESSAGE_REQUESTS_ASK), 1);
    scenario_report_open_request(bench, B, 0);
    bench_pass(bench, ASK_US);
    assert_true(scenario_is_silent(bench, B, J));
    assert_int_equal(bench_count(bench, Q, J, MESSAGE_REQUESTS_ASK), 1);
    bench_run(bench);
    assert_int_equal(scenario_stored(bench, B, STORE_MARKS), 0);
    bench_free(bench);
}

TEST(test_receipts__an_open_request_keeps_its_reply_when_later_ones_end)
{
    struct strong_bench *bench = shard_bench_new();
    struct request open = push_and_pop(bench, KEY, "first");
    struct request ended = push_and_pop(bench, KEY, "second");
    scenario_report_open_request(bench, P, 1);
    assert_true(bench_gave(bench, bench_request(bench, P, &open), "first"));
    assert_int_equal(bench_error(bench, bench_request(bench, P, &ended)), ERR_UNKNOWN);
    bench_free(bench);
}

TEST(test_receipts__those_of_a_restarted_gateway_are_removed_and_its_retries_refused)
{
    struct strong_bench *bench = shard_bench_new();
    struct request pop = push_and_pop(bench, KEY, "first");
    (void)scenario_put(bench, KEY, "second");
    bench_restart(bench, J);
    group_next_map(bench, EVERYONE, ALL, P);
    assert_int_equal(scenario_result(bench, bench_request(bench, P, &pop)), ERR_UNKNOWN);
    assert_true(shard_reads(bench, B, KEY, "second"));
    assert_int_equal(scenario_stored(bench, B, STORE_MARKS), 0);
    bench_free(bench);
}

TEST(test_receipts__a_node_that_loses_one_slot_keeps_those_of_its_other_slots)
{
    struct strong_bench *bench = scenario_new_spread();
    struct replica_set without_p = bench_set(WITHOUT(P), 0, 0, B);
    (void)push_and_pop(bench, KEY, "moves");
    struct request pop = push_and_pop(bench, ONE, "stays");
    bench_map(bench, EVERYONE, &without_p);
    bench_run(bench);
    bench_restart(bench, P);
    bench_map(bench, EVERYONE, &without_p);
    uint64_t retry = bench_request(bench, P, &pop);
    bench_run(bench);
    assert_true(bench_gave(bench, retry, "stays"));
    bench_free(bench);
}

TEST(test_receipts__large_replies_beyond_the_limit_are_left_out)
{
    enum { REPLY_BYTES = RECEIPTS_BYTES_MAX / 2 };
    uint8_t *bytes = memory_zeroed(1, REPLY_BYTES);
    struct receipts receipts;
    struct list list;
    struct reply reply;
    list_init(&list);
    receipts_init(&receipts);
    struct receipt_data data = {.number = 1, .reply = slice_of(bytes, REPLY_BYTES)};
    for (; data.number <= 2; data.number++)
        assert_int_equal(receipts_add(&receipts, &list, &data)->data.reply.length, REPLY_BYTES);
    const struct receipt *emptied = receipts_add(&receipts, &list, &data);
    assert_ptr_equal(receipts_find(&receipts, data.gateway, data.number, data.slot), emptied);
    assert_int_equal(emptied->data.reply.length, 0);
    assert_int_not_equal(reply_decode(emptied->data.reply, &reply), ERR_OK);
    data = (struct receipt_data){.number = 4, .reply = slice_of(bytes, 10)};
    assert_int_equal(receipts_add(&receipts, &list, &data)->data.reply.length, 10);
    receipts_release(&receipts);
    assert_int_equal(receipts.bytes, 0);
    free(bytes);
}

// A node stores a receipt again if it receives it after it has forgotten its gateway.
TEST(test_receipts__one_that_is_stored_twice_is_removed_twice)
{
    struct strong_bench *bench = shard_bench_new();
    struct bench_node *node = bench->nodes[B];
    struct buf note;
    buf_init(&note, VALUE_BYTES_MAX);
    receipt_encode(&note, &(struct receipt_data){.gateway.store_id = UINT64_MAX, .number = 1});
    for (unsigned i = 0; i < 2; i++)
        (void)intents_write(&node->strong.replication.intents, &node->effects, NOTE_RECEIPTS,
                            buf_slice(&note));
    buf_release(&note);
    (void)effects_token(&node->effects, EFFECT_DATA);
    bench_absorb(bench, B);
    bench_run(bench);
    assert_int_equal(scenario_stored(bench, B, STORE_MARKS), 2);
    bench_restart(bench, B);
    scenario_map(bench, ALL, bench_set(ALL, 0, 0, P));
    bench_run(bench);
    assert_int_equal(scenario_stored(bench, B, STORE_MARKS), 0);
    bench_free(bench);
}
