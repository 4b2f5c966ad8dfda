// Changes of several keys in one step: all or nothing, once, and at every node.

#include "base/check.h"
#include "broken_rule.h"
#include "group_bench.h"
#include "testing.h"

#include <stdlib.h>

static void assert_both(struct strong_bench *bench, node_id id, const char *value)
{
    assert_true(bench_gave(bench, bench_read(bench, id, ONE), value));
    assert_true(bench_gave(bench, bench_read(bench, id, TWO), value));
}

TEST(test_group__is_read_everywhere)
{
    struct strong_bench *bench = group_bench_new();
    uint64_t put = group_put_both(bench, "new");
    assert_int_equal(bench_count(bench, P, B, MESSAGE_INV_GROUP), 1);
    assert_int_equal(bench_count(bench, P, B, MESSAGE_INV), 0);
    bench_run(bench);
    assert_int_equal(bench_error(bench, put), ERR_OK);
    for (node_id id = P; id <= (node_id)Q; id++) {
        assert_both(bench, id, "new");
        assert_int_equal(bench_kept(bench, id), 2);
    }
    bench_free(bench);
}

TEST(test_group__is_not_done_if_a_guard_does_not_hold)
{
    struct strong_bench *bench = group_bench_new();
    struct buf parts;
    group_put_both(bench, "old");
    bench_run(bench);
    buf_init(&parts, PARTS_BYTES_MAX);
    group_add_put(&parts, ONE, EDIT_NONE, "new");
    group_add_part(&parts, GROUP_GUARD,
                   &(struct request){.kind = REQUEST_READ,
                                     .key = slice_of_text(TWO),
                                     .condition = CONDITION_ABSENT});
    uint64_t guarded = group_send(bench, P, &parts, &(struct request){0});
    assert_int_equal(bench_error(bench, guarded), ERR_MISMATCH);
    assert_both(bench, P, "old");
    bench_free(bench);
}

TEST(test_group__waits_for_each_of_its_keys)
{
    struct strong_bench *bench = group_bench_new();
    uint64_t alone = bench_put(bench, P, TWO, "alone");
    uint64_t both = group_put_both(bench, "both");
    uint64_t behind = bench_put(bench, P, TWO, "behind");
    assert_int_equal(bench_count(bench, P, B, MESSAGE_INV_GROUP), 0);
    bench_run(bench);
    assert_int_equal(bench_error(bench, alone), ERR_OK);
    assert_int_equal(bench_error(bench, both), ERR_OK);
    assert_int_equal(bench_error(bench, behind), ERR_OK);
    assert_true(bench_gave(bench, bench_read(bench, Q, ONE), "both"));
    assert_true(bench_gave(bench, bench_read(bench, Q, TWO), "behind"));
    bench_free(bench);
}

// Its answer is lost with the primary; the next one is asked again.
TEST(test_group__counts_once)
{
    struct strong_bench *bench = group_bench_new();
    const struct request first = {.operation = {5, 6}};
    const struct request again = {.operation = {5, 6}, .first_epoch = bench->map.epoch};
    for (unsigned tries = 0; tries < 2; tries++) {
        struct buf parts;
        buf_init(&parts, PARTS_BYTES_MAX);
        group_add_put(&parts, ONE, EDIT_ADD, "1");
        group_add_put(&parts, TWO, EDIT_APPEND, "x");
        uint64_t asked =
            group_send(bench, tries == 0 ? P : Q, &parts, tries == 0 ? &first : &again);
        if (tries == 0) {
            bench_deliver_kind(bench, P, B, MESSAGE_INV_GROUP);
            bench_lose_all(bench);
            group_next_map(bench, ALL & ~node_bit(P), ALL & ~node_bit(P), Q);
        }
        bench_run(bench);
        if (tries == 1)
            assert_int_equal(bench_error(bench, asked), ERR_OK);
    }
    assert_true(bench_gave(bench, bench_read(bench, B, ONE), "1"));
    assert_true(bench_gave(bench, bench_read(bench, B, TWO), "x"));
    bench_free(bench);
}

// P sends a group and dies; B has the first message of it, Q has none, and is the next primary.
static bool is_torn_by_a_takeover(void)
{
    struct strong_bench *bench = group_bench_new();
    group_put_both(bench, "old");
    bench_run(bench);
    struct buf parts;
    buf_init(&parts, PARTS_BYTES_MAX);
    group_add_put(&parts, ONE, EDIT_NONE, "new");
    group_add_put(&parts, TWO, EDIT_NONE, "new");
    group_send(bench, P, &parts, &(struct request){.operation = {2, 2}});
    enum message_kind kind =
        bench_count(bench, P, B, MESSAGE_INV_GROUP) > 0 ? MESSAGE_INV_GROUP : MESSAGE_INV;
    bench_deliver_kind(bench, P, B, kind);
    bench_lose_all(bench);
    group_next_map(bench, ALL & ~node_bit(P), ALL & ~node_bit(P), Q);
    bench_run(bench);
    bool one = bench_gave(bench, bench_read(bench, Q, ONE), "new");
    bool two = bench_gave(bench, bench_read(bench, Q, TWO), "new");
    bench_free(bench);
    return one != two;
}

TEST(test_group__is_taken_over_as_a_whole)
{
    assert_false(is_torn_by_a_takeover());
    broken_rule_goes_wrong(RULE_WHOLE_GROUPS, is_torn_by_a_takeover);
}

// Q goes down with the group in flight, which nobody else has. What is written meanwhile must not
// rest on half of it when Q comes back.
TEST(test_group__nothing_is_ordered_beside_one_that_may_have_a_group)
{
    struct strong_bench *bench = group_bench_new();
    group_put_both(bench, "old");
    bench_run(bench);
    struct buf parts;
    buf_init(&parts, PARTS_BYTES_MAX);
    group_add_put(&parts, ONE, EDIT_NONE, "new");
    group_add_put(&parts, TWO, EDIT_NONE, "new");
    group_send(bench, P, &parts, &(struct request){.operation = {2, 2}});
    bench_deliver_kind(bench, P, Q, MESSAGE_INV_GROUP);
    bench_durable(bench, Q);
    bench_lose_all(bench);
    group_next_map(bench, node_bit(B), ALL, B);
    uint64_t put = bench_put(bench, B, ONE, "other");
    bench_run(bench);
    assert_int_equal(bench_error(bench, put), ERR_COUNT);
    assert_null(bench_flight(bench, B, ONE));
    group_next_map(bench, node_bit(B) | node_bit(Q), ALL & ~node_bit(P), B);
    bench_run(bench);
    assert_int_equal(bench_error(bench, put), ERR_OK);
    assert_true(bench_gave(bench, bench_read(bench, Q, ONE), "other"));
    assert_true(bench_gave(bench, bench_read(bench, Q, TWO), "new"));
    bench_free(bench);
}

// What P ordered first commits.
static void commit_first(struct strong_bench *bench)
{
    bench_durable(bench, P);
    for (node_id id = B; id <= (node_id)Q; id++) {
        while (bench_count(bench, P, id, MESSAGE_VAL) > 0)
            bench_deliver_kind(bench, P, id, MESSAGE_VAL);
        if (bench_count(bench, P, id, MESSAGE_INV) > 0)
            bench_deliver_kind(bench, P, id, MESSAGE_INV);
        bench_durable(bench, id);
        bench_deliver(bench, id, P);
    }
}

// Writes follow each other on both keys, and one of them always is in flight.
static bool waits_for_ever(void)
{
    enum { ROUNDS = 40, PASS_US = 10 };
    struct strong_bench *bench = group_bench_new();
    uint64_t last[2];
    bench_put(bench, P, ONE, "busy");
    bench_put(bench, P, TWO, "busy");
    uint64_t both = group_put_both(bench, "both");
    for (unsigned i = 0; i < ROUNDS; i++) {
        bench_pass(bench, PASS_US);
        last[i % 2] = bench_put(bench, P, i % 2 == 0 ? ONE : TWO, "behind");
        commit_first(bench);
    }
    bool waits =
        bench_error(bench, both) == ERR_COUNT && bench_count(bench, P, B, MESSAGE_INV_GROUP) == 0;
    bench_run(bench);
    assert_int_equal(bench_error(bench, both), ERR_OK);
    assert_int_equal(bench_error(bench, last[0]), ERR_OK);
    assert_int_equal(bench_error(bench, last[1]), ERR_OK);
    bench_free(bench);
    return waits;
}

TEST(test_group__is_not_overtaken_for_ever)
{
    assert_false(waits_for_ever());
    broken_rule_goes_wrong(RULE_TURNS, waits_for_ever);
}

TEST(test_group__changes_nothing_if_a_replica_is_full)
{
    struct strong_bench *bench = group_bench_new();
    struct buf parts;
    group_put_both(bench, "old");
    bench_run(bench);
    strong_on_room(&bench->nodes[P]->strong, Q, true);
    buf_init(&parts, PARTS_BYTES_MAX);
    group_add_part(&parts, GROUP_REQUEST,
                   &(struct request){.kind = REQUEST_DELETE, .key = slice_of_text(ONE)});
    group_add_put(&parts, TWO, EDIT_NONE, "new");
    uint64_t moved = group_send(bench, P, &parts, &(struct request){0});
    bench_run(bench);
    assert_int_equal(bench_error(bench, moved), ERR_FULL);
    assert_both(bench, B, "old");
    bench_free(bench);
}

// Commits `parts` at P, makes Q the primary, and retries the same operation there.
static uint64_t retry_after_failover(struct strong_bench *bench, struct buf *parts)
{
    struct request request = {.operation = {7, 8}};
    struct buf copy;
    buf_init(&copy, PARTS_BYTES_MAX);
    buf_append_slice(&copy, buf_slice(parts));
    group_send(bench, P, &copy, &request);
    bench_run(bench);
    request.first_epoch = bench->map.epoch;
    group_next_map(bench, ALL & ~node_bit(P), ALL & ~node_bit(P), Q);
    uint64_t retry = group_send(bench, Q, parts, &request);
    bench_run(bench);
    return retry;
}

TEST(test_group__retry_returns_the_result_of_an_increment)
{
    struct strong_bench *bench = group_bench_new();
    struct buf parts;
    struct reply reply;
    group_put_both(bench, "40");
    bench_run(bench);
    buf_init(&parts, PARTS_BYTES_MAX);
    group_add_put(&parts, ONE, EDIT_ADD, "2");
    uint64_t retry = retry_after_failover(bench, &parts);
    assert_int_equal(bench_error(bench, retry), ERR_OK);
    struct cursor replies = cursor_of(buf_slice(&bench_answer(bench, retry)->value));
    assert_true(group_reply_next(&replies, &reply));
    assert_true(slice_equal(reply.value, slice_of_text("42")));
    bench_free(bench);
}

// The stored records do not show what the first attempt read, or what an intermediate result was.
TEST(test_group__retry_is_unknown_if_a_reply_cannot_be_rebuilt)
{
    for (unsigned reads = 0; reads < 2; reads++) {
        struct strong_bench *bench = group_bench_new();
        struct buf parts;
        buf_init(&parts, PARTS_BYTES_MAX);
        group_add_put(&parts, ONE, EDIT_ADD, "1");
        if (reads)
            group_add_part(&parts, GROUP_REQUEST,
                           &(struct request){.kind = REQUEST_READ, .key = slice_of_text(TWO)});
        else
            group_add_put(&parts, ONE, EDIT_ADD, "1");
        assert_int_equal(bench_error(bench, retry_after_failover(bench, &parts)), ERR_UNKNOWN);
        assert_true(bench_gave(bench, bench_read(bench, B, ONE), reads ? "1" : "2"));
        bench_free(bench);
    }
}

// Q lacks a large record and a large transaction, which together exceed one TAKEOVER message.
TEST(test_group__takeover_splits_what_exceeds_one_message)
{
    enum { BYTES = 7500000 };
    struct strong_bench *bench = group_bench_new();
    struct buf parts;
    char *value = memory_zeroed(1, BYTES + 1);
    memset(value, 'v', BYTES);
    const char *half = value + BYTES / 2;
    bench_put(bench, P, "{" ONE "}a", value);
    buf_init(&parts, PARTS_BYTES_MAX);
    group_add_put(&parts, "{" ONE "}b", EDIT_NONE, half);
    group_add_put(&parts, "{" ONE "}c", EDIT_NONE, half);
    group_send(bench, P, &parts, &(struct request){0});
    bench_deliver(bench, P, B);
    bench_lose_all(bench);
    group_next_map(bench, ALL & ~node_bit(P), ALL & ~node_bit(P), Q);
    bench_run(bench);
    assert_true(bench_gave(bench, bench_read(bench, Q, "{" ONE "}a"), value));
    assert_true(bench_gave(bench, bench_read(bench, Q, "{" ONE "}b"), half));
    assert_true(bench_gave(bench, bench_read(bench, Q, "{" ONE "}c"), half));
    free(value);
    bench_free(bench);
}

// Only P has a transaction that rewrites ONE, which is about to expire, and TWO. P goes down, ONE
// expires at Q while there are fewer than min_in_sync replicas, and P returns before the shrink.
static bool is_torn_by_expiry(void)
{
    enum { NOW_MS = 1000000, TTL_MS = 100, LOOK_US = 20000 };
    struct strong_bench *bench = group_bench_new();
    bench->min_in_sync = 3;
    for (node_id id = P; id <= (node_id)Q; id++)
        bench->nodes[id]->strong.utc_ms = NOW_MS;
    bench_request(
        bench, P,
        &(struct request){.kind = REQUEST_PUT, .key = slice_of_text(ONE), .ttl_ms = TTL_MS});
    bench_run(bench);
    group_put_both(bench, "new");
    bench_durable(bench, P);
    bench_lose_all(bench);
    group_next_map(bench, ALL & ~node_bit(P), ALL, Q);
    bench_run(bench);
    bench->nodes[Q]->strong.utc_ms = NOW_MS + TTL_MS;
    bench_live(bench, 2, LOOK_US);
    assert_int_equal(bench->nodes[Q]->strong.wants.shrink_count, 1);
    group_next_map(bench, ALL, ALL, Q);
    bench_run(bench);
    bool one = bench_gave(bench, bench_read(bench, Q, ONE), "new");
    bool two = bench_gave(bench, bench_read(bench, Q, TWO), "new");
    bench_free(bench);
    return one != two;
}

TEST(test_group__is_not_torn_by_expiry_below_min_in_sync)
{
    assert_false(is_torn_by_expiry());
    broken_rule_goes_wrong(RULE_EXPIRY_WHOLE_LIST, is_torn_by_expiry);
}
