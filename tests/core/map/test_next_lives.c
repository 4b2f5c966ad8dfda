// A node that loses its disk rejoins as a new node. Its old identities must not accumulate, and the
// new one must not vote too early.

#include "core/map/map_step.h"
#include "core/map/next_map.h"
#include "map_fixture.h"
#include "map_walk.h"
#include "testing.h"

#include <stdio.h>

#define FIRST_LIFE 1000u

// Returns the join request of a new store. All of them use the same address.
static struct want_admit life(unsigned number)
{
    struct want_admit admit = map_walk_admit(FIRST_LIFE, 1);
    admit.store_id += number;
    return admit;
}

// Builds three healthy nodes that are in sync.
static void begin(struct map_walk *walk)
{
    map_walk_first(walk, STRATEGY_FULL, 1);
    map_walk_grow(walk, 3);
}

static bool is_named(const struct map_walk *walk, unsigned number)
{
    return cluster_map_node_of_store(&walk->map, FIRST_LIFE + number) != NULL;
}

static void take_down(struct map_walk *walk, unsigned number)
{
    const struct map_node *node = cluster_map_node_of_store(&walk->map, FIRST_LIFE + number);
    wants_clear(&walk->wants);
    walk->wants.fate.down = node_bit(node->id);
    assert_true(map_walk_step(walk));
}

TEST_WITH(test_next_lives__one_process_at_an_address, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    const struct want_admit lives[] = {life(0), life(1)};
    begin(walk);
    assert_true(map_walk_join(walk, &lives[0]));
    assert_false(map_walk_join(walk, &lives[1]) && is_named(walk, 1));
    take_down(walk, 0);
    assert_true(map_walk_join(walk, &lives[1]));
    assert_true(is_named(walk, 1));
    map_walk_to_rest(walk);
    assert_false(is_named(walk, 0));
}

// Some of the nodes crash while catching up, others after that.
TEST_WITH(test_next_lives__old_identities_do_not_accumulate, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk);
    for (unsigned number = 0; number < 3 * NODES_MAX; number++) {
        const struct want_admit admit = life(number);
        assert_true(map_walk_join(walk, &admit));
        assert_true(is_named(walk, number));
        if (number % 3 == 0)
            map_walk_to_rest(walk);
        take_down(walk, number);
        assert_in_range(walk->map.node_count, 4, 6);
        assert_int_equal(node_set_count(walk->map.voters & fixture_nodes(3)), 3);
        assert_in_range(node_set_count(walk->map.voters), 3, 5);
    }
}

TEST_WITH(test_next_lives__the_last_replica_of_a_slot_stays, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    const struct want_admit lives[] = {life(0), life(1)};
    begin(walk);
    assert_true(map_walk_join(walk, &lives[0]));
    map_walk_to_rest(walk);
    // All other nodes are down during a write, so they leave the in-sync sets.
    struct slot_set slots;
    slot_set_clear(&slots);
    slot_set_add(&slots, 7);
    wants_clear(&walk->wants);
    walk->wants.fate.down = fixture_nodes(3);
    assert_true(map_walk_step(walk));
    wants_clear(&walk->wants);
    wants_add_shrink(&walk->wants, walk->map.keyspaces[0].keyspace.id, &slots);
    assert_true(map_walk_step(walk));
    take_down(walk, 0);
    wants_clear(&walk->wants);
    walk->wants.fate.up = fixture_nodes(3);
    assert_true(map_walk_step(walk));
    assert_true(map_walk_join(walk, &lives[1]));
    for (unsigned i = 0; i < 20; i++) {
        wants_clear(&walk->wants);
        map_walk_want_promotes(walk);
        map_walk_step(walk);
    }
    assert_true(is_named(walk, 0));
    assert_int_equal(map_keyspace_slot(&walk->map.keyspaces[0], 7)->in_sync,
                     node_bit(cluster_map_node_of_store(&walk->map, FIRST_LIFE)->id));
}

// Containers get their addresses in start order. A member that restarts at another address must not
// be mistaken for one that lost its disk.
TEST_WITH(test_next_lives__a_member_that_moved_stays, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    const struct want_admit new_node = life(1);
    struct want_admit member = life(0);
    begin(walk);
    assert_true(map_walk_join(walk, &member));
    map_walk_to_rest(walk);
    take_down(walk, 0);
    member.incarnation++;
    snprintf(member.peer_address, sizeof member.peer_address, "127.0.0.1:1");
    wants_clear(&walk->wants);
    wants_add_admit(&walk->wants, &new_node);
    wants_add_admit(&walk->wants, &member);
    assert_true(map_walk_step(walk));
    map_walk_to_rest(walk);
    assert_true(is_named(walk, 0));
    assert_true(is_named(walk, 1));
}

TEST_WITH(test_next_lives__a_new_node_does_not_vote, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk);
    for (unsigned id = 4; id <= 5; id++) {
        const struct want_admit admit = map_walk_admit(FIXTURE_STORE_ID(id), 1);
        wants_clear(&walk->wants);
        wants_add_admit(&walk->wants, &admit);
        walk->wants.unproven = node_bit(4) | node_bit(5);
        assert_true(map_walk_step(walk));
        assert_int_equal(walk->map.voters, fixture_nodes(3));
    }
    wants_clear(&walk->wants);
    assert_true(map_walk_step(walk));
    assert_int_equal(walk->map.voters, fixture_nodes(5));
}

// The time that a node spent down does not count towards its eligibility to vote.
TEST_WITH(test_next_lives__a_returning_node_does_not_vote, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    for (unsigned restarted = 0; restarted < 2; restarted++) {
        cluster_map_release(&walk->map);
        fixture_map(&walk->map, 5, 3);
        walk->map.nodes[3].state = walk->map.nodes[4].state = NODE_DOWN;
        wants_clear(&walk->wants);
        for (unsigned id = 4; id <= 5; id++) {
            const struct want_admit admit = map_walk_admit(FIXTURE_STORE_ID(id), 2);
            if (restarted)
                wants_add_admit(&walk->wants, &admit);
            else
                walk->wants.fate.up |= node_bit((node_id)id);
        }
        assert_true(map_walk_step(walk));
        assert_int_equal(cluster_map_live(&walk->map), fixture_nodes(5));
        assert_int_equal(walk->map.voters, fixture_nodes(3));
        map_walk_to_rest(walk);
        assert_int_equal(walk->map.voters, fixture_nodes(5));
    }
}
