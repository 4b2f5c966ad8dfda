// What a returning replica copies, and what the nodes read for it (rule 64).

#include "broken_rule.h"
#include "damage_bench.h"
#include "testing.h"

enum { MANY = 1000 };

// Runs a catch-up without letting time pass, and returns how many pairs all scans have visited.
static size_t catch_up(struct strong_bench *bench, node_id learner, node_id primary)
{
    damage_map(bench, ALL, WITHOUT(learner), node_bit(learner), primary);
    bench->nodes[primary]->memory.visits = bench->nodes[learner]->memory.visits = 0;
    bench_run(bench);
    assert_true(bench_wants_promotion(bench, learner));
    return bench->nodes[primary]->memory.visits + bench->nodes[learner]->memory.visits;
}

static struct strong_bench *miss_writes(void)
{
    struct strong_bench *bench = damage_bench_new();
    scenario_put_many(bench, MANY, 0);
    damage_map(bench, WITHOUT(Q), WITHOUT(Q), 0, P);
    bench_restart(bench, Q);
    (void)scenario_put(bench, KEY, "missed");
    (void)scenario_delete(bench, OTHER);
    return bench;
}

TEST(test_journal__a_learner_scans_nothing_even_after_a_change_of_the_primary)
{
    for (node_id primary = P; primary <= (node_id)B; primary++) {
        struct strong_bench *bench = miss_writes();
        assert_int_equal(catch_up(bench, Q, primary), 0);
        assert_true(bench_holds(bench, Q, KEY, "missed"));
        assert_int_equal(scenario_stored(bench, Q, STORE_RECORDS), MANY + 2);
        damage_map(bench, ALL, ALL, 0, P);
        assert_null(journal_at(&bench->nodes[primary]->strong.replication.journal, 0));
        bench_free(bench);
    }
}

TEST(test_journal__covers_the_uncommitted_writes_of_a_crashed_primary)
{
    struct strong_bench *bench = damage_bench_new();
    (void)bench_put(bench, P, KEY, "never committed");
    (void)bench_put(bench, P, TWO, "never committed");
    (void)bench_delete(bench, P, OTHER);
    bench_durable(bench, P);
    bench_restart(bench, P);
    damage_map(bench, WITHOUT(P), WITHOUT(P), 0, B);
    bench_run(bench);
    assert_int_equal(catch_up(bench, P, B), 0);
    assert_true(bench_holds(bench, P, KEY, "1") && bench_holds(bench, P, OTHER, "2"));
    assert_int_equal(scenario_stored(bench, P, STORE_RECORDS), 3);
    bench_free(bench);
}

static bool a_lost_journal_loses_a_write(void)
{
    struct strong_bench *bench = miss_writes();
    bench_restart(bench, P);
    (void)catch_up(bench, Q, P);
    bool loses = !bench_holds(bench, Q, KEY, "missed");
    bench_free(bench);
    return loses;
}

TEST_WITH(test_journal__the_digests_find_what_it_lacks, NULL, broken_rule_mend)
{
    assert_false(a_lost_journal_loses_a_write());
    broken_rule_goes_wrong(RULE_COMPARE_LEARNER, a_lost_journal_loses_a_write);
}

// Q has stored the write, but leaves before its acknowledgment arrives.
static bool a_journaled_key_spreads_damage(void)
{
    struct strong_bench *bench = damage_bench_new();
    (void)bench_put(bench, P, KEY, "new");
    bench_run_until(bench, P, B, MESSAGE_BATCH_COMMIT);
    bench_lose(bench, P, B, MESSAGE_BATCH_COMMIT);
    bench_run(bench);
    damage_map(bench, node_bit(B), node_bit(B), 0, B);
    bench_run(bench);
    damage_drop(bench, B, KEY);
    damage_map(bench, WITHOUT(P), node_bit(B), node_bit(Q), B);
    bench_run(bench);
    bool spreads = !bench_holds(bench, Q, KEY, "new");
    bench_free(bench);
    return spreads;
}

TEST_WITH(test_journal__a_record_is_taken_only_in_the_listed_version, NULL, broken_rule_mend)
{
    assert_false(a_journaled_key_spreads_damage());
    broken_rule_goes_wrong(RULE_JOURNAL_VERSION, a_journaled_key_spreads_damage);
}

TEST(test_journal__several_fetches_are_in_flight)
{
    struct strong_bench *bench = damage_bench_new();
    damage_map(bench, WITHOUT(Q), WITHOUT(Q), 0, P);
    scenario_put_many(bench, MANY, 0);
    damage_map(bench, ALL, WITHOUT(Q), node_bit(Q), P);
    bench_run_until(bench, Q, P, MESSAGE_RANGE_FETCH);
    assert_int_equal(bench_count(bench, Q, P, MESSAGE_RANGE_FETCH), FETCH_WINDOW_MAX);
    bench_drop(bench_take(bench, Q, P, MESSAGE_RANGE_FETCH));
    damage_settle(bench);
    assert_true(bench_wants_promotion(bench, Q));
    assert_int_equal(bench->nodes[Q]->strong.catch_up.sync_records, MANY);
    bench_free(bench);
}

TEST(test_journal__starts_over_at_its_limit)
{
    enum { NAME_BYTES = 480 };
    struct journal journal = {0};
    uint8_t name[NAME_BYTES] = {0};
    unsigned count = JOURNAL_BYTES_MAX / NAME_BYTES;
    for (unsigned i = 0; i < count; i++) {
        put_be(name, 4, i);
        journal_add(&journal, slice_of(name, sizeof name), &(struct record){0}, node_bit(Q));
    }
    assert_in_range(journal.by_name.count, 1, count / 2);
    assert_memory_equal(journal_at(&journal, journal.by_name.count - 1)->name.bytes, name,
                        NAME_BYTES);
    journal_release(&journal);
}
