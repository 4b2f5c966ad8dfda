// Property tests of placement.h and primary_placement.h. Every table is recounted slot by slot.
#include "base/random.h"
#include "core/map/placement.h"
#include "core/map/primary_placement.h"
#include "core/map/replica_groups.h"
#include "map_fixture.h"
#include "testing.h"

#include <stdlib.h>

static struct table {
    node_set nodes[SLOTS];
    node_id primaries[SLOTS];
} table, before;

static struct cluster_map map;

struct census {
    enum placement_result result;
    unsigned groups;
    unsigned shards;
    unsigned stored[NODES_MAX + 1];
    unsigned led[NODES_MAX + 1];
    unsigned copies;     // slot replicas that the change creates
    unsigned copies_min; // the least with which the nodes could have reached `stored`
};

// Empties the table, and gives the nodes the zones of `letters` in turn. '-' stands for none.
static void start(const char *letters)
{
    memset(&table, 0, sizeof table);
    fixture_map(&map, NODES_MAX, 1);
    for (unsigned i = 0; i < NODES_MAX; i++)
        if (letters[i % strlen(letters)] != '-')
            map.nodes[i].zone[0] = letters[i % strlen(letters)];
}

static void add_to_each(unsigned *counts, node_set nodes)
{
    for (; nodes != 0; nodes &= nodes - 1)
        counts[node_set_first(nodes)]++;
}

static struct census take_census(const struct zones *zones, unsigned replicas)
{
    static uint16_t group_of[SLOTS];
    static node_set primaries_of[SLOTS];
    unsigned had[NODES_MAX + 1] = {0};
    struct replica_groups groups = {0};
    replica_groups_of_table(table.nodes, group_of, &groups);
    struct census census = {.groups = groups.count};
    memset(primaries_of, 0, sizeof primaries_of);
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        add_to_each(census.stored, table.nodes[slot]);
        add_to_each(had, before.nodes[slot]);
        census.led[table.primaries[slot]]++;
        census.copies += node_set_count(table.nodes[slot] & ~before.nodes[slot]);
        primaries_of[group_of[slot]] |= node_bit(table.primaries[slot]);
    }
    for (unsigned i = 0; i < groups.count; i++) {
        node_set nodes = groups.items[i].nodes;
        assert_int_equal(node_set_count(nodes), replicas);
        assert_int_equal((nodes & ~zones->nodes) | (primaries_of[i] & ~nodes), 0);
        assert_in_range(zones_largest_share(zones, nodes), 1, zones_even_share(zones, replicas));
        census.shards += node_set_count(primaries_of[i]);
    }
    for (node_id id = 1; id <= NODES_MAX; id++)
        census.copies_min += census.stored[id] > had[id] ? census.stored[id] - had[id] : 0;
    replica_groups_release(&groups);
    return census;
}

// A node may store less than another only because its own zone is at the limit.
static void assert_balanced(const struct census *census, const struct zones *zones,
                            unsigned replicas)
{
    node_set nodes = zones->nodes;
    unsigned zone_slots_max = zones_even_share(zones, replicas) * SLOTS;
    for (node_id low = node_set_first(nodes); low != NODE_NONE; low = node_set_after(nodes, low)) {
        unsigned zone_slots = 0;
        for (node_id id = 1; id <= NODES_MAX; id++)
            zone_slots += node_set_has(zones->of[low], id) ? census->stored[id] : 0;
        for (node_id id = 1; id <= NODES_MAX; id++)
            if (node_set_has(zones->of[low], id) || zone_slots < zone_slots_max)
                assert_in_range(census->stored[id], 0, census->stored[low] * 105 / 100);
        assert_in_range(census->led[low] * node_set_count(nodes), SLOTS * 95 / 100,
                        SLOTS * 105 / 100);
    }
}

static struct census place(node_set nodes, unsigned replicas, bool regroups)
{
    struct zones zones;
    zones_init(&zones, &map, nodes);
    replicas = replicas < node_set_count(nodes) ? replicas : node_set_count(nodes);
    before = table;
    enum placement_result result = placement_update(&zones, replicas, regroups, table.nodes);
    primary_placement_update(table.nodes, (struct primary_preference){0},
                             result != PLACEMENT_UNCHANGED, table.primaries);
    struct census census = take_census(&zones, replicas);
    census.result = result;
    assert_balanced(&census, &zones, replicas);
    assert_int_equal(placement_update(&zones, replicas, false, table.nodes), PLACEMENT_UNCHANGED);
    return census;
}

// Allows for the rounding of each node's share.
static void assert_copies_at_most(const struct census *census, unsigned factor)
{
    assert_in_range(census->copies, 0, factor * (census->copies_min + NODES_MAX));
}

static node_set any_of(struct rng *rng, node_set nodes)
{
    return node_bit(node_set_nth(nodes, (unsigned)rng_below(rng, node_set_count(nodes))));
}

TEST(test_placement__a_new_keyspace_has_one_shard_per_node)
{
    for (unsigned count = 1; count <= NODES_MAX; count += count < 10 ? 1 : 9) {
        for (unsigned replicas = 1; replicas <= 5; replicas++) {
            start("-");
            struct census census = place(fixture_nodes(count), replicas, false);
            assert_int_equal(census.shards, count);
            if (count % replicas == 0)
                assert_int_equal(census.groups, count / replicas);
        }
    }
}

TEST(test_placement__a_join_or_a_removal_copies_at_most_twice_the_minimum)
{
    struct rng rng;
    rng_init(&rng, 1);
    for (unsigned replicas = 1; replicas <= 3; replicas++) {
        node_set nodes = 0;
        start("-");
        for (unsigned step = 0; step < 2 * NODES_MAX - 1; step++) {
            nodes ^= any_of(&rng, step < NODES_MAX ? ~nodes : nodes);
            struct census census = place(nodes, replicas, false);
            assert_int_equal(census.shards, node_set_count(nodes));
            assert_copies_at_most(&census, 2);
        }
    }
}

TEST(test_placement__three_zones_grow_with_the_minimum_of_copies)
{
    start("abc");
    for (unsigned count = 1; count <= 30; count++) {
        struct census census = place(fixture_nodes(count), 3, false);
        assert_copies_at_most(&census, 1);
        assert_in_range(census.shards, count, count % 3 == 0 ? count : 2 * count);
    }
}

TEST(test_placement__a_replacement_takes_the_slots_of_its_predecessor)
{
    start("abc");
    place(fixture_nodes(9), 3, false);
    struct census census = place(fixture_nodes(10) & ~node_bit(4), 3, false);
    assert_copies_at_most(&census, 1);
}

TEST(test_placement__sharding_a_fully_replicated_keyspace_copies_nothing)
{
    for (unsigned count = 4; count <= NODES_MAX; count *= 2) {
        start("-");
        assert_int_equal(place(fixture_nodes(count), count, false).shards, count);
        struct census census = place(fixture_nodes(count), 3, false);
        assert_int_equal(census.copies, 0);
        assert_int_equal(census.shards, count);
    }
}

TEST(test_placement__keeps_its_invariants_for_random_zones_and_changes)
{
    for (unsigned seed = 0; seed < testing_seeds(8); seed++) {
        char letters[NODES_MAX + 1] = "";
        struct rng rng;
        rng_init(&rng, seed);
        uint64_t variety = 4 + rng_below(&rng, 5);
        for (unsigned i = 0; i < NODES_MAX; i++)
            letters[i] = "aabbcad-"[rng_below(&rng, variety)];
        start(letters);
        node_set pool = fixture_nodes(seed % 4 == 0 ? NODES_MAX : 16);
        node_set nodes = (rng_u64(&rng) & pool) | node_bit(1);
        for (unsigned step = 0; step < 12; step++) {
            bool regroups = step % 6 == 5;
            nodes ^= any_of(&rng, pool & ~node_bit(1));
            struct census census = place(nodes, 1 + (seed + step / 8) % 5, regroups);
            if (regroups || census.result == PLACEMENT_GROUPED)
                assert_in_range(census.shards, 1, 4 * node_set_count(nodes));
        }
    }
}

// Balances the slots without regard to the number of groups.
static void scatter_over_twelve(void)
{
    start("-");
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        unsigned shard = slot * 144 / SLOTS;
        unsigned pattern = shard / 12;
        table.primaries[slot] = (node_id)(1 + shard % 12);
        table.nodes[slot] = node_bit(table.primaries[slot]) |
                            node_bit((node_id)(1 + (shard + 1 + pattern % 3) % 12)) |
                            node_bit((node_id)(1 + (shard + 4 + pattern / 3) % 12));
    }
}

TEST(test_placement__a_scattered_table_is_regrouped_only_on_request)
{
    scatter_over_twelve();
    assert_int_equal(place(fixture_nodes(12), 3, false).shards, 144);
    assert_memory_equal(&table, &before, sizeof table);
    struct census census = place(fixture_nodes(13), 3, false);
    assert_int_equal(census.result, PLACEMENT_SCATTERED);
    assert_copies_at_most(&census, 2);
    census = place(fixture_nodes(13), 3, true);
    assert_int_equal(census.shards, 13);
    assert_in_range(census.copies, 1, 3 * SLOTS / 2);
}

TEST(test_placement__primaries_follow_the_preference)
{
    struct zones zones;
    start("abc");
    zones_init(&zones, &map, fixture_nodes(9));
    place(zones.nodes, 3, false);
    const struct primary_preference preference = {.node = node_bit(1), .zone = zones.of[2]};
    primary_placement_update(table.nodes, preference, false, table.primaries);
    for (unsigned slot = 0; slot < SLOTS; slot++)
        assert_true(node_set_has(table.nodes[slot], 1)
                        ? table.primaries[slot] == 1
                        : node_set_has(preference.zone, table.primaries[slot]));
    assert_int_equal(place(zones.nodes, 3, false).shards, 9);
    place(zones.nodes, 9, false);
    primary_placement_update(table.nodes, (struct primary_preference){.zone = zones.of[2]}, false,
                             table.primaries);
    struct census census = take_census(&zones, 9);
    for (node_id id = 2; id <= 9; id += 3)
        assert_in_range(census.led[id], SLOTS / 3, SLOTS / 3 + 1);
}
