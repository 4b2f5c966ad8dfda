// How the shards of a keyspace pass through failures, repairs and changes of its options.
#include "core/map/map_step.h"
#include "core/map/next_map.h"
#include "core/map/shares.h"
#include "core/map/zones.h"
#include "map_fixture.h"
#include "map_walk.h"
#include "testing.h"

enum { NODES = 9, VICTIM = 5 };

static struct replica_set saved[SLOTS];

// Creates a keyspace on nine nodes in three zones, and saves its slots.
static struct map_keyspace *begin(struct map_walk *walk, enum strategy strategy,
                                  enum primaries primaries)
{
    fixture_map(&walk->map, NODES, VOTERS_MAX);
    for (unsigned i = 0; i < NODES; i++) {
        walk->map.nodes[i].zone[0] = "abc"[i % 3];
    }
    assert_true(map_walk_change(walk, &(struct change){.kind = CHANGE_KEYSPACE_CREATE,
                                                       .name = "sharded",
                                                       .strategy = strategy,
                                                       .primaries = primaries,
                                                       .replication_factor = 3,
                                                       .min_in_sync = 1}));
    map_keyspace_expand(&walk->map.keyspaces[0], saved);
    return &walk->map.keyspaces[0];
}

static void decide(struct map_walk *walk, struct wants_fate fate)
{
    wants_clear(&walk->wants);
    walk->wants.fate = fate;
    assert_true(map_walk_step(walk));
}

static void settle(struct map_walk *walk)
{
    do {
        wants_clear(&walk->wants);
        map_walk_want_promotes(walk);
    } while (map_walk_step(walk));
}

static struct shares shares_of(const struct map_walk *walk)
{
    struct shares shares;
    shares_count(&shares, &walk->map);
    return shares;
}

// Asks for the shrink that a write to the first slot that still lists the victim would need.
static void shrink_one_slot(struct map_walk *walk)
{
    uint16_t slot = 0;
    while (!node_set_has(map_keyspace_slot(&walk->map.keyspaces[0], slot)->in_sync, VICTIM))
        slot++;
    wants_clear(&walk->wants);
    slot_set_clear(&walk->slots);
    slot_set_add(&walk->slots, slot);
    wants_add_shrink(&walk->wants, 0, &walk->slots);
    assert_true(map_walk_step(walk));
}

TEST_WITH(test_next_shards__fail_over_and_shrink_as_wholes, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    const struct map_keyspace *keyspace = begin(walk, STRATEGY_FULL, PRIMARIES_SPREAD);
    decide(walk, (struct wants_fate){.down = node_bit(VICTIM)});
    const unsigned shards_listing_victim[] = {NODES, NODES - 1, NODES - 2, 0};
    for (unsigned shrinks = 0; shrinks < 4; shrinks++) {
        if (shrinks > 0)
            shrink_one_slot(walk);
        assert_int_equal(keyspace->set_count, NODES);
        assert_int_equal(shares_of(walk).in_sync[VICTIM] / (SLOTS / NODES),
                         shards_listing_victim[shrinks]);
    }
}

TEST_WITH(test_next_shards__only_unaffected_shards_continue, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    const struct map_keyspace *keyspace = begin(walk, STRATEGY_CONSISTENT, PRIMARIES_SPREAD);
    uint64_t created = walk->map.epoch;
    decide(walk, (struct wants_fate){.down = node_bit(VICTIM)});
    struct want_admit restart = map_walk_admit(FIXTURE_STORE_ID(1), 2);
    assert_true(map_walk_join(walk, &restart));
    for (unsigned i = 0; i < NODES; i++) {
        bool is_affected = (keyspace->sets[i].in_sync & (node_bit(1) | node_bit(VICTIM))) != 0;
        assert_int_equal(keyspace->sets[i].unchanged_since, is_affected ? 0 : created);
    }
    // Acceptors refuse to continue a shard that has lost a slot, or one that has gained it.
    for (unsigned claimed = NODES - 3; claimed < NODES; claimed++) {
        cluster_map_copy(&walk->next, &walk->map);
        walk->next.epoch++;
        fixture_set_slot(&walk->next, 0, SLOTS - 1, &keyspace->sets[NODES - 2]);
        walk->next.keyspaces[0].sets[claimed].unchanged_since = created;
        assert_int_equal(map_step_check(&walk->map, &walk->next),
                         claimed == NODES - 3 ? ERR_OK : ERR_ILLEGAL);
        cluster_map_release(&walk->next);
    }
}

// Returns the number of slots that keep the victim in sync if one map both marks it as down and
// splits its shard.
static unsigned slots_kept_in_a_split(struct map_walk *walk, enum pipeline_order order)
{
    struct change change = {.kind = CHANGE_KEYSPACE_OPTIONS,
                            .sets_options = SETS_PREFERRED_NODE | SETS_PIPELINE_ORDER,
                            .options = {.preferred_node = VICTIM, .pipeline_order = order}};
    const struct map_keyspace *keyspace = begin(walk, STRATEGY_FULL, PRIMARIES_SPREAD);
    assert_true(map_walk_change(walk, &change));
    assert_int_equal(keyspace->set_count, 1);
    change.options.preferred_node = NODE_NONE;
    wants_clear(&walk->wants);
    wants_add_change(&walk->wants, &change);
    walk->wants.fate.down = node_bit(VICTIM);
    assert_true(map_walk_step(walk));
    assert_int_equal(keyspace->set_count, NODES);
    return shares_of(walk).in_sync[VICTIM];
}

TEST_WITH(test_next_shards__a_split_removes_a_down_replica_from_all_parts, map_walk_open,
          map_walk_close)
{
    assert_int_equal(slots_kept_in_a_split(*state, PIPELINE_ORDER_CONNECTION), 0);
}

TEST_WITH(test_next_shards__a_split_keeps_a_down_replica_if_pipelines_are_ordered_by_slot,
          map_walk_open, map_walk_close)
{
    assert_int_equal(slots_kept_in_a_split(*state, PIPELINE_ORDER_SLOT), SLOTS);
}

TEST_WITH(test_next_shards__a_split_does_not_count_a_node_that_restarts_during_a_drill,
          map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    struct change change = {.kind = CHANGE_KEYSPACE_OPTIONS,
                            .sets_options = SETS_PREFERRED_NODE,
                            .options.preferred_node = 1};
    struct map_keyspace *keyspace = begin(walk, STRATEGY_FULL, PRIMARIES_SPREAD);
    assert_true(map_walk_change(walk, &change));
    keyspace->sets[0].in_sync = node_bit(1) | node_bit(VICTIM);
    assert_true(map_walk_change(walk, &(struct change){.kind = CHANGE_FAIL, .node = VICTIM}));

    struct want_admit restart = map_walk_admit(FIXTURE_STORE_ID(VICTIM), 2);
    change.options.preferred_node = NODE_NONE;
    wants_clear(&walk->wants);
    wants_add_change(&walk->wants, &change);
    wants_add_admit(&walk->wants, &restart);
    assert_true(map_walk_step(walk));
    assert_true(keyspace->set_count > 1);
    assert_int_equal(shares_of(walk).in_sync[VICTIM], SLOTS);
}

static void replace(struct map_walk *walk, node_set nodes)
{
    decide(walk, (struct wants_fate){.down = nodes});
    decide(walk, (struct wants_fate){.repair = nodes});
    settle(walk);
}

TEST_WITH(test_next_shards__replaced_nodes_get_their_own_slots_back, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    const struct map_keyspace *keyspace = begin(walk, STRATEGY_CONSISTENT, PRIMARIES_SPREAD);
    replace(walk, node_bit(VICTIM));
    struct shares shares = shares_of(walk);
    assert_int_equal(shares.in_sync[2] + shares.in_sync[8], SLOTS); // the rest of its zone
    assert_in_range(shares.in_sync[2], SLOTS * 4 / 10, SLOTS * 6 / 10);
    replace(walk, node_bit(2) | node_bit(8));
    assert_int_equal(keyspace->set_count, NODES);
    for (unsigned i = 0; i < NODES; i++)
        assert_int_equal(node_set_count(keyspace->sets[i].in_sync & cluster_map_live(&walk->map)),
                         3);
    decide(walk, (struct wants_fate){.up = fixture_nodes(NODES)});
    settle(walk);
    for (uint16_t slot = 0; slot < SLOTS; slot++)
        assert_true(replica_set_equal(map_keyspace_slot(keyspace, slot), &saved[slot]));
}

TEST_WITH(test_next_shards__a_replaced_node_can_be_removed, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk, STRATEGY_CONSISTENT, PRIMARIES_SPREAD);
    replace(walk, node_bit(VICTIM));
    assert_true(map_walk_change(walk, &(struct change){.kind = CHANGE_REMOVE, .node = VICTIM}));
    assert_in_range(shares_of(walk).moves_left, 0, SLOTS / NODES); // the stand-ins keep their data
    settle(walk);
    assert_null(cluster_map_node(&walk->map, VICTIM));
}

// Asserts that every slot is assigned to enough available nodes in different zones, and that the
// map survives its encoding.
static void assert_well_placed(const struct cluster_map *map)
{
    const struct map_keyspace *keyspace = &map->keyspaces[0];
    struct cluster_map decoded = {0};
    struct zones zones;
    struct buf bytes;
    buf_init(&bytes, CLUSTER_MAP_BYTES_MAX);
    cluster_map_encode(&bytes, map);
    assert_int_equal(cluster_map_decode(buf_slice(&bytes), &decoded), ERR_OK);
    zones_init(&zones, map, cluster_map_settlers(map));
    unsigned replicas = keyspace->keyspace.replication_factor;
    replicas = replicas < node_set_count(zones.nodes) ? replicas : node_set_count(zones.nodes);
    for (unsigned i = 0; i < keyspace->set_count; i++) {
        node_set target = keyspace->sets[i].target;
        assert_true(replica_set_equal(&decoded.keyspaces[0].sets[i], &keyspace->sets[i]));
        assert_true(node_set_count(target) == replicas && (target & ~zones.nodes) == 0);
        assert_in_range(zones_largest_share(&zones, target), 1, zones_even_share(&zones, replicas));
    }
    cluster_map_release(&decoded);
    buf_release(&bytes);
}

TEST_WITH(test_next_shards__stand_ins_respect_the_zones_through_random_changes, map_walk_open,
          map_walk_close)
{
    struct map_walk *walk = *state;
    struct rng *rng = &walk->rng;
    begin(walk, STRATEGY_CONSISTENT, PRIMARIES_SPREAD);
    for (unsigned step = 0; step < testing_seeds(60); step++) {
        node_id id = (node_id)(2 + rng_below(rng, NODES - 1));
        const struct change change = {.kind = rng_one_in(rng, 2) ? CHANGE_STRATEGY : CHANGE_REGROUP,
                                      .strategy = STRATEGY_CONSISTENT,
                                      .replication_factor = (uint8_t)(1 + rng_below(rng, 5))};
        wants_clear(&walk->wants);
        walk->wants.fate =
            (struct wants_fate){.down = node_bit(id), .up = node_bit(id), .repair = rng_u64(rng)};
        if (rng_one_in(rng, 4))
            wants_add_change(&walk->wants, &change);
        if (rng_one_in(rng, 4))
            assert_true(wants_add_zone(&walk->wants, id, slice_of(&"abcd"[rng_below(rng, 4)], 1)));
        assert_true(map_walk_step(walk));
        assert_well_placed(&walk->map);
    }
}

TEST_WITH(test_next_shards__the_primary_stays_in_the_preferred_zone, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    const struct map_keyspace *keyspace = begin(walk, STRATEGY_FULL, PRIMARIES_ONE);
    const struct change change = {.kind = CHANGE_KEYSPACE_OPTIONS,
                                  .sets_options = SETS_PREFERRED_NODE | SETS_PREFERRED_ZONE,
                                  .options = {.preferred_node = VICTIM, .preferred_zone = "c"}};
    assert_true(map_walk_change(walk, &change));
    assert_int_equal(keyspace->sets[0].primary, VICTIM);
    decide(walk, (struct wants_fate){.down = node_bit(VICTIM)});
    assert_int_equal(keyspace->sets[0].primary, 3);
    decide(walk, (struct wants_fate){.repair = node_bit(VICTIM)});
    decide(walk, (struct wants_fate){.up = node_bit(VICTIM)});
    settle(walk);
    assert_int_equal(keyspace->sets[0].primary, VICTIM);
}
