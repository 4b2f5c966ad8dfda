#include "core/map/tolerance.h"

#include "base/random.h"
#include "map_fixture.h"
#include "testing.h"

enum { ROUNDS = 300, NODES = 6, SETS = 4 };

// Whether all slots are readable and writable while only `live` is up.
static bool serves(const struct cluster_map *map, node_set live)
{
    const struct map_keyspace *keyspace = &map->keyspaces[0];
    unsigned votes = node_set_count(map->voters & live);
    if (2 * votes <= node_set_count(map->voters))
        return false;
    for (unsigned i = 0; i < keyspace->set_count; i++) {
        if (node_set_count(keyspace->sets[i].in_sync & live) < keyspace->keyspace.min_in_sync)
            return false;
    }
    return true;
}

// Whether the cluster tolerates the failure of any `count` nodes of `live`.
static bool tolerates(const struct cluster_map *map, node_set live, unsigned count)
{
    for (node_set gone = live;; gone = (gone - 1) & live) {
        if (node_set_count(gone) == count && !serves(map, live & ~gone))
            return false;
        if (gone == 0)
            return true;
    }
}

static node_set draw_nodes(struct rng *rng)
{
    node_set some = 1 + rng_below(rng, (1u << NODES) - 1);
    return some | rng_below(rng, 1u << NODES);
}

// Compares the result with a search over all sets of failed nodes.
TEST(test_tolerance__matches_an_exhaustive_search)
{
    struct rng rng;
    rng_init(&rng, 1);
    for (unsigned round = 0; round < ROUNDS; round++) {
        struct cluster_map map;
        cluster_map_init(&map);
        fixture_map(&map, NODES, 1 + 2 * (unsigned)rng_below(&rng, 3));
        struct replica_set all = fixture_settled(fixture_nodes(NODES));
        fixture_add_keyspace(&map, &all);
        map.keyspaces[0].keyspace.min_in_sync = (uint8_t)(1 + rng_below(&rng, 2));
        for (unsigned slot = 0; slot < SETS; slot++) {
            struct replica_set set = fixture_settled(draw_nodes(&rng));
            fixture_set_slot(&map, 0, slot, &set);
        }
        node_set live = draw_nodes(&rng);
        for (unsigned i = 0; i < NODES; i++)
            map.nodes[i].state = node_set_has(live, map.nodes[i].id) ? NODE_UP : NODE_DOWN;
        struct tolerance tolerance;
        tolerance_of(&map, &map.keyspaces[0], &tolerance);
        unsigned nodes = tolerance_nodes(&tolerance);
        assert_int_equal(tolerance_is_served(&tolerance), serves(&map, live));
        if (serves(&map, live)) {
            assert_true(tolerates(&map, live, nodes));
            assert_false(tolerates(&map, live, nodes + 1));
        } else {
            assert_int_equal(nodes, 0);
        }
        cluster_map_release(&map);
    }
}

// A node in a drill serves no data but still votes.
TEST(test_tolerance__counts_the_vote_of_a_drill)
{
    struct cluster_map map;
    struct tolerance tolerance;
    cluster_map_init(&map);
    fixture_map(&map, 3, 3);
    struct replica_set all = fixture_settled(fixture_nodes(3));
    fixture_add_keyspace(&map, &all);
    map.nodes[2].state = NODE_FAILED;
    tolerance_of(&map, &map.keyspaces[0], &tolerance);
    assert_int_equal(tolerance.copies, 2);
    assert_int_equal(tolerance.votes, 3);
    assert_int_equal(tolerance_nodes(&tolerance), 1);
    map.nodes[2].state = NODE_DOWN;
    tolerance_of(&map, &map.keyspaces[0], &tolerance);
    assert_int_equal(tolerance_nodes(&tolerance), 0);
    cluster_map_release(&map);
}
