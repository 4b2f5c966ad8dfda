#include "core/map/next_map.h"
#include "core/map/voters.h"
#include "core/map/zones.h"
#include "map_fixture.h"
#include "map_walk.h"
#include "testing.h"

#include <stdio.h>

// Builds a map with one node for each letter. The letter is its zone, and '-' stands for none.
static void zoned_map(struct cluster_map *map, const char *letters)
{
    cluster_map_init(map);
    fixture_map(map, (unsigned)strlen(letters), 1);
    for (unsigned i = 0; i < map->node_count; i++)
        if (letters[i] != '-')
            map->nodes[i].zone[0] = letters[i];
}

static struct zones zones_of(const char *letters)
{
    struct cluster_map map;
    struct zones zones;
    zoned_map(&map, letters);
    zones_init(&zones, &map, cluster_map_members(&map));
    cluster_map_release(&map);
    return zones;
}

static void assert_voters(const char *letters, unsigned count, unsigned per_zone_max)
{
    struct cluster_map map;
    struct zones zones = zones_of(letters);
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
