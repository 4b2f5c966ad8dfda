// A large record crosses the line once: whoever has it already is only asked to acknowledge it.
#include "strong_bench.h"

#include "base/check.h"
#include "testing.h"

#include <stdlib.h>

#define KEY BENCH_TAG "k"

enum { P = 1, B = 2, AGAIN_US = 61 * 1000 };

static struct strong_bench *two(void)
{
    struct strong_bench *bench = bench_new(2);
    struct replica_set set = bench_set(node_bit(P) | node_bit(B), 0, 0, P);
    bench_map(bench, set.in_sync, &set);
    bench_run(bench);
    return bench;
}

static uint64_t put_large(struct strong_bench *bench)
{
    static char value[RECORD_LARGE_BYTES + 1];
    memset(value, 'v', sizeof value - 1);
    return bench_put(bench, P, KEY, value);
}

// A large record that both have.
static void put_large_at_both(struct strong_bench *bench)
{
    put_large(bench);
    bench_deliver_kind(bench, P, B, MESSAGE_INV);
    bench_durable(bench, P);
    bench_durable(bench, B);
}

// All that is on its way is lost, and B is the primary now: it asks P whether it has the record.
static void take_over(struct strong_bench *bench)
{
    struct replica_set set = bench_set(node_bit(P) | node_bit(B), 0, 0, B);
    bench_lose_all(bench);
    bench_map(bench, set.in_sync, &set);
    bench_run_until(bench, B, P, MESSAGE_INV_AGAIN);
}

TEST(test_invalidate__sends_no_large_record_twice_to_who_has_it)
{
    struct strong_bench *bench = two();
    uint64_t put = put_large(bench);
    bench_deliver_kind(bench, P, B, MESSAGE_INV);
    bench_durable(bench, P);
    for (unsigned i = 0; i < 3; i++) { // B's disk is slow
        bench_pass(bench, AGAIN_US);
        assert_int_equal(bench_count(bench, P, B, MESSAGE_INV), 0);
        assert_int_equal(bench_deliver(bench, P, B), 1);
        assert_int_equal(bench_count(bench, B, P, MESSAGE_INV_WANT), 0);
    }
    assert_int_equal(bench_error(bench, put), ERR_COUNT);
    bench_run(bench);
    assert_int_equal(bench_error(bench, put), ERR_OK);
    bench_free(bench);
}

TEST(test_invalidate__sends_a_lost_record_to_who_wants_it)
{
    struct strong_bench *bench = two();
    uint64_t put = put_large(bench);
    assert_int_equal(bench_lose(bench, P, B, MESSAGE_INV), 1);
    bench_live(bench, 1, AGAIN_US);
    assert_int_equal(bench_error(bench, put), ERR_OK);
    bench_free(bench);
}

// Of two copies the second could be taken after the record's commit, over a newer one.
TEST(test_invalidate__sends_one_copy_for_all_wishes_of_a_round)
{
    struct strong_bench *bench = two();
    put_large(bench);
    bench_lose(bench, P, B, MESSAGE_INV);
    bench_pass(bench, AGAIN_US);
    bench_deliver_kind(bench, P, B, MESSAGE_INV_AGAIN);
    struct bench_message *early = bench_take(bench, B, P, MESSAGE_INV_WANT);
    bench_pass(bench, AGAIN_US);
    bench_deliver_kind(bench, P, B, MESSAGE_INV_AGAIN);
    bench_deliver_kind(bench, B, P, MESSAGE_INV_WANT);
    assert_int_equal(bench_count(bench, P, B, MESSAGE_INV), 1);
    bench_hand(bench, B, P, early);
    assert_int_equal(bench_count(bench, P, B, MESSAGE_INV), 1);
    bench_free(bench);
}

// Each replica acknowledges again in a new epoch; the record itself stays where it is.
TEST(test_invalidate__takes_over_without_sending_records_again)
{
    struct strong_bench *bench = two();
    put_large_at_both(bench);
    take_over(bench);
    assert_int_equal(bench_count(bench, B, P, MESSAGE_INV), 0);
    bench_deliver(bench, B, P);
    assert_int_equal(bench_count(bench, P, B, MESSAGE_INV_WANT), 0);
    assert_int_equal(bench_count(bench, P, B, MESSAGE_ACK), 1);
    bench_run(bench);
    assert_null(bench_flight(bench, B, KEY));
    assert_null(bench_flight(bench, P, KEY));
    bench_free(bench);
}

// One that had committed before the map changed has no flight any more, but the record.
TEST(test_invalidate__finds_a_committed_record_in_the_store)
{
    struct strong_bench *bench = two();
    put_large_at_both(bench);
    bench_deliver_kind(bench, B, P, MESSAGE_ACK);
    assert_null(bench_flight(bench, P, KEY));
    take_over(bench); // VAL is lost too: only P knows of the commit
    bench_deliver(bench, B, P);
    assert_int_equal(bench_count(bench, P, B, MESSAGE_INV_WANT), 0);
    bench_run(bench);
    assert_null(bench_flight(bench, B, KEY));
    bench_free(bench);
}

// To take it again the store is looked at once more, for when it expired before.
TEST(test_invalidate__takes_again_the_record_that_it_found)
{
    struct strong_bench *bench = two();
    const struct request expires = {.kind = REQUEST_PUT,
                                    .key = slice_of_text(BENCH_TAG "other"),
                                    .value = slice_of_text("other"),
                                    .expiry_ms = REQUEST_EXPIRY_MS_MAX};
    bench_request(bench, P, &expires);
    bench_run(bench);
    put_large_at_both(bench);
    bench_deliver_kind(bench, B, P, MESSAGE_ACK);
    take_over(bench);
    bench_deliver(bench, B, P);
    const struct flight *again = bench_flight(bench, P, KEY);
    assert_int_equal(again->record.value.length, RECORD_LARGE_BYTES);
    assert_int_equal(again->record.value.bytes[0], 'v');
    bench_run(bench);
    bench_free(bench);
}
