// The conditions under which a read needs no request (rule 99).

#include "broken_rule.h"
#include "core/strong/execution/direct_read.h"
#include "core/txn/keys.h"
#include "scenario.h"
#include "testing.h"

enum outcome { NEEDS_REQUEST, IS_ABSENT, HAS_VALUE, HAS_OTHER_VALUE };

static enum outcome read_directly(struct strong_bench *bench, node_id id, const char *name,
                                  const char *value)
{
    struct direct_read read;
    struct key key;
    if (!direct_read_open(&read, &bench->nodes[id]->strong.execution, BENCH_KEYSPACE))
        return NEEDS_REQUEST;
    struct txn *txn = direct_read_start(&read, slice_of_text(name));
    if (txn == NULL)
        return NEEDS_REQUEST;
    bool exists = key_open_transient(txn, slice_of_text(name), &key);
    bool has_value = exists && slice_equal(key.value, slice_of_text(value));
    if (!direct_read_finish(&read))
        return NEEDS_REQUEST;
    return !exists ? IS_ABSENT : has_value ? HAS_VALUE : HAS_OTHER_VALUE;
}

TEST(test_direct_read__only_a_replica_of_the_keys_slot_answers)
{
    struct strong_bench *bench = scenario_new_spread();
    (void)scenario_put(bench, KEY, "1");
    assert_int_equal(read_directly(bench, B, KEY, "1"), HAS_VALUE);
    assert_int_equal(read_directly(bench, B, OTHER, ""), IS_ABSENT);
    assert_int_equal(read_directly(bench, J, KEY, "1"), NEEDS_REQUEST);
    assert_int_equal(read_directly(bench, B, ONE, ""), NEEDS_REQUEST);
    assert_int_equal(read_directly(bench, P, ONE, ""), IS_ABSENT);
    bench_free(bench);
}

// Q's lease ends, and the next map, which Q does not receive, lets the others write without it.
static bool reads_without_a_lease(void)
{
    struct strong_bench *bench = scenario_new_spread();
    (void)scenario_put(bench, KEY, "old");
    assert_int_equal(read_directly(bench, Q, KEY, "old"), HAS_VALUE);
    bench->nodes[Q]->agreement.lease.held_until_us = 0;
    scenario_map_slot(bench, WITHOUT(Q), node_bit(P) | node_bit(B), 0);
    (void)scenario_put(bench, KEY, "new");
    bool is_stale = read_directly(bench, Q, KEY, "old") == HAS_VALUE;
    bench_free(bench);
    return is_stale;
}

TEST_WITH(test_direct_read__needs_a_lease, NULL, broken_rule_mend)
{
    assert_false(reads_without_a_lease());
    broken_rule_goes_wrong(RULE_DIRECT_LEASE, reads_without_a_lease);
}

static bool reads_an_uncommitted_record(void)
{
    struct strong_bench *bench = scenario_new_spread();
    (void)scenario_put(bench, KEY, "old");
    (void)bench_put(bench, P, KEY, "new");
    bool is_early = read_directly(bench, P, KEY, "new") != NEEDS_REQUEST;
    assert_int_equal(read_directly(bench, Q, KEY, "old"), HAS_VALUE);
    assert_int_equal(read_directly(bench, P, OTHER, ""), IS_ABSENT);
    bench_run(bench);
    assert_int_equal(read_directly(bench, P, KEY, "new"), HAS_VALUE);
    bench_free(bench);
    return is_early;
}

TEST_WITH(test_direct_read__sees_only_committed_records, NULL, broken_rule_mend)
{
    assert_false(reads_an_uncommitted_record());
    broken_rule_goes_wrong(RULE_DIRECT_COMMITTED, reads_an_uncommitted_record);
}

TEST(test_direct_read__leaves_an_expired_key_to_the_primary)
{
    struct strong_bench *bench = scenario_new_spread();
    scenario_set_clocks(bench, ALL, 1000);
    (void)scenario_put_ttl(bench, P, KEY, "1", 500);
    bench_run(bench);
    assert_int_equal(read_directly(bench, B, KEY, "1"), HAS_VALUE);
    scenario_set_clocks(bench, node_bit(B), 2000);
    assert_int_equal(read_directly(bench, B, KEY, "1"), NEEDS_REQUEST);
    bench_free(bench);
}

TEST(test_direct_read__a_request_borrows_a_large_value_unless_it_is_forwarded)
{
    static char value[200 << 10];
    memset(value, 'v', sizeof value - 1);
    struct strong_bench *bench = scenario_new_spread();
    (void)scenario_put(bench, KEY, value);
    bench_live(bench, 3, PROBE_US);
    struct execution *execution = &bench->nodes[B]->strong.execution;
    struct request request = {
        .kind = REQUEST_READ, .keyspace = BENCH_KEYSPACE, .key = slice_of_text(KEY)};
    struct reply reply;
    assert_true(direct_read_request(execution, &request, &reply));
    assert_true(slice_equal(reply.value, slice_of_text(value)));
    assert_int_equal(execution->txn.output.length, 0);
    request.identity.gateway.store_id = 1;
    assert_false(direct_read_request(execution, &request, &reply));
    bench_free(bench);
}

static bool has_only_other(void *store, const struct store_span *span)
{
    (void)store;
    return span != NULL && slice_equal(store_key_name(span->first), slice_of_text(OTHER));
}

TEST(test_direct_read__does_not_wait_for_the_disk)
{
    struct strong_bench *bench = scenario_new_spread();
    (void)scenario_put(bench, KEY, "1");
    (void)scenario_put(bench, OTHER, "2");
    bench_live(bench, 3, PROBE_US);
    struct store *store = &bench->nodes[B]->reader;
    const struct store_ops *usual = store->ops;
    struct store_ops cold = *usual;
    cold.is_cached = has_only_other;
    store->ops = &cold;
    assert_int_equal(read_directly(bench, B, KEY, "1"), NEEDS_REQUEST);
    assert_int_equal(read_directly(bench, B, OTHER, "2"), HAS_VALUE);
    store->ops = usual;
    bench_free(bench);
}
