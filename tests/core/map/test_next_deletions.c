#include "core/map/map_step.h"
#include "core/map/next_map.h"
#include "map_fixture.h"
#include "map_walk.h"
#include "testing.h"

static struct change making(const char *name)
{
    struct change change = {
        .kind = CHANGE_KEYSPACE_CREATE, .replication_factor = 1, .min_in_sync = 1};
    memcpy(change.name, name, strlen(name));
    return change;
}

static struct change making_optimistic(const char *name)
{
    struct change change = {.kind = CHANGE_OPTIMISTIC_CREATE,
                            .optimistic = optimistic_keyspace_default()};
    memcpy(change.optimistic.name, name, strlen(name));
    return change;
}

static struct change deletion(uint32_t id)
{
    return (struct change){.kind = CHANGE_KEYSPACE_DELETE, .keyspace = id};
}

// Builds one node with the strong keyspaces `default` (0), "a" (1) and "b" (2),
// and the optimistic keyspace "c" (3).
static void begin(struct map_walk *walk)
{
    map_walk_first(walk, STRATEGY_FULL, 1);
    struct change a = making("a");
    struct change b = making("b");
    struct change c = making_optimistic("c");
    assert_true(map_walk_change(walk, &a) && map_walk_change(walk, &b) &&
                map_walk_change(walk, &c));
    assert_int_equal(walk->map.next_keyspace_id, 4);
}

TEST_WITH(test_next_deletions__never_reuse_an_id, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk);
    struct change going = deletion(1);
    assert_false(next_map_satisfies(&walk->map, &going));
    assert_true(map_walk_change(walk, &going));
    assert_true(next_map_satisfies(&walk->map, &going));
    assert_null(cluster_map_keyspace_named(&walk->map, slice_of_text("a")));
    assert_int_equal(walk->map.keyspace_count, 2);
    assert_int_equal(cluster_map_keyspace_named(&walk->map, slice_of_text("b"))->keyspace.id, 2);
    struct change again = making("a");
    assert_true(map_walk_change(walk, &again));
    assert_int_equal(cluster_map_keyspace_named(&walk->map, slice_of_text("a"))->keyspace.id, 4);
    // Repeating the old request does not delete the new keyspace.
    assert_int_equal(next_map_check_change(&walk->map, &going), ERR_NOT_FOUND);
    assert_false(map_walk_change(walk, &going));
}

TEST_WITH(test_next_deletions__apply_to_optimistic_keyspaces, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk);
    struct change going = deletion(3);
    assert_true(map_walk_change(walk, &going));
    assert_int_equal(walk->map.optimistic_count, 0);
    struct change again = making_optimistic("c");
    assert_true(map_walk_change(walk, &again));
    assert_int_equal(walk->map.optimistic[0].id, 4);
}

TEST_WITH(test_next_deletions__spare_the_default_keyspace, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk);
    struct change going = deletion(0);
    assert_int_equal(next_map_check_change(&walk->map, &going), ERR_ILLEGAL);
    assert_false(map_walk_change(walk, &going));
}

// Every replica must stop serving the keyspace first.
TEST_WITH(test_next_deletions__wait_for_unreachable_members, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk);
    struct change going = deletion(1);
    wants_clear(&walk->wants);
    wants_add_change(&walk->wants, &going);
    walk->wants.spared = node_bit(walk->map.nodes[0].id);
    assert_false(map_walk_step(walk));
    walk->wants.spared = 0;
    assert_true(map_walk_step(walk));
}

// Acceptors enforce these limits regardless of the policy.
TEST_WITH(test_next_deletions__are_checked_by_acceptors, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    struct cluster_map next;
    begin(walk);
    cluster_map_init(&next);
    cluster_map_copy(&next, &walk->map);
    next.epoch++;
    next.optimistic_count = 0;
    assert_int_equal(map_step_check(&walk->map, &next), ERR_OK);
    struct map_keyspace first = next.keyspaces[0];
    next.keyspaces[0] = next.keyspaces[2];
    next.keyspace_count = 2;
    assert_int_equal(map_step_check(&walk->map, &next), ERR_ILLEGAL);
    next.keyspaces[2] = first;
    next.keyspace_count = 3;
    cluster_map_release(&next);
}
