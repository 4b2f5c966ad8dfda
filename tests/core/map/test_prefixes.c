#include "core/map/prefix_comparison.h"
#include "map_fixture.h"
#include "prefix_teller.h"
#include "testing.h"

enum { A = 1, B = 2, C = 3, FIRST = 0, SECOND = 1, NOW = 2, MIDDLE = SLOTS / 2 };

#define START_US UINT64_C(5000000)
#define AGAIN_US UINT64_C(300000)

struct bench {
    struct cluster_map map;
    struct prefixes prefixes;
    struct effects effects;
    struct teller teller;
};

// Three nodes and two keyspaces; nobody was asked.
static int open_bench(void **state)
{
    static struct bench bench;
    memset(&bench, 0, sizeof bench);
    fixture_map(&bench.map, 3, 3);
    struct replica_set set = fixture_settled(fixture_nodes(3));
    bench.map.next_keyspace_id = 4;
    fixture_add_keyspace(&bench.map, &set);
    bench.map.next_keyspace_id = 9;
    fixture_add_keyspace(&bench.map, &set);
    effects_init(&bench.effects);
    teller_fill(&bench.teller, 10);
    *state = &bench;
    return 0;
}

static int close_bench(void **state)
{
    struct bench *bench = *state;
    prefixes_release(&bench->prefixes);
    effects_release(&bench->effects);
    cluster_map_release(&bench->map);
    return 0;
}

static uint32_t keyspace_of(const struct bench *bench, unsigned index)
{
    return bench->map.keyspaces[index].keyspace.id;
}

static void pull(struct bench *bench, node_id node, uint64_t incarnation, uint64_t now_us)
{
    prefixes_pull(&bench->prefixes, effects_at(&bench->effects, now_us), &bench->map, node,
                  incarnation);
}

// Removes the questions since the last look. Returns whether there were `count`, and the first was
// this one, to this process.
static bool asked_first(struct bench *bench, node_id node, uint64_t incarnation, unsigned keyspace,
                        size_t count)
{
    struct message message;
    bool is_right = false;
    if (bench->effects.send_count == count) {
        const struct effect_send *sent = &bench->effects.sends[0];
        assert_int_equal(message_decode(effects_bytes(&bench->effects, sent->message), &message),
                         ERR_OK);
        is_right = sent->peer == FIXTURE_STORE_ID(node) && message.kind == MESSAGE_PREFIX_WANT &&
                   message.to_incarnation == incarnation &&
                   message.prefix_want.keyspace == keyspace_of(bench, keyspace) &&
                   message.prefix_want.slot == 0;
    }
    effects_clear(&bench->effects);
    return is_right;
}

static bool asked(struct bench *bench, node_id node, uint64_t incarnation, unsigned keyspace)
{
    return asked_first(bench, node, incarnation, keyspace, 1);
}

static bool asked_both(struct bench *bench, node_id node, uint64_t incarnation)
{
    return asked_first(bench, node, incarnation, FIRST, 2);
}

static bool tell(struct bench *bench, node_id node, unsigned keyspace)
{
    return teller_tell(&bench->teller, &bench->prefixes, &bench->effects, FIXTURE_STORE_ID(node),
                       NOW, keyspace_of(bench, keyspace));
}

static void tell_all(struct bench *bench, node_id node, uint64_t counter)
{
    teller_fill(&bench->teller, counter);
    teller_tell_all(&bench->teller, &bench->prefixes, &bench->map, node, NOW);
}

static node_set longest(const struct bench *bench, unsigned keyspace, unsigned slot)
{
    const struct prefix_question question = {.prefixes = &bench->prefixes,
                                             .compared.suspects = fixture_nodes(3),
                                             .usable = fixture_nodes(3)};
    return prefix_compare_slot(&question, &bench->map.keyspaces[keyspace], slot).longest;
}

static bool knows_nothing(const struct bench *bench)
{
    bool nothing = bench->prefixes.told == 0;
    for (unsigned keyspace = FIRST; keyspace <= SECOND; keyspace++)
        for (unsigned slot = 0; slot < SLOTS; slot++)
            nothing &= longest(bench, keyspace, slot) == 0;
    return nothing;
}

// --- asking

TEST_WITH(test_prefixes__take_one_round_trip_and_a_few_bytes_when_empty, open_bench, close_bench)
{
    struct bench *bench = *state;
    struct buf bytes;
    pull(bench, B, NOW, START_US);
    assert_true(asked_both(bench, B, NOW));
    assert_int_equal(prefixes_pending(&bench->prefixes, START_US - 1), node_bit(B));
    assert_int_equal(prefixes_pending(&bench->prefixes, START_US), 0);
    assert_false(tell(bench, B, SECOND));
    assert_true(tell(bench, B, FIRST));
    assert_int_equal(bench->effects.send_count, 0);
    assert_int_equal(prefixes_pending(&bench->prefixes, 0), 0);
    teller_runs(&bench->teller, &bytes);
    assert_in_range(bytes.length, 1, 32);
    buf_release(&bytes);
}

TEST_WITH(test_prefixes__runs_return_every_slot_and_reject_any_truncation, open_bench, close_bench)
{
    struct bench *bench = *state;
    struct prefix_runs runs = {0};
    struct buf bytes;
    for (unsigned slot = 0; slot < SLOTS; slot++)
        bench->teller.counters[slot] = slot < 40 ? slot : slot / 3000;
    bench->teller.digest = 7;
    teller_runs(&bench->teller, &bytes);
    for (size_t length = 0; length < bytes.length; length++)
        assert_int_equal(prefix_runs_decode(slice_of(bytes.bytes, length), &runs), ERR_INVALID);
    assert_int_equal(prefix_runs_decode(buf_slice(&bytes), &runs), ERR_OK);
    for (unsigned slot = 0; slot < SLOTS; slot++)
        assert_int_equal(prefix_runs_find(&runs, slot)->prefix.greatest.counter,
                         bench->teller.counters[slot]);
    prefix_runs_release(&runs);
    buf_release(&bytes);
}

TEST_WITH(test_prefixes__asks_again_after_a_while, open_bench, close_bench)
{
    struct bench *bench = *state;
    pull(bench, A, NOW, START_US);
    assert_true(bench->effects.wake_us <= START_US + AGAIN_US);
    assert_true(asked_both(bench, A, NOW));
    pull(bench, A, NOW, START_US + AGAIN_US - 1);
    assert_int_equal(bench->effects.send_count, 0);
    pull(bench, A, NOW, START_US + AGAIN_US);
    assert_true(asked_both(bench, A, NOW));
    pull(bench, A, NOW, START_US + 2 * AGAIN_US - 1);
    assert_int_equal(bench->effects.send_count, 0);
    // Only the missing answer is requested again.
    tell(bench, A, FIRST);
    pull(bench, A, NOW, START_US + 3 * AGAIN_US);
    assert_true(asked(bench, A, NOW, SECOND));
}

TEST_WITH(test_prefixes__asks_nobody_who_has_told_all, open_bench, close_bench)
{
    struct bench *bench = *state;
    tell_all(bench, A, 10);
    pull(bench, A, NOW, START_US + 100 * AGAIN_US);
    assert_int_equal(bench->effects.send_count, 0);
}

TEST_WITH(test_prefixes__ask_each_on_its_own, open_bench, close_bench)
{
    struct bench *bench = *state;
    pull(bench, A, NOW, START_US);
    assert_true(asked_both(bench, A, NOW));
    assert_false(tell(bench, A, FIRST));
    pull(bench, B, NOW, START_US);
    assert_true(asked_both(bench, B, NOW));
    assert_false(tell(bench, B, SECOND));
    assert_true(tell(bench, A, SECOND));
    assert_int_equal(bench->prefixes.told, node_bit(A));
}

TEST_WITH(test_prefixes__have_nothing_to_ask_without_a_keyspace, open_bench, close_bench)
{
    struct bench *bench = *state;
    struct cluster_map map;
    cluster_map_init(&map);
    fixture_map(&map, 3, 3);
    prefixes_pull(&bench->prefixes, effects_at(&bench->effects, START_US), &map, A, NOW);
    assert_int_equal(bench->effects.send_count, 0);
    prefixes_on_map(&bench->prefixes, &map);
    assert_false(prefixes_has_told(&bench->prefixes, A, NOW));
    cluster_map_release(&map);
}

// --- answers that count for nothing

TEST_WITH(test_prefixes__ignore_who_was_not_asked, open_bench, close_bench)
{
    struct bench *bench = *state;
    assert_false(tell(bench, A, FIRST));
    pull(bench, A, NOW, START_US);
    assert_true(asked_both(bench, A, NOW));
    assert_false(tell(bench, B, FIRST));
    for (uint64_t peer = 0; peer < 2; peer++)
        teller_tell(&bench->teller, &bench->prefixes, &bench->effects, peer, peer == 0 ? 0 : NOW,
                    keyspace_of(bench, FIRST));
    // Of a process before it, and one after it.
    for (uint64_t incarnation = NOW - 1; incarnation <= NOW + 1; incarnation += 2)
        assert_false(teller_tell(&bench->teller, &bench->prefixes, &bench->effects,
                                 FIXTURE_STORE_ID(A), incarnation, keyspace_of(bench, FIRST)));
    assert_int_equal(bench->effects.send_count, 0);
    assert_true(knows_nothing(bench));
}

TEST_WITH(test_prefixes__ignore_a_second_answer_and_another_keyspace, open_bench, close_bench)
{
    struct bench *bench = *state;
    pull(bench, A, NOW, START_US);
    assert_true(asked_both(bench, A, NOW));
    assert_false(teller_tell(&bench->teller, &bench->prefixes, &bench->effects, FIXTURE_STORE_ID(A),
                             NOW, 7777));
    assert_true(knows_nothing(bench));
    tell(bench, A, FIRST);
    teller_fill(&bench->teller, 99);
    tell(bench, A, FIRST);
    assert_int_equal(bench->effects.send_count, 0);
    teller_fill(&bench->teller, 50);
    pull(bench, B, NOW, START_US);
    tell(bench, B, FIRST);
    assert_int_equal(longest(bench, FIRST, 0), node_bit(B));
}

static void tell_bytes(struct bench *bench, struct slice bytes)
{
    struct message message = {.kind = MESSAGE_SLOT_PREFIXES,
                              .from_incarnation = NOW,
                              .slot_prefixes = {keyspace_of(bench, FIRST), bytes}};
    assert_false(prefixes_on_told(&bench->prefixes, effects_at(&bench->effects, START_US),
                                  FIXTURE_STORE_ID(A), &message));
    assert_int_equal(bench->effects.send_count, 0);
}

TEST_WITH(test_prefixes__take_nothing_of_bad_bytes, open_bench, close_bench)
{
    struct bench *bench = *state;
    struct buf runs;
    pull(bench, A, NOW, START_US);
    assert_true(asked_both(bench, A, NOW));
    bench->teller.lag_limit = 1;
    teller_runs(&bench->teller, &runs);
    for (size_t length = 0; length < runs.length; length++)
        tell_bytes(bench, slice_of(runs.bytes, length));
    // The last byte is the lag limit, which then exceeds any cluster.
    runs.bytes[runs.length - 1] = UINT8_MAX;
    tell_bytes(bench, buf_slice(&runs));
    runs.bytes[runs.length - 1] = 1;
    buf_append_u8(&runs, 0);
    tell_bytes(bench, buf_slice(&runs));
    assert_true(knows_nothing(bench));
    buf_release(&runs);
    bench->teller.counters[MIDDLE - 1] = TELLER_NO_PREFIX;
    tell(bench, A, FIRST);
    assert_int_equal(longest(bench, FIRST, MIDDLE - 2), node_bit(A));
    assert_int_equal(longest(bench, FIRST, MIDDLE - 1), 0);
}

// --- who has the longest

TEST_WITH(test_prefixes__the_greatest_stamp_is_the_longest, open_bench, close_bench)
{
    struct bench *bench = *state;
    tell_all(bench, B, 20);
    tell_all(bench, A, 10);
    assert_int_equal(longest(bench, FIRST, 0), node_bit(B));
    tell_all(bench, C, 30);
    assert_int_equal(longest(bench, FIRST, 0), node_bit(C));
    assert_int_equal(longest(bench, SECOND, SLOTS - 1), node_bit(C));
}

TEST_WITH(test_prefixes__those_with_the_same_stamp_all_have_it, open_bench, close_bench)
{
    struct bench *bench = *state;
    tell_all(bench, A, 10);
    tell_all(bench, B, 20);
    tell_all(bench, C, 20);
    assert_int_equal(longest(bench, FIRST, 5), node_bit(B) | node_bit(C));
}

// Nothing was ever stored: that is a prefix too, and the shortest one. Who has none counts not.
TEST_WITH(test_prefixes__an_empty_prefix_is_one, open_bench, close_bench)
{
    struct bench *bench = *state;
    tell_all(bench, A, TELLER_NO_PREFIX);
    assert_int_equal(longest(bench, FIRST, 5), 0);
    tell_all(bench, B, 0);
    assert_int_equal(longest(bench, FIRST, 5), node_bit(B));
    tell_all(bench, C, 1);
    assert_int_equal(longest(bench, FIRST, 5), node_bit(C));
}

TEST_WITH(test_prefixes__each_slot_is_looked_at_alone, open_bench, close_bench)
{
    struct bench *bench = *state;
    tell_all(bench, A, 10);
    teller_fill(&bench->teller, 5);
    bench->teller.counters[MIDDLE - 1] = 11;
    bench->teller.counters[MIDDLE] = 10;
    bench->teller.counters[SLOTS - 1] = TELLER_NO_PREFIX;
    teller_tell_all(&bench->teller, &bench->prefixes, &bench->map, B, NOW);
    assert_int_equal(longest(bench, SECOND, MIDDLE - 2), node_bit(A));
    assert_int_equal(longest(bench, SECOND, MIDDLE - 1), node_bit(B));
    assert_int_equal(longest(bench, SECOND, MIDDLE), node_bit(A) | node_bit(B));
    assert_int_equal(longest(bench, SECOND, MIDDLE + 1), node_bit(A));
    assert_int_equal(longest(bench, SECOND, SLOTS - 1), node_bit(A));
    assert_null(prefixes_find(&bench->prefixes, A, 7777));
}

// --- maps and processes

TEST_WITH(test_prefixes__another_map_that_names_none_of_them_changes_nothing, open_bench,
          close_bench)
{
    struct bench *bench = *state;
    tell_all(bench, A, 10);
    bench->map.epoch++;
    bench->map.nodes[A - 1].state = NODE_DOWN;
    bench->map.nodes[B - 1].incarnation = NOW;
    prefixes_on_map(&bench->prefixes, &bench->map);
    assert_true(prefixes_has_told(&bench->prefixes, A, NOW));
    assert_int_equal(longest(bench, FIRST, 0), node_bit(A));
}

TEST_WITH(test_prefixes__an_admission_discards_only_that_answer, open_bench, close_bench)
{
    struct bench *bench = *state;
    tell_all(bench, A, 20);
    tell_all(bench, B, 10);
    bench->map.nodes[A - 1].incarnation = NOW;
    prefixes_on_map(&bench->prefixes, &bench->map);
    assert_int_equal(bench->prefixes.told, node_bit(B));
    assert_int_equal(longest(bench, FIRST, 0), node_bit(B));
}

TEST_WITH(test_prefixes__a_removal_discards_only_that_answer, open_bench, close_bench)
{
    struct bench *bench = *state;
    tell_all(bench, A, 10);
    tell_all(bench, C, 20);
    bench->map.node_count--;
    prefixes_on_map(&bench->prefixes, &bench->map);
    assert_false(tell(bench, C, FIRST));
    assert_int_equal(longest(bench, FIRST, 0), node_bit(A));
}

TEST_WITH(test_prefixes__another_store_under_an_id_begins_anew, open_bench, close_bench)
{
    struct bench *bench = *state;
    tell_all(bench, C, 20);
    bench->map.nodes[C - 1].store_id = 999;
    prefixes_on_map(&bench->prefixes, &bench->map);
    assert_true(knows_nothing(bench));
    pull(bench, C, NOW, START_US);
    assert_false(tell(bench, C, FIRST));
    assert_int_equal(longest(bench, FIRST, 0), 0);
}

TEST_WITH(test_prefixes__a_map_with_another_keyspace_begins_anew, open_bench, close_bench)
{
    struct bench *bench = *state;
    struct replica_set set = fixture_settled(fixture_nodes(3));
    tell_all(bench, A, 10);
    fixture_add_keyspace(&bench->map, &set);
    prefixes_on_map(&bench->prefixes, &bench->map);
    assert_true(knows_nothing(bench));
    assert_false(prefixes_has_told(&bench->prefixes, A, NOW));
    tell_all(bench, A, 10);
    assert_int_equal(longest(bench, 2, SLOTS - 1), node_bit(A));
}

TEST_WITH(test_prefixes__a_restart_discards_only_that_answer, open_bench, close_bench)
{
    struct bench *bench = *state;
    tell_all(bench, A, 10);
    tell_all(bench, B, 20);
    assert_true(prefixes_has_told(&bench->prefixes, B, NOW));
    assert_false(prefixes_has_told(&bench->prefixes, B, NOW + 1));
    assert_false(prefixes_has_told(&bench->prefixes, C, NOW));
    pull(bench, B, NOW + 1, START_US);
    assert_true(asked_both(bench, B, NOW + 1));
    assert_int_equal(bench->prefixes.told, node_bit(A));
    // What the process before it says now is nothing.
    assert_false(tell(bench, B, FIRST));
    assert_int_equal(longest(bench, FIRST, 0), node_bit(A));
}

TEST_WITH(test_prefixes__are_usable_after_a_release, open_bench, close_bench)
{
    struct bench *bench = *state;
    tell_all(bench, A, 10);
    prefixes_release(&bench->prefixes);
    assert_true(knows_nothing(bench));
    assert_false(prefixes_has_told(&bench->prefixes, A, NOW));
    assert_false(tell(bench, A, FIRST));
    prefixes_release(&bench->prefixes);
    tell_all(bench, A, 10);
    assert_int_equal(longest(bench, FIRST, 0), node_bit(A));
}
