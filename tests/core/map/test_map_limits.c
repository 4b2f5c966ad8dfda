// The limits of the cluster map (docs/internals/format-limits.md).

#include "base/check.h"
#include "core/map/next_map.h"
#include "core/map/rollback.h"
#include "core/map/voter_store.h"
#include "map_fixture.h"
#include "map_walk.h"
#include "voter_disk.h"
#include "testing.h"

#include <stdio.h>
#include <stdlib.h>

// An upper bound for one shard of add_shards, and the padding whose length fits into one byte.
enum { SHARD_BYTES = 48, PADDING_BYTES = 100 };

static struct buf encoded(const struct cluster_map *map)
{
    struct buf bytes;
    buf_init(&bytes, SIZE_MAX / 2);
    cluster_map_encode(&bytes, map);
    return bytes;
}

static size_t room_in(const struct cluster_map *map)
{
    struct buf bytes = encoded(map);
    assert_true(bytes.length <= CLUSTER_MAP_BYTES_MAX);
    size_t room = CLUSTER_MAP_BYTES_MAX - bytes.length;
    buf_release(&bytes);
    return room;
}

static enum err read_back(const struct cluster_map *map)
{
    struct buf bytes = encoded(map);
    struct cluster_map *read = memory_zeroed(1, sizeof *read);
    enum err error = cluster_map_decode(buf_slice(&bytes), read);
    cluster_map_release(read);
    free(read);
    buf_release(&bytes);
    return error;
}

static void add_shards(struct cluster_map *map, size_t count)
{
    struct replica_set set = fixture_settled(node_bit(NODES_MAX));
    struct replica_set *slots = memory_new(SLOTS * sizeof *slots);
    set.stand_ins = set.target;
    for (size_t slot = 0; slot < SLOTS; slot++) {
        slots[slot] = set;
        slots[slot].target |= slot < count ? slot : 0;
    }
    fixture_add_keyspace(map, &set);
    map_keyspace_intern(&map->keyspaces[map->keyspace_count - 1], slots);
    free(slots);
}

static void pad_address(struct map_node *node, size_t bytes)
{
    memset(node->http_address + strlen(node->http_address), '0', bytes);
}

static void make_largest(struct cluster_map *map)
{
    size_t room;
    fixture_map(map, NODES_MAX, 1);
    while ((room = room_in(map)) > (size_t)NODES_MAX * PADDING_BYTES)
        for (size_t left = room / SHARD_BYTES; left > 0; left -= left < SLOTS ? left : SLOTS)
            add_shards(map, left);
    for (unsigned i = 0; i < NODES_MAX; i++)
        pad_address(&map->nodes[i], (room + i) / NODES_MAX);
    assert_int_equal(room_in(map), 0);
}

TEST_WITH(test_map_limits__the_largest_map_is_stored_and_read, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    const struct ballot ballot = {UINT64_MAX, UINT64_MAX, UINT64_MAX};
    struct acceptor_state vote = {.base_epoch = UINT64_MAX, .promised = ballot, .accepted = ballot};
    struct voter_disk disk;
    struct effects effects;
    make_largest(&walk->map);
    struct buf bytes = encoded(&walk->map);
    vote.accepted_map = buf_slice(&bytes);
    voter_disk_init(&disk);
    effects_init(&effects);
    assert_true(voter_store_can_hold(&walk->map));
    voter_store_put_map(&effects, &walk->map);
    voter_store_put_acceptor(&effects, &vote);
    voter_disk_apply(&disk, &effects);
    const struct store store = memory_disk_reader(&disk.memory);
    assert_int_equal(voter_store_map(&store, &walk->next), ERR_OK);
    assert_int_equal(voter_store_acceptor(&store, &vote), ERR_OK);
    assert_true(slice_equal(vote.accepted_map, buf_slice(&bytes)));
    effects_release(&effects);
    voter_disk_release(&disk);
    buf_release(&bytes);
}

TEST_WITH(test_map_limits__a_larger_map_is_not_accepted, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    make_largest(&walk->map);
    pad_address(&walk->map.nodes[0], 1);
    assert_false(voter_store_can_hold(&walk->map));
    assert_int_equal(read_back(&walk->map), ERR_INVALID);
}

// The new epoch takes two more bytes.
TEST_WITH(test_map_limits__a_rollback_creates_no_larger_map, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    const struct rollback_choice choice = {.kept = NODES_MAX};
    make_largest(&walk->map);
    assert_int_equal(rollback_resolve(&walk->map, &choice, &walk->next), ERR_TOO_LARGE);
    assert_int_equal(walk->next.keyspace_count, 0);
}

TEST_WITH(test_map_limits__full_tables_take_no_more_entries, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    struct change token = {.kind = CHANGE_PERMIT_MAKE, .permit.role = ROLE_READ};
    struct change keyspace = {.kind = CHANGE_OPTIMISTIC_CREATE,
                              .optimistic = optimistic_keyspace_default()};
    fixture_map(&walk->map, 1, 1);
    for (unsigned i = 0; i <= PERMITS_MAX; i++) {
        snprintf(token.permit.name, sizeof token.permit.name, "token-%u", i);
        token.permit.sum = sha256_of(slice_of_text(token.permit.name));
        assert_int_equal(map_walk_change(walk, &token), i < PERMITS_MAX);
    }
    for (unsigned i = 0; i <= OPTIMISTIC_MAX; i++) {
        snprintf(keyspace.optimistic.name, sizeof keyspace.optimistic.name, "notes-%u", i);
        assert_int_equal(map_walk_change(walk, &keyspace), i < OPTIMISTIC_MAX);
    }
    assert_int_equal(next_map_check_change(&walk->map, &token), ERR_TOO_LARGE);
    assert_int_equal(next_map_check_change(&walk->map, &keyspace), ERR_TOO_LARGE);
    assert_int_equal(read_back(&walk->map), ERR_OK);
}

TEST_WITH(test_map_limits__only_the_newest_restarts_are_kept, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    struct map_node *node = &walk->map.nodes[0];
    map_walk_first(walk, STRATEGY_FULL, 1);
    for (uint64_t i = 1; i <= RESTARTS_MAX + 1; i++) {
        const struct want_admit admit = {
            .claim = CLAIM_WHOLE, .incarnation = i + 1, .origin.incarnation = i};
        rollback_note_restart(&walk->map, node, &admit, 0);
    }
    assert_int_equal(node->restart_count, RESTARTS_MAX);
    assert_int_equal(node->restarts[0].origin.incarnation, 2);
    assert_int_equal(read_back(&walk->map), ERR_OK);
}
