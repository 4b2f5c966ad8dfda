// What a store reports of each slot after a power loss: whether it holds a prefix of the slot's
// writes, and the version at which that prefix ends (rule 28).

#include "broken_rule.h"
#include "core/map/prefixes.h"
#include "scenario.h"
#include "testing.h"

#define NO_PREFIX UINT64_MAX
#define MARK_OF(last_id_byte) slice_of("prefix:\0\0\0" last_id_byte, 11)

static void ask(struct strong_bench *bench, node_id id)
{
    scenario_ask_prefixes(bench, id, BENCH_KEYSPACE, 0);
}

// Takes the node's answer. Returns the version counter at which its prefix of the slot ends, or
// NO_PREFIX.
static uint64_t take_answer(struct strong_bench *bench, node_id id, unsigned slot)
{
    struct message message;
    struct prefix_runs runs = {0};
    struct bench_message *answer = bench_take(bench, id, J, MESSAGE_SLOT_PREFIXES);
    assert_int_equal(message_decode(buf_slice(&answer->bytes), &message), ERR_OK);
    assert_int_equal(prefix_runs_decode(message.slot_prefixes.runs, &runs), ERR_OK);
    const struct prefix *prefix = &prefix_runs_find(&runs, slot)->prefix;
    uint64_t end = prefix->exists ? prefix->greatest.counter : NO_PREFIX;
    prefix_runs_release(&runs);
    bench_drop(answer);
    return end;
}

static uint64_t prefix_end(struct strong_bench *bench, node_id id, const char *key)
{
    unsigned slot = slot_of_key(slice_of_text(key));
    ask(bench, id);
    return take_answer(bench, id, slot);
}

// The node loses the writes that it has queued, and loads its cluster map again.
static void restart(struct strong_bench *bench, node_id id)
{
    bench_restart(bench, id);
    bench_tell(bench, id);
}

TEST(test_prefix__only_in_sync_slots_have_one)
{
    struct strong_bench *bench = scenario_new_spread();
    assert_int_equal(prefix_end(bench, B, KEY), 0);
    assert_int_equal(prefix_end(bench, B, ONE), NO_PREFIX);
    assert_int_equal(prefix_end(bench, P, ONE), 0);
    assert_int_equal(prefix_end(bench, J, KEY), NO_PREFIX);
    bench_free(bench);
}

TEST(test_prefix__ends_with_the_newest_durable_write_and_survives_a_restart)
{
    struct strong_bench *bench = scenario_new_spread();
    struct stamp first = scenario_put(bench, OTHER, "1");
    (void)bench_put(bench, P, KEY, "2");
    scenario_deliver(bench, P, B, MESSAGE_BATCH);
    bench_durable(bench, B);
    uint64_t second = prefix_end(bench, B, KEY);
    assert_true(second > first.counter);
    (void)bench_put(bench, P, KEY, "3");
    scenario_deliver(bench, P, B, MESSAGE_BATCH);
    restart(bench, B);
    assert_int_equal(prefix_end(bench, B, KEY), second);
    bench_free(bench);
}

// The learner has the newest write, but not the older one.
static bool learner_claims_a_prefix(void)
{
    struct strong_bench *bench = scenario_new_spread();
    (void)scenario_put(bench, OTHER, "old");
    scenario_map_slot(bench, EVERYONE, ALL, node_bit(J));
    bench_run_until(bench, P, J, MESSAGE_RANGE_RECORDS);
    bench_lose(bench, P, J, MESSAGE_RANGE_RECORDS);
    (void)scenario_put(bench, KEY, "new");
    assert_true(bench_holds(bench, J, KEY, "new") && !bench_holds(bench, J, OTHER, "old"));
    bool claims = prefix_end(bench, J, KEY) != NO_PREFIX;
    bench_free(bench);
    return claims;
}

TEST_WITH(test_prefix__a_learner_has_none, NULL, broken_rule_mend)
{
    assert_false(learner_claims_a_prefix());
    broken_rule_goes_wrong(RULE_PREFIX_MARKS, learner_claims_a_prefix);
}

// The delete has left no record that the learner could fetch.
TEST(test_prefix__a_promoted_learner_reaches_as_far_as_the_primary)
{
    struct strong_bench *bench = scenario_new_spread();
    (void)scenario_put(bench, KEY, "value");
    struct stamp deleted = scenario_delete(bench, KEY);
    scenario_map_slot(bench, EVERYONE, ALL, node_bit(J));
    bench_run(bench);
    assert_true(bench_wants_promotion(bench, J));
    assert_in_range(prefix_end(bench, J, KEY), deleted.counter, NO_PREFIX - 1);
    scenario_map_slot(bench, EVERYONE, EVERYONE, 0);
    bench_durable(bench, J);
    assert_in_range(prefix_end(bench, J, KEY), deleted.counter, NO_PREFIX - 1);
    bench_free(bench);
}

// B misses a write while it is down, and its catch-up then brings a newer write first. A power loss
// may keep any beginning of B's queued writes.
static bool loses_some_writes(size_t kept_writes)
{
    struct strong_bench *bench = scenario_new_spread();
    struct memory_disk *disk = &bench->nodes[B]->memory;
    struct stamp old = scenario_put(bench, OTHER, "old");
    scenario_map_slot(bench, WITHOUT(B), WITHOUT(B), 0);
    (void)scenario_put(bench, OTHER, "missed");
    scenario_map_slot(bench, EVERYONE, WITHOUT(B), node_bit(B));
    scenario_deliver(bench, P, B, MESSAGE_TAIL_WANT);
    bench_deliver_kind(bench, B, P, MESSAGE_TAIL);
    scenario_deliver(bench, P, Q, MESSAGE_TAIL_WANT);
    scenario_deliver(bench, Q, P, MESSAGE_TAIL);
    (void)bench_put(bench, P, KEY, "newest");
    bench_deliver(bench, P, B);
    bool loses_some = kept_writes < disk->queue_count;
    memory_disk_apply(disk, loses_some ? kept_writes : disk->queue_count);
    assert_true(loses_some || bench_holds(bench, B, KEY, "newest"));
    restart(bench, B);
    uint64_t end = prefix_end(bench, B, KEY);
    assert_true(end == NO_PREFIX || (loses_some && end == old.counter));
    bench_free(bench);
    return loses_some;
}

TEST(test_prefix__is_withdrawn_before_a_catch_up_writes_anything)
{
    size_t kept_writes = 0;
    while (loses_some_writes(kept_writes))
        kept_writes++;
    assert_true(kept_writes > 1);
}

TEST(test_prefix__a_down_replica_keeps_it_until_a_map_drops_the_replica)
{
    struct strong_bench *bench = scenario_new_spread();
    struct stamp last = scenario_put(bench, KEY, "value");
    scenario_map_slot(bench, WITHOUT(B), ALL, 0);
    bench_tell(bench, B);
    bench_durable(bench, B);
    assert_int_equal(prefix_end(bench, B, KEY), last.counter);
    scenario_map_slot(bench, WITHOUT(B), WITHOUT(B), 0);
    bench_tell(bench, B);
    bench_durable(bench, B);
    assert_int_equal(prefix_end(bench, B, KEY), NO_PREFIX);
    assert_true(bench_holds(bench, B, KEY, "value"));
    bench_free(bench);
}

// The oldest digest notes do not have the newest versions either.
static void forget_digests(struct memory_disk *disk)
{
    for (size_t i = disk->pair_count; i > 0; i--) {
        struct slice key = disk_pair_key(&disk->pairs[i - 1]);
        if (disk->pairs[i - 1].table == STORE_META && key.length > strlen(NOTE_DIGESTS) &&
            memcmp(key.bytes, NOTE_DIGESTS, strlen(NOTE_DIGESTS)) == 0)
            memory_disk_remove(disk, STORE_META, key);
    }
}

// Otherwise a replica that lost the delete would seem to have more, and the key would return.
static bool prefix_ends_before_a_delete(void)
{
    struct strong_bench *bench = scenario_new_spread();
    (void)scenario_put(bench, KEY, "value");
    struct stamp deleted = scenario_delete(bench, KEY);
    assert_int_equal(scenario_stored(bench, B, STORE_RECORDS), 0);
    forget_digests(&bench->nodes[B]->memory);
    restart(bench, B);
    bool ends_before = prefix_end(bench, B, KEY) != deleted.counter;
    bench_free(bench);
    return ends_before;
}

TEST_WITH(test_prefix__includes_a_delete_that_left_no_record, NULL, broken_rule_mend)
{
    assert_false(prefix_ends_before_a_delete());
    broken_rule_goes_wrong(RULE_PREFIX_SWEPT, prefix_ends_before_a_delete);
}

TEST(test_prefix__the_removal_of_an_older_tombstone_does_not_shorten_it)
{
    struct strong_bench *bench = scenario_new_spread();
    struct stamp older = scenario_put(bench, KEY, "value");
    struct stamp newer = scenario_delete(bench, KEY);
    scenario_store_record(bench, B, OTHER, &(struct record){.stamp = older, .dead = true});
    scenario_store_old_intent(bench, B, OTHER);
    bench_restart(bench, B);
    scenario_map_slot(bench, EVERYONE, ALL, 0);
    bench_run(bench);
    assert_int_equal(scenario_stored(bench, B, STORE_RECORDS), 0);
    assert_int_equal(prefix_end(bench, B, KEY), newer.counter);
    assert_int_equal(prefix_end(bench, Q, KEY), newer.counter);
    bench_free(bench);
}

TEST(test_prefix__a_large_slot_is_scanned_in_steps)
{
    struct strong_bench *bench = scenario_new_spread();
    unsigned slot = slot_of_key(slice_of_text(KEY));
    struct stamp last = scenario_store_many(bench, B, 5000);
    ask(bench, B);
    assert_true(scenario_is_silent(bench, B, J));
    bench_pass(bench, 0);
    assert_int_equal(take_answer(bench, B, slot), last.counter);
    bench_free(bench);
}

TEST(test_prefix__a_damaged_mark_gives_none)
{
    struct strong_bench *bench = scenario_new_spread();
    memory_disk_put(&bench->nodes[P]->memory, STORE_META, MARK_OF("\7"), slice_of_text(""));
    assert_int_equal(prefix_end(bench, P, KEY), NO_PREFIX);
    bench_free(bench);
}

TEST(test_prefix__a_damaged_record_does_not_prevent_an_answer)
{
    struct strong_bench *bench = scenario_new_spread();
    struct store_key name;
    store_key_of_key(&name, BENCH_KEYSPACE, slice_of_text(KEY));
    memory_disk_put(&bench->nodes[P]->memory, STORE_RECORDS, store_key_slice(&name),
                    slice_of_text("no record"));
    assert_int_equal(prefix_end(bench, P, KEY), 0);
    assert_int_equal(prefix_end(bench, P, ONE), 0);
    bench_free(bench);
}

// The mark of the default keyspace shows that the store is older than the other keyspace, and not
// blank. A slot with records but no mark may still have gaps.
TEST(test_prefix__a_store_that_is_older_than_a_keyspace_has_empty_prefixes)
{
    struct strong_bench *bench = scenario_new_spread();
    struct memory_disk *disk = &bench->nodes[P]->memory;
    struct buf mark;
    (void)scenario_put(bench, KEY, "value");
    buf_init(&mark, STORE_VALUE_BYTES_MAX);
    buf_append_slice(&mark, disk_pair_value(memory_disk_find(disk, STORE_META, MARK_OF("\7"))));
    memory_disk_remove(disk, STORE_META, MARK_OF("\7"));
    assert_int_equal(prefix_end(bench, P, ONE), NO_PREFIX);
    memory_disk_put(disk, STORE_META, MARK_OF("\0"), buf_slice(&mark));
    assert_int_equal(prefix_end(bench, P, ONE), 0);
    assert_int_equal(prefix_end(bench, P, KEY), NO_PREFIX);
    buf_release(&mark);
    bench_free(bench);
}

TEST(test_prefix__a_failed_store_does_not_answer)
{
    struct strong_bench *bench = scenario_new_spread();
    scenario_fail_store(bench, P);
    ask(bench, P);
    assert_int_equal(bench_count(bench, P, J, MESSAGE_SLOT_PREFIXES), 0);
    bench_free(bench);
}

TEST(test_prefix__invalid_questions_are_ignored)
{
    struct strong_bench *bench = scenario_new_spread();
    const uint64_t slots[] = {1, SLOTS, UINT64_C(1) << 32, UINT64_MAX};
    for (size_t i = 0; i < sizeof slots / sizeof slots[0]; i++)
        scenario_ask_prefixes(bench, P, BENCH_KEYSPACE, slots[i]);
    scenario_ask_prefixes(bench, P, (UINT64_C(1) << 32) + BENCH_KEYSPACE, 0);
    assert_true(scenario_is_silent(bench, P, J));
    scenario_ask_prefixes(bench, P, BENCH_KEYSPACE, 0);
    assert_int_equal(bench_count(bench, P, J, MESSAGE_SLOT_PREFIXES), 1);
    bench_free(bench);
}
