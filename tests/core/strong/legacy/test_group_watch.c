// Rule 47: a guard on an absent key fails if the key has existed since it was watched.

#include "broken_rule.h"
#include "group_bench.h"
#include "testing.h"

enum { NOW_MS = 1000000, TTL_MS = 100 };

static uint64_t begin_watch(struct strong_bench *bench, node_id id)
{
    return bench_request(bench, id,
                         &(struct request){.kind = REQUEST_READ,
                                           .key = slice_of_text(ONE),
                                           .condition = CONDITION_ABSENT});
}

// Runs a transaction at `primary` under the guard that the read `watch` returned.
static enum err execute(struct strong_bench *bench, node_id primary, uint64_t watch)
{
    struct buf parts;
    assert_int_equal(bench_error(bench, watch), ERR_NOT_FOUND);
    buf_init(&parts, PARTS_BYTES_MAX);
    group_add_part(&parts, GROUP_GUARD,
                   &(struct request){.kind = REQUEST_READ,
                                     .key = slice_of_text(ONE),
                                     .condition = CONDITION_ABSENT,
                                     .expected = bench_answer(bench, watch)->stamp});
    group_add_put(&parts, TWO, EDIT_NONE, "value");
    uint64_t handle = group_send(bench, primary, &parts, &(struct request){0});
    bench_run(bench);
    return bench_error(bench, handle);
}

static void create_and_delete(struct strong_bench *bench, const char *key)
{
    bench_put(bench, P, key, "value");
    bench_run(bench);
    bench_delete(bench, P, key);
    bench_run(bench);
}

static bool misses_a_delete(void)
{
    struct strong_bench *bench = group_bench_new();
    uint64_t watch = begin_watch(bench, B);
    create_and_delete(bench, ONE);
    enum err error = execute(bench, P, watch);
    bench_free(bench);
    return error != ERR_MISMATCH;
}

TEST(test_group_watch__notices_a_delete)
{
    assert_false(misses_a_delete());
    broken_rule_goes_wrong(RULE_WATCH_ABSENT, misses_a_delete);
}

TEST(test_group_watch__notices_a_key_that_expires_with_the_transaction)
{
    struct strong_bench *bench = group_bench_new();
    uint64_t watch = begin_watch(bench, B);
    bench->nodes[P]->strong.utc_ms = NOW_MS;
    bench_request(
        bench, P,
        &(struct request){.kind = REQUEST_PUT, .key = slice_of_text(ONE), .ttl_ms = TTL_MS});
    bench_run(bench);
    bench->nodes[P]->strong.utc_ms += TTL_MS;
    assert_int_equal(execute(bench, P, watch), ERR_MISMATCH);
    bench_free(bench);
}

TEST(test_group_watch__ignores_earlier_deletes_and_other_keys)
{
    struct strong_bench *bench = group_bench_new();
    create_and_delete(bench, ONE);
    uint64_t watch = begin_watch(bench, B);
    create_and_delete(bench, "{" ONE "} in the same slot");
    assert_int_equal(execute(bench, P, watch), ERR_OK);
    bench_free(bench);
}

TEST(test_group_watch__ignores_the_delete_that_it_waited_for)
{
    struct strong_bench *bench = group_bench_new();
    bench_put(bench, P, ONE, "value");
    bench_run(bench);
    bench_delete(bench, P, ONE);
    bench_deliver(bench, P, B);
    uint64_t watch = begin_watch(bench, B);
    bench_run(bench);
    assert_int_equal(execute(bench, P, watch), ERR_OK);
    bench_free(bench);
}

TEST(test_group_watch__survives_a_failover)
{
    for (unsigned deletes = 0; deletes < 2; deletes++) {
        struct strong_bench *bench = group_bench_new();
        uint64_t watch = begin_watch(bench, B);
        if (deletes)
            create_and_delete(bench, ONE);
        group_next_map(bench, ALL & ~node_bit(P), ALL & ~node_bit(P), Q);
        assert_int_equal(execute(bench, Q, watch), deletes ? ERR_MISMATCH : ERR_OK);
        bench_free(bench);
    }
}

// A restarted primary has forgotten the deletes. A new watch succeeds there.
TEST(test_group_watch__fails_at_a_restarted_primary)
{
    struct strong_bench *bench = group_bench_new();
    uint64_t watch = begin_watch(bench, B);
    create_and_delete(bench, ONE);
    bench_restart(bench, P);
    group_next_map(bench, ALL, ALL, P);
    assert_int_equal(execute(bench, P, watch), ERR_MISMATCH);
    assert_int_equal(execute(bench, P, begin_watch(bench, B)), ERR_OK);
    bench_free(bench);
}

TEST(test_group_watch__succeeds_from_a_restarted_replica)
{
    struct strong_bench *bench = group_bench_new();
    create_and_delete(bench, ONE);
    bench_restart(bench, B);
    group_next_map(bench, ALL, ALL, P);
    bench_run(bench);
    assert_int_equal(execute(bench, P, begin_watch(bench, B)), ERR_OK);
    bench_free(bench);
}
