#include "base/random.h"
#include "core/map/next_map.h"
#include "core/map/voters.h"
#include "core/map/zone_placement.h"
#include "map_fixture.h"
#include "map_walk.h"
#include "testing.h"

#include <stdio.h>

static struct placement first;
static struct placement second;
static struct placement third;
static const struct placement empty;

// Builds a map with one node for each letter. The letter is its zone, and '-' stands for none.
static void zoned_map(struct cluster_map *map, const char *letters)
{
    cluster_map_init(map);
    fixture_map(map, (unsigned)strlen(letters), 1);
    for (unsigned i = 0; i < map->node_count; i++)
        if (letters[i] != '-')
            map->nodes[i].zone[0] = letters[i];
}

static struct zones zones_of(const char *letters, node_set without)
{
    struct cluster_map map;
    struct zones zones;
    zoned_map(&map, letters);
    zones_init(&zones, &map, cluster_map_members(&map) & ~without);
    cluster_map_release(&map);
    return zones;
}

static unsigned slots_held(const struct placement *placement, node_id id)
{
    unsigned count = 0;
    for (unsigned slot = 0; slot < SLOTS; slot++)
        count += node_set_has(placement->target[slot], id);
    return count;
}

static unsigned copies_needed(const struct placement *before, const struct placement *after)
{
    unsigned count = 0;
    for (unsigned slot = 0; slot < SLOTS; slot++)
        count += node_set_count(after->target[slot] & ~before->target[slot]);
    return count;
}

// Checks invariants 1 to 4 of zone_placement.h.
static void place(const struct zones *zones, unsigned replicas, const struct placement *before,
                  struct placement *out)
{
    unsigned limit = zones_even_share(zones, replicas);
    unsigned held[NODES_MAX + 1];
    zone_placement_compute(zones, replicas, before, out);
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        node_set target = out->target[slot];
        assert_true(node_set_count(target) == replicas && (target & ~zones->nodes) == 0 &&
                    node_set_has(target, out->primary[slot]) &&
                    zones_largest_share(zones, target) <= limit);
    }
    node_set nodes = zones->nodes;
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        held[id] = slots_held(out, id);
    for (node_id low = node_set_first(nodes); low != NODE_NONE; low = node_set_after(nodes, low)) {
        unsigned zone_total = 0;
        for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
            zone_total += node_set_has(zones->of[low], id) ? held[id] : 0;
        for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
            if (node_set_has(zones->of[low], id) || zone_total < limit * SLOTS)
                assert_in_range(held[id], 0, held[low] + 1);
    }
    zone_placement_compute(zones, replicas, out, &third);
    assert_memory_equal(third.target, out->target, sizeof third.target);
}

TEST(test_zone_placement__applies_only_if_zones_restrict_the_choice)
{
    struct zones none = zones_of("-----", 0);
    struct zones one = zones_of("aaaaa", 0);
    struct zones distinct = zones_of("abcde", 0);
    struct zones shared = zones_of("aa---", 0);
    assert_false(zone_placement_is_needed(&none, 3));
    assert_false(zone_placement_is_needed(&one, 3));
    assert_false(zone_placement_is_needed(&distinct, 3));
    assert_true(zone_placement_is_needed(&shared, 3));
    assert_false(zone_placement_is_needed(&shared, 1));
    assert_false(zone_placement_is_needed(&shared, 5));
}

TEST(test_zone_placement__balances_the_primaries_of_equal_zones)
{
    struct zones zones = zones_of("aaabbbccc", 0);
    unsigned led[NODES_MAX + 1] = {0};
    place(&zones, 3, &empty, &first);
    for (unsigned slot = 0; slot < SLOTS; slot++)
        led[first.primary[slot]]++;
    for (node_id id = 1; id <= 9; id++)
        assert_in_range(led[id], SLOTS / 9, SLOTS / 9 + 1);
}

TEST(test_zone_placement__moves_only_the_share_of_a_node_that_joins_or_leaves)
{
    struct zones nine = zones_of("abcabcabca", node_bit(10));
    struct zones ten = zones_of("abcabcabca", 0);
    place(&nine, 3, &empty, &first);
    place(&ten, 3, &first, &second);
    assert_int_equal(copies_needed(&first, &second), slots_held(&second, 10));
    place(&nine, 3, &second, &first);
    assert_int_equal(copies_needed(&second, &first), slots_held(&second, 10));
}

TEST(test_zone_placement__keeps_its_invariants_for_random_zones)
{
    struct rng rng;
    rng_init(&rng, 1);
    first = empty;
    for (unsigned round = 0; round < 30; round++) {
        char letters[NODES_MAX + 1] = "";
        uint64_t count = round == 0 ? NODES_MAX : 3 + rng_below(&rng, 12);
        for (unsigned i = 0; i < count; i++)
            letters[i] = "aaabbcd-"[rng_below(&rng, 8)];
        struct zones zones = zones_of(letters, 0);
        place(&zones, 2 + (unsigned)rng_below(&rng, count < 5 ? count - 1 : 4), &first, &second);
        first = second;
    }
}

static void assert_voters(const char *letters, unsigned count, unsigned per_zone_max)
{
    struct cluster_map map;
    struct zones zones = zones_of(letters, 0);
    zoned_map(&map, letters);
    map.voters = voters_choose(&map, cluster_map_members(&map));
    assert_int_equal(node_set_count(map.voters), count);
    assert_int_equal(zones_largest_share(&zones, map.voters), per_zone_max);
    assert_int_equal(voters_choose(&map, cluster_map_members(&map)), map.voters);
    cluster_map_release(&map);
}

TEST(test_zone_placement__no_zone_has_a_majority_of_the_voters)
{
    assert_voters("aaaabbbbcccc", 7, 3);
    assert_voters("aaabbbccc", 7, 3);
    assert_voters("aabc", 3, 1);
    assert_voters("aaabc", 3, 1); // with five voters, zone a would have a majority
    assert_voters("aaabb", 5, 3); // two zones cannot survive the loss of either
    assert_voters("-----", 5, 1);
}

static void announce(struct map_walk *walk, node_id id, const char *zone)
{
    wants_clear(&walk->wants);
    assert_true(wants_add_zone(&walk->wants, id, slice_of_text(zone)));
}

static void step(struct map_walk *walk)
{
    struct buf bytes;
    buf_init(&bytes, CLUSTER_MAP_BYTES_MAX);
    assert_true(next_map_compute(&walk->map, &walk->wants, &walk->next));
    cluster_map_encode(&bytes, &walk->next);
    cluster_map_release(&walk->next);
    cluster_map_release(&walk->map);
    assert_int_equal(cluster_map_decode(buf_slice(&bytes), &walk->map), ERR_OK);
    buf_release(&bytes);
    wants_clear(&walk->wants);
}

TEST_WITH(test_zone_placement__a_new_node_gets_slots_once_its_zone_is_known, map_walk_open,
          map_walk_close)
{
    struct map_walk *walk = *state;
    struct want_admit admit = map_walk_admit(FIXTURE_STORE_ID(2), 1);
    admit.fresh = true;
    snprintf(admit.peer_address, sizeof admit.peer_address, "second:1");
    map_walk_first(walk, STRATEGY_CONSISTENT, 3);
    announce(walk, 1, "a");
    step(walk);
    assert_string_equal(walk->map.nodes[0].zone, "a");
    wants_add_admit(&walk->wants, &admit);
    step(walk);
    assert_true(walk->map.nodes[1].awaits_zone);
    assert_int_equal(walk->map.keyspaces[0].sets[0].target, node_bit(1));
    announce(walk, 2, "");
    step(walk);
    assert_int_equal(walk->map.keyspaces[0].sets[0].target, fixture_nodes(2));
    assert_false(wants_add_zone(&walk->wants, 1, slice_of_text("a b")));
}
