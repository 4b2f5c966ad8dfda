#include "core/map/next_map.h"
#include "map_fixture.h"
#include "map_walk.h"
#include "testing.h"

static struct change making(const char *name, const char *token)
{
    struct change change = {.kind = CHANGE_PERMIT_MAKE,
                            .permit = {.role = ROLE_READ, .sum = sha256_of(slice_of_text(token))}};
    memcpy(change.permit.name, name, strlen(name));
    return change;
}

// Builds one node that supports named tokens.
static void begin(struct map_walk *walk)
{
    map_walk_first(walk, STRATEGY_FULL, 1);
}

static void make(struct map_walk *walk, const char *name, const char *token)
{
    struct change change = making(name, token);
    assert_int_equal(next_map_check_change(&walk->map, &change), ERR_OK);
    assert_false(next_map_satisfies(&walk->map, &change));
    assert_true(map_walk_change(walk, &change));
    assert_true(next_map_satisfies(&walk->map, &change));
}

TEST_WITH(test_next_permits__keep_their_sign_outs_until_revoked, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk);
    walk->map.level = walk->map.nodes[0].level = LEVEL_KNOWN;
    make(walk, "ann", "1");
    struct change revoking = {.kind = CHANGE_PERMIT_REVOKE, .permit = walk->map.permits[0]};
    struct change signing_out = {.kind = CHANGE_SIGN_OUT,
                                 .token = sha256_head(&revoking.permit.sum),
                                 .session = {.id = 7, .end_s = 1000}};
    assert_false(next_map_satisfies(&walk->map, &signing_out));
    assert_true(map_walk_change(walk, &signing_out));
    assert_true(next_map_satisfies(&walk->map, &signing_out));
    assert_int_equal(walk->map.sign_outs.count, 1);
    assert_true(map_walk_change(walk, &revoking));
    assert_int_equal(walk->map.sign_outs.count, 0);
    assert_true(next_map_satisfies(&walk->map, &signing_out));
}

TEST_WITH(test_next_permits__are_made_and_revoked, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk);
    make(walk, "ann", "1");
    make(walk, "bob", "2");
    make(walk, "cleo", "3");
    struct change revoking = {.kind = CHANGE_PERMIT_REVOKE, .permit = walk->map.permits[1]};
    assert_false(next_map_satisfies(&walk->map, &revoking));
    assert_true(map_walk_change(walk, &revoking));
    assert_true(next_map_satisfies(&walk->map, &revoking));
    assert_int_equal(walk->map.permit_count, 2);
    assert_null(cluster_map_permit_named(&walk->map, slice_of_text("bob")));
    assert_non_null(cluster_map_permit_named(&walk->map, slice_of_text("cleo")));
    // Repeating the old request does not revoke a new token with the same name.
    make(walk, "bob", "4");
    assert_true(next_map_satisfies(&walk->map, &revoking));
    assert_false(map_walk_change(walk, &revoking));
}

TEST_WITH(test_next_permits__names_are_unique, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk);
    make(walk, "ann", "1");
    struct change again = making("ann", "2");
    assert_int_equal(next_map_check_change(&walk->map, &again), ERR_EXISTS);
    assert_false(map_walk_change(walk, &again));
    again = making("Ann", "2");
    assert_int_equal(next_map_check_change(&walk->map, &again), ERR_INVALID);
}

// A restore imports hashes, so two requests can carry the same one.
TEST_WITH(test_next_permits__hashes_are_unique, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk);
    make(walk, "ann", "1");
    struct change again = making("bob", "1");
    assert_int_equal(next_map_check_change(&walk->map, &again), ERR_EXISTS);
    assert_false(map_walk_change(walk, &again));
}
