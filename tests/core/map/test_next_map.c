// Random walks and random maps (map_walk.h judges every step), and the policy rule by rule.

#include "base/rule.h"
#include "model/stamp.h"
#include "core/map/next_map.h"
#include "map_fixture.h"
#include "map_walk.h"
#include "testing.h"

#define WALKS 8
#define STEPS 24
#define RANDOM_MAPS 20

TEST_WITH(test_next_map__random_walks_are_legal_and_come_to_rest, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    for (unsigned seed = 0; seed < testing_seeds(WALKS); seed++) {
        rng_init(&walk->rng, seed);
        map_walk_first(walk, (enum strategy)(seed % STRATEGY_COUNT), (uint8_t)(1 + seed % 3));
        for (unsigned i = 0; i < STEPS; i++) {
            map_walk_want_anything(walk);
            map_walk_step(walk);
        }
        map_walk_to_rest(walk);
    }
}

TEST_WITH(test_next_map__any_map_leads_on_legally_and_comes_to_rest, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    for (unsigned seed = 0; seed < testing_seeds(RANDOM_MAPS); seed++) {
        rng_init(&walk->rng, seed);
        map_walk_any_map(walk);
        map_walk_want_anything(walk);
        map_walk_step(walk);
        map_walk_to_rest(walk);
    }
}

static void change(struct map_walk *walk, struct change wished)
{
    assert_int_equal(next_map_check_change(&walk->map, &wished), ERR_OK);
    assert_true(map_walk_change(walk, &wished));
}

TEST_WITH(test_next_map__voters_are_odd_and_stay, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    const unsigned expected[] = {0, 1, 1, 3, 3, 5, 5, 7, 7, 7};
    map_walk_first(walk, STRATEGY_CONSISTENT, 1);
    for (unsigned nodes = 2; nodes <= 9; nodes++) {
        node_set before = walk->map.voters;
        struct want_admit admit = map_walk_admit(FIXTURE_STORE_ID(nodes), 1);
        assert_true(map_walk_join(walk, &admit));
        assert_int_equal(walk->map.voters, before);
        map_walk_to_rest(walk);
        assert_int_equal(node_set_count(walk->map.voters), expected[nodes]);
        assert_int_equal(before & ~walk->map.voters, 0);
    }
}

static void forget_epochs(struct cluster_map *map)
{
    map->epoch = 100;
    for (unsigned i = 0; i < map->keyspaces[0].set_count; i++)
        map->keyspaces[0].sets[i].unchanged_since = 0;
}

TEST_WITH(test_next_map__recovering_restores, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    const struct change recover = {.kind = CHANGE_RECOVER, .node = 2};
    struct buf before;
    struct buf after;
    map_walk_first(walk, STRATEGY_CONSISTENT, 2);
    map_walk_grow(walk, 4);
    buf_init(&before, CLUSTER_MAP_BYTES_MAX);
    buf_init(&after, CLUSTER_MAP_BYTES_MAX);
    forget_epochs(&walk->map);
    cluster_map_encode(&before, &walk->map);

    change(walk, (struct change){.kind = CHANGE_FAIL, .node = 2});
    map_walk_to_rest(walk);
    wants_clear(&walk->wants);
    for (unsigned slot = 0; slot < SLOTS; slot++)
        slot_set_add(&walk->slots, slot);
    wants_add_shrink(&walk->wants, 0, &walk->slots);
    assert_true(map_walk_step(walk));
    for (unsigned i = 0; i < walk->map.keyspaces[0].set_count; i++)
        assert_false(node_set_has(walk->map.keyspaces[0].sets[i].in_sync, 2));
    assert_false(next_map_satisfies(&walk->map, &recover));

    change(walk, recover);
    assert_false(next_map_satisfies(&walk->map, &recover));
    map_walk_to_rest(walk);
    assert_true(next_map_satisfies(&walk->map, &recover));
    forget_epochs(&walk->map);
    cluster_map_encode(&after, &walk->map);
    assert_true(slice_equal(buf_slice(&before), buf_slice(&after)));
    buf_release(&before);
    buf_release(&after);
}

TEST_WITH(test_next_map__nothing_written_means_nothing_to_repair, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    map_walk_first(walk, STRATEGY_FULL, 1);
    map_walk_grow(walk, 3);
    change(walk, (struct change){.kind = CHANGE_FAIL, .node = 3});
    assert_int_equal(walk->map.keyspaces[0].sets[0].in_sync, fixture_nodes(3));
    change(walk, (struct change){.kind = CHANGE_RECOVER, .node = 3});
    assert_int_equal(walk->map.keyspaces[0].sets[0].in_sync, fixture_nodes(3));
    assert_int_equal(walk->map.keyspaces[0].sets[0].joining, 0);
}

// The primary fails, the only other live one is promoted, and a shrink is wished, all in one map:
// the old list must not be left to the newcomer alone.
TEST_WITH(test_next_map__a_shrink_never_leaves_newcomers_alone, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    struct replica_set set = fixture_settled(node_bit(1) | node_bit(3));
    set.target = fixture_nodes(3);
    set.joining = node_bit(2);
    set.join_epoch = FIXTURE_EPOCH - 1;
    fixture_map(&walk->map, 3, 3);
    walk->map.nodes[2].state = NODE_DOWN;
    fixture_add_keyspace(&walk->map, &set);
    map_walk_want_promotes(walk);
    for (unsigned slot = 0; slot < SLOTS; slot++)
        slot_set_add(&walk->slots, slot);
    wants_add_shrink(&walk->wants, 0, &walk->slots);
    wants_add_change(&walk->wants, &(struct change){.kind = CHANGE_FAIL, .node = 1});
    assert_true(map_walk_step(walk));
    assert_int_equal(walk->map.keyspaces[0].sets[0].in_sync, fixture_nodes(3));
    assert_int_equal(walk->map.keyspaces[0].sets[0].primary, 2);
}

TEST_WITH(test_next_map__a_restart_begins_the_join_anew, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    map_walk_first(walk, STRATEGY_FULL, 1);
    map_walk_grow(walk, 1);
    struct want_admit admit = map_walk_admit(FIXTURE_STORE_ID(2), 1);
    wants_add_admit(&walk->wants, &admit);
    assert_true(map_walk_step(walk));
    uint64_t join_epoch = walk->map.keyspaces[0].sets[0].join_epoch;
    assert_int_equal(join_epoch, walk->map.epoch);

    wants_clear(&walk->wants);
    map_walk_want_promotes(walk);
    admit.incarnation = 2;
    wants_add_admit(&walk->wants, &admit);
    assert_true(map_walk_step(walk));
    const struct replica_set *set = &walk->map.keyspaces[0].sets[0];
    assert_int_equal(cluster_map_node(&walk->map, 2)->incarnation, 2);
    assert_int_equal(set->in_sync, node_bit(1));
    assert_int_equal(set->joining, node_bit(2));
    assert_true(set->join_epoch > join_epoch);
}

// A report of an earlier join, by the same process, comes late: since then it was out of the list
// and may have missed writes.
static bool promotes_by_an_old_join(void)
{
    static struct want_promote promote;
    static struct wants wants;
    struct cluster_map base;
    struct cluster_map next;
    struct replica_set set = fixture_settled(fixture_nodes(2));
    set.target |= node_bit(3);
    set.joining = node_bit(3);
    set.join_epoch = FIXTURE_EPOCH;
    cluster_map_init(&base);
    cluster_map_init(&next);
    fixture_map(&base, 3, 3);
    fixture_add_keyspace(&base, &set);
    wants_clear(&wants);
    wants.bump = true;
    promote = (struct want_promote){.node = 3, .incarnation = 1, .join_epoch = FIXTURE_EPOCH - 1};
    memset(&promote.slots, 0xff, sizeof promote.slots);
    wants_add_promote(&wants, &promote);
    assert_true(next_map_compute(&base, &wants, &next));
    bool promoted = node_set_has(next.keyspaces[0].sets[0].in_sync, 3);
    cluster_map_release(&base);
    cluster_map_release(&next);
    return promoted;
}

TEST_WITH(test_next_map__promotes_only_by_this_join, map_walk_open, map_walk_close)
{
    assert_false(promotes_by_an_old_join());
#ifdef BRUSIO_MUTANTS
    rule_broken = RULE_JOIN_ID;
    bool promoted = promotes_by_an_old_join();
    rule_broken = RULE_COUNT;
    assert_true(promoted);
#endif
}

TEST_WITH(test_next_map__failed_survives_a_restart_and_down_does_not, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    fixture_map(&walk->map, 3, 3);
    walk->map.nodes[1].state = NODE_FAILED;
    walk->map.nodes[2].state = NODE_DOWN;
    for (unsigned id = 2; id <= 3; id++) {
        struct want_admit admit = map_walk_admit(FIXTURE_STORE_ID(id), 2);
        wants_add_admit(&walk->wants, &admit);
    }
    assert_true(map_walk_step(walk));
    assert_int_equal(walk->map.nodes[1].state, NODE_FAILED);
    assert_int_equal(walk->map.nodes[2].state, NODE_UP);
}

TEST_WITH(test_next_map__leaves_out_what_cannot_be_done, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    const struct {
        struct change change;
        enum err error;
    } cases[] = {
        {{.kind = CHANGE_FAIL, .node = 9}, ERR_NOT_FOUND},
        {{.kind = CHANGE_RECOVER, .node = 0}, ERR_NOT_FOUND},
        {{.kind = CHANGE_STRATEGY, .keyspace = 9, .replication_factor = 1}, ERR_NOT_FOUND},
        {{.kind = CHANGE_STRATEGY, .replication_factor = 4}, ERR_INVALID},
        {{.kind = CHANGE_MIN_IN_SYNC, .min_in_sync = 3}, ERR_INVALID},
        {{.kind = CHANGE_KEYSPACE_CREATE,
          .name = KEYSPACE_DEFAULT,
          .replication_factor = 1,
          .min_in_sync = 1},
         ERR_EXISTS},
        {{.kind = CHANGE_KEYSPACE_CREATE, .name = "new", .replication_factor = 4, .min_in_sync = 1},
         ERR_INVALID},
    };
    map_walk_first(walk, STRATEGY_CONSISTENT, 1);
    map_walk_grow(walk, 2);
    for (unsigned i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(next_map_check_change(&walk->map, &cases[i].change), cases[i].error);
        assert_false(map_walk_change(walk, &cases[i].change));
    }
    walk->map.keyspace_count = KEYSPACES_MAX;
    struct change create = {
        .kind = CHANGE_KEYSPACE_CREATE, .name = "new", .replication_factor = 1, .min_in_sync = 1};
    assert_int_equal(next_map_check_change(&walk->map, &create), ERR_TOO_LARGE);
    walk->map.keyspace_count = 1;
}

TEST_WITH(test_next_map__a_new_keyspace_serves_at_once, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    map_walk_first(walk, STRATEGY_FULL, 1);
    map_walk_grow(walk, 3);
    struct change create = {.kind = CHANGE_KEYSPACE_CREATE,
                            .name = "users",
                            .strategy = STRATEGY_CONSISTENT,
                            .replication_factor = 2,
                            .min_in_sync = 2};
    assert_false(next_map_satisfies(&walk->map, &create));
    change(walk, create);
    assert_true(next_map_satisfies(&walk->map, &create));
    const struct map_keyspace *created =
        cluster_map_keyspace_named(&walk->map, slice_of_text("users"));
    assert_int_equal(created->keyspace.min_in_sync, 2);
    for (unsigned i = 0; i < created->set_count; i++) {
        assert_int_equal(created->sets[i].in_sync, created->sets[i].target);
        assert_int_equal(node_set_count(created->sets[i].in_sync), 2);
        assert_int_equal(created->sets[i].primary, created->sets[i].target_primary);
    }
    wants_clear(&walk->wants);
    assert_false(map_walk_step(walk));
}

// Who recovers in the map that makes a keyspace holds it from the beginning: a new one has no
// joiners.
TEST_WITH(test_next_map__a_new_keyspace_sees_the_whole_map, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    map_walk_first(walk, STRATEGY_FULL, 1);
    map_walk_grow(walk, 3);
    change(walk, (struct change){.kind = CHANGE_FAIL, .node = 3});
    wants_clear(&walk->wants);
    wants_add_change(&walk->wants, &(struct change){.kind = CHANGE_KEYSPACE_CREATE,
                                                    .name = "users",
                                                    .strategy = STRATEGY_FULL,
                                                    .replication_factor = 1,
                                                    .min_in_sync = 1});
    wants_add_change(&walk->wants, &(struct change){.kind = CHANGE_RECOVER, .node = 3});
    assert_true(map_walk_step(walk));
    assert_int_equal(walk->map.keyspaces[1].set_count, 3);
    for (unsigned i = 0; i < walk->map.keyspaces[1].set_count; i++)
        assert_int_equal(walk->map.keyspaces[1].sets[i].in_sync, fixture_nodes(3));
}

TEST_WITH(test_next_map__a_bump_is_a_map_of_its_own, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    map_walk_first(walk, STRATEGY_FULL, 1);
    assert_false(map_walk_step(walk));
    walk->wants.bump = true;
    assert_true(map_walk_step(walk));
    assert_int_equal(walk->map.epoch, 2);
    walk->map.epoch = STAMP_EPOCH_MAX;
    assert_false(map_walk_step(walk));
}

TEST_WITH(test_next_map__options_change_once, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    struct change wished = {.kind = CHANGE_STRATEGY, .strategy = STRATEGY_CONSISTENT};
    map_walk_first(walk, STRATEGY_FULL, 1);
    map_walk_grow(walk, 3);
    change(walk, wished);
    assert_true(next_map_satisfies(&walk->map, &wished));
    assert_int_equal(walk->map.keyspaces[0].keyspace.replication_factor, 1);
    map_walk_to_rest(walk);
    for (unsigned i = 0; i < walk->map.keyspaces[0].set_count; i++)
        assert_int_equal(node_set_count(walk->map.keyspaces[0].sets[i].in_sync), 1);
    wants_add_change(&walk->wants, &wished);
    assert_false(map_walk_step(walk));
    change(walk, (struct change){.kind = CHANGE_MIN_IN_SYNC, .min_in_sync = 2});
    assert_int_equal(walk->map.keyspaces[0].keyspace.min_in_sync, 2);
}

// The one that orders all writes; NODE_NONE when there are several.
static node_id only_primary(const struct map_walk *walk)
{
    const struct map_keyspace *keyspace = &walk->map.keyspaces[0];
    node_id primary = keyspace->sets[0].primary;
    for (unsigned i = 1; i < keyspace->set_count; i++)
        if (keyspace->sets[i].primary != primary)
            return NODE_NONE;
    return primary;
}

TEST_WITH(test_next_map__one_primary_moves_with_all_slots, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    struct change wished = {.kind = CHANGE_STRATEGY,
                            .strategy = STRATEGY_FULL,
                            .sets_primaries = true,
                            .primaries = PRIMARIES_ONE};
    map_walk_first(walk, STRATEGY_FULL, 1);
    map_walk_grow(walk, 4);
    assert_int_equal(only_primary(walk), NODE_NONE);
    change(walk, wished);
    assert_true(next_map_satisfies(&walk->map, &wished));
    map_walk_to_rest(walk);
    node_id first = only_primary(walk);
    assert_int_not_equal(first, NODE_NONE);
    change(walk, (struct change){.kind = CHANGE_FAIL, .node = first});
    node_id successor = only_primary(walk);
    assert_int_not_equal(successor, NODE_NONE);
    assert_int_not_equal(successor, first);
    change(walk, (struct change){.kind = CHANGE_RECOVER, .node = first});
    map_walk_to_rest(walk);
    assert_int_equal(only_primary(walk), successor);
    wished.primaries = PRIMARIES_SPREAD;
    change(walk, wished);
    wants_clear(&walk->wants);
    wants_add_part(&walk->wants, 0);
    assert_true(map_walk_step(walk));
    map_walk_to_rest(walk);
    assert_int_equal(only_primary(walk), NODE_NONE);
}

// Each replica set could keep its own primary, because the desired one is down.
TEST_WITH(test_next_map__slots_agree_on_one_primary_without_the_desired_one, map_walk_open,
          map_walk_close)
{
    struct map_walk *walk = *state;
    struct replica_set set = {
        .in_sync = fixture_nodes(2), .target = fixture_nodes(3), .primary = 1, .target_primary = 3};
    fixture_map(&walk->map, 3, 3);
    walk->map.nodes[2].state = NODE_DOWN;
    fixture_add_keyspace(&walk->map, &set);
    walk->map.keyspaces[0].keyspace.strategy = STRATEGY_FULL;
    walk->map.keyspaces[0].keyspace.primaries = PRIMARIES_ONE;
    set.primary = 2;
    fixture_set_slot(&walk->map, 0, 7, &set);
    assert_true(map_walk_step(walk));
    assert_int_equal(only_primary(walk), 1);
}

TEST_WITH(test_next_map__the_primary_stays_when_its_predecessor_is_replaced, map_walk_open,
          map_walk_close)
{
    struct map_walk *walk = *state;
    map_walk_first(walk, STRATEGY_FULL, 1);
    map_walk_grow(walk, 5);
    change(walk, (struct change){.kind = CHANGE_STRATEGY,
                                 .strategy = STRATEGY_FULL,
                                 .sets_primaries = true,
                                 .primaries = PRIMARIES_ONE});
    map_walk_to_rest(walk);
    for (unsigned failovers = 0; failovers < 2; failovers++) {
        node_set predecessor = node_bit(only_primary(walk));
        wants_clear(&walk->wants);
        walk->wants.fate.down = predecessor;
        assert_true(map_walk_step(walk));
        node_id successor = only_primary(walk);
        assert_false(node_set_has(predecessor, successor));
        wants_clear(&walk->wants);
        walk->wants.fate.repair = predecessor;
        assert_true(map_walk_step(walk));
        map_walk_to_rest(walk);
        assert_int_equal(only_primary(walk), successor);
    }
}

TEST_WITH(test_next_map__competing_strategies_wait_until_the_slots_have_parted, map_walk_open,
          map_walk_close)
{
    struct map_walk *walk = *state;
    const struct keyspace *keyspace = &walk->map.keyspaces[0].keyspace;
    const struct change one = {.kind = CHANGE_STRATEGY,
                               .strategy = STRATEGY_FULL,
                               .sets_primaries = true,
                               .primaries = PRIMARIES_ONE};
    const struct change first = {
        .kind = CHANGE_STRATEGY, .strategy = STRATEGY_CONSISTENT, .replication_factor = 1};
    const struct change second = {
        .kind = CHANGE_STRATEGY, .strategy = STRATEGY_CONSISTENT, .replication_factor = 2};
    map_walk_first(walk, STRATEGY_FULL, 1);
    map_walk_grow(walk, 3);
    change(walk, one);
    map_walk_to_rest(walk);
    change(walk, first);
    assert_false(map_walk_change(walk, &second));
    // A return to a single primary does not wait.
    change(walk, one);
    assert_true(next_map_satisfies(&walk->map, &one));
    change(walk, first);
    wants_clear(&walk->wants);
    wants_add_part(&walk->wants, keyspace->id);
    assert_true(map_walk_step(walk));
    assert_true(next_map_satisfies(&walk->map, &first));
    change(walk, second);
    assert_true(next_map_satisfies(&walk->map, &second));
}

TEST_WITH(test_next_map__slots_that_are_together_part_when_they_may, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    const struct keyspace *keyspace = &walk->map.keyspaces[0].keyspace;
    struct change wished = {.kind = CHANGE_STRATEGY,
                            .strategy = STRATEGY_FULL,
                            .sets_primaries = true,
                            .primaries = PRIMARIES_ONE};
    map_walk_first(walk, STRATEGY_FULL, 1);
    map_walk_grow(walk, 3);
    change(walk, wished);
    map_walk_to_rest(walk);
    assert_true(keyspace->together);
    wished.primaries = PRIMARIES_SPREAD;
    change(walk, wished);
    map_walk_to_rest(walk);
    assert_true(keyspace->together);
    assert_false(next_map_satisfies(&walk->map, &wished));
    wants_clear(&walk->wants);
    wants_add_part(&walk->wants, keyspace->id);
    assert_true(map_walk_step(walk));
    assert_true(next_map_satisfies(&walk->map, &wished));
    map_walk_to_rest(walk);
    assert_int_equal(only_primary(walk), NODE_NONE);
}
