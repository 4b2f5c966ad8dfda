// The oldest stores have a write intent for each key, and tombstones.

#include "scenario.h"
#include "testing.h"

enum { IDEMPOTENCY_KEY = 5 };

// Stores the tombstone of KEY, and the note that names its slot. The delete had an
// idempotency key.
static void store_tombstone(struct strong_bench *bench, node_id id)
{
    const struct record tombstone = {.stamp = stamp_make(1, 2, P),
                                     .dead = true,
                                     .replaced = true,
                                     .repeatable = true,
                                     .operation = {.high = 1, .low = IDEMPOTENCY_KEY}};
    uint8_t note[14] = "unswept:";
    put_be(note + 8, 4, BENCH_KEYSPACE);
    put_be(note + 12, 2, slot_of_key(slice_of_text(KEY)));
    scenario_store_record(bench, id, KEY, &tombstone);
    memory_disk_put(&bench->nodes[id]->memory, STORE_META, slice_of(note, sizeof note),
                    slice_of(NULL, 0));
}

static void restart_all(struct strong_bench *bench)
{
    for (node_id id = P; id <= (node_id)Q; id++)
        bench_restart(bench, id);
    group_next_map(bench, EVERYONE, ALL, P);
}

// Only Q had received the write of OTHER and the delete of KEY.
TEST(test_old_records__writes_that_were_in_flight_commit_everywhere)
{
    struct strong_bench *bench = shard_bench_new();
    const struct record put = {.stamp = stamp_make(1, 3, P), .value = slice_of_text("value")};
    (void)scenario_put(bench, KEY, "value");
    store_tombstone(bench, Q);
    scenario_store_old_intent(bench, Q, KEY);
    scenario_store_record(bench, Q, OTHER, &put);
    scenario_store_old_intent(bench, Q, OTHER);
    restart_all(bench);
    bench_run(bench);
    for (node_id id = P; id <= (node_id)Q; id++) {
        assert_true(shard_reads(bench, id, OTHER, "value") && shard_reads(bench, id, KEY, NULL));
        assert_int_equal(bench_kept(bench, id), 1);
    }
    bench_free(bench);
}

// Each key was replicated by itself, so B and Q each have half of one transaction.
TEST(test_old_records__a_listing_does_not_show_half_of_a_transaction)
{
    struct strong_bench *bench = shard_bench_new();
    const struct record put = {.stamp = stamp_make(1, 1, P)};
    scenario_store_record(bench, B, KEY, &put);
    scenario_store_old_intent(bench, B, KEY);
    scenario_store_record(bench, Q, OTHER, &put);
    scenario_store_old_intent(bench, Q, OTHER);
    restart_all(bench);
    uint64_t list = scenario_list(bench, Q, "", 100, (struct list_cursor){0});
    bench_run(bench);
    assert_int_equal(scenario_page_length(bench, list), 2);
    bench_free(bench);
}

TEST(test_old_records__a_noted_tombstone_is_removed)
{
    struct strong_bench *bench = shard_bench_new();
    (void)scenario_put(bench, OTHER, "value");
    store_tombstone(bench, P);
    restart_all(bench);
    bench_run(bench);
    assert_true(shard_reads(bench, P, KEY, NULL));
    assert_int_equal(bench_kept(bench, P), 1);
    assert_int_equal(scenario_stored(bench, P, STORE_RECORDS), 1);
    bench_free(bench);
}
