// Rule 48: a restore raises the epoch and the next keyspace id.
#include "core/map/map_step.h"
#include "core/map/next_map.h"
#include "map_fixture.h"
#include "map_walk.h"
#include "testing.h"

static struct change raising(uint64_t epoch, uint32_t next_keyspace_id)
{
    return (struct change){
        .kind = CHANGE_COUNTERS, .epoch = epoch, .next_keyspace_id = next_keyspace_id};
}

TEST_WITH(test_next_counters__are_raised_and_never_lowered, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    struct change change = raising(70000, 5);
    map_walk_first(walk, STRATEGY_FULL, 1);
    assert_false(next_map_satisfies(&walk->map, &change));
    assert_true(map_walk_change(walk, &change));
    assert_int_equal(walk->map.epoch, 70000);
    assert_int_equal(walk->map.next_keyspace_id, 5);
    assert_false(map_walk_change(walk, &change));
    change = raising(9, 7);
    assert_true(map_walk_change(walk, &change));
    assert_int_equal(walk->map.epoch, 70001);
    change = raising(70002, 2);
    assert_true(map_walk_change(walk, &change));
    assert_int_equal(walk->map.epoch, 70002);
    assert_int_equal(walk->map.next_keyspace_id, 7);
}

TEST_WITH(test_next_counters__apply_to_the_rest_of_the_step, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    struct change change = raising(70000, 5);
    struct change create = {.kind = CHANGE_OPTIMISTIC_CREATE,
                            .optimistic = optimistic_keyspace_default()};
    struct want_admit admit = map_walk_admit(FIXTURE_STORE_ID(2), 1);
    memcpy(create.optimistic.name, "notes", sizeof "notes");
    map_walk_first(walk, STRATEGY_FULL, 1);
    wants_clear(&walk->wants);
    wants_add_change(&walk->wants, &create);
    wants_add_admit(&walk->wants, &admit);
    wants_add_change(&walk->wants, &change);
    assert_true(map_walk_step(walk));
    assert_int_equal(walk->map.optimistic[0].id, 5);
    assert_int_equal(walk->map.optimistic[0].primary_epoch, 70000);
    assert_int_equal(walk->map.keyspaces[0].sets[0].join_epoch, 70000);
}

static enum err check_step_to(const struct cluster_map *base, uint64_t epoch)
{
    struct cluster_map next;
    cluster_map_copy(&next, base);
    next.epoch = epoch;
    enum err error = map_step_check(base, &next);
    cluster_map_release(&next);
    return error;
}

TEST_WITH(test_next_counters__voters_check_a_skip, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    map_walk_first(walk, STRATEGY_FULL, 1);
    assert_int_equal(check_step_to(&walk->map, 3), ERR_OK);
    assert_int_equal(check_step_to(&walk->map, RAISED_EPOCH_MAX), ERR_OK);
    assert_int_equal(check_step_to(&walk->map, RAISED_EPOCH_MAX + 1), ERR_ILLEGAL);
    assert_int_equal(check_step_to(&walk->map, 1), ERR_ILLEGAL);
}

TEST(test_next_counters__travel_to_the_coordinator)
{
    struct change sent = raising(RAISED_EPOCH_MAX, 5);
    struct change received;
    struct buf bytes;
    buf_init(&bytes, 100);
    change_encode(&bytes, &sent);
    assert_int_equal(change_decode(buf_slice(&bytes), &received), ERR_OK);
    assert_int_equal(received.epoch, RAISED_EPOCH_MAX);
    assert_int_equal(received.next_keyspace_id, 5);
    sent.epoch++;
    assert_int_equal(change_check(&sent), ERR_INVALID);
    buf_release(&bytes);
}
