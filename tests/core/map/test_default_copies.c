// The copies of a keyspace without any setting: their minimum (rule 92), their repair (rule 27) and
// their machines (rule 49).
#include "broken_rule.h"
#include "core/map/zones.h"
#include "map_fixture.h"
#include "map_walk.h"
#include "testing.h"

#include <stdio.h>

static struct replica_set saved[SLOTS];

static void begin(struct map_walk *walk, unsigned nodes, enum level level)
{
    fixture_map(&walk->map, nodes, nodes - (nodes + 1) % 2);
    walk->map.level = level;
    for (unsigned i = 0; i < nodes; i++)
        walk->map.nodes[i].level = level;
}

static const struct map_keyspace *create(struct map_walk *walk, uint8_t factor)
{
    struct change change = {.kind = CHANGE_KEYSPACE_CREATE,
                            .strategy = STRATEGY_CONSISTENT,
                            .replication_factor = factor,
                            .min_in_sync = MIN_IN_SYNC_AUTO};
    snprintf(change.name, sizeof change.name, "factor-%u", factor);
    assert_true(map_walk_change(walk, &change));
    const struct map_keyspace *created = &walk->map.keyspaces[walk->map.keyspace_count - 1];
    map_keyspace_expand(created, saved);
    return created;
}

static void settle(struct map_walk *walk)
{
    do {
        wants_clear(&walk->wants);
        map_walk_want_promotes(walk);
    } while (map_walk_step(walk));
}

static void decide(struct map_walk *walk, struct wants_fate fate)
{
    wants_clear(&walk->wants);
    walk->wants.fate = fate;
    assert_true(map_walk_step(walk));
    settle(walk);
}

static void take_down(struct map_walk *walk, node_id id, enum down_reason reason)
{
    struct wants_fate fate = {.down = node_bit(id)};
    fate.reasons[id] = reason;
    decide(walk, fate);
}

static bool accepts_all_writes(const struct map_walk *walk, const struct map_keyspace *keyspace)
{
    for (unsigned i = 0; i < keyspace->set_count; i++)
        if (!cluster_map_has_min_in_sync(&walk->map, &keyspace->keyspace, &keyspace->sets[i]))
            return false;
    return true;
}

static bool has_moved(const struct map_keyspace *keyspace)
{
    for (uint16_t slot = 0; slot < SLOTS; slot++)
        if (map_keyspace_slot(keyspace, slot)->target != saved[slot].target)
            return true;
    return false;
}

static void upgrade(struct map_walk *walk)
{
    for (unsigned i = 0; i < walk->map.node_count; i++)
        walk->map.nodes[i].level = LEVEL_0_8;
    wants_clear(&walk->wants);
    walk->wants.bump = true;
    assert_true(map_walk_step(walk));
    settle(walk);
}

TEST_WITH(test_default_copies__the_upgrade_raises_the_minimum, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk, 2, LEVEL_0_7);
    const struct map_keyspace *single = create(walk, 1);
    const struct map_keyspace *replicated = create(walk, 2);
    assert_int_equal(replicated->keyspace.min_in_sync, 1);
    upgrade(walk);
    assert_int_equal(single->keyspace.min_in_sync, 1);
    assert_int_equal(replicated->keyspace.min_in_sync, 2);
    assert_false(has_moved(replicated));
}

TEST_WITH(test_default_copies__a_new_keyspace_waits_for_a_down_replica, map_walk_open,
          map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk, 2, LEVEL_0_8);
    create(walk, 1);
    take_down(walk, 2, DOWN_SILENT);
    assert_false(accepts_all_writes(walk, create(walk, 2)));
}

TEST_WITH(test_default_copies__a_drill_lowers_the_minimum_only_in_its_shards, map_walk_open,
          map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk, 3, LEVEL_0_8);
    const struct map_keyspace *keyspace = create(walk, 2);
    assert_true(map_walk_change(walk, &(struct change){.kind = CHANGE_FAIL, .node = 3}));
    settle(walk);
    for (unsigned i = 0; i < keyspace->set_count; i++) {
        const struct replica_set *set = &keyspace->sets[i];
        assert_int_equal(cluster_map_min_in_sync(&walk->map, &keyspace->keyspace, set->in_sync),
                         node_set_has(set->target, 3) ? 1 : 2);
    }
}

TEST_WITH(test_default_copies__a_member_that_awaits_its_zone_counts, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk, 2, LEVEL_0_8);
    struct want_admit newcomer = map_walk_admit(FIXTURE_STORE_ID(3), 1);
    newcomer.level = LEVEL_0_8;
    snprintf(walk->map.nodes[0].zone, sizeof walk->map.nodes[0].zone, "a");
    snprintf(walk->map.nodes[1].zone, sizeof walk->map.nodes[1].zone, "b");
    create(walk, 2);
    assert_true(map_walk_join(walk, &newcomer));
    assert_true(cluster_map_node(&walk->map, 3)->awaits_zone);
    assert_true(map_walk_change(walk, &(struct change){.kind = CHANGE_REMOVE, .node = 2}));
    settle(walk);
    assert_int_equal(walk->map.keyspaces[walk->map.keyspace_count - 1].keyspace.min_in_sync, 2);
}

TEST_WITH(test_default_copies__a_failure_that_stops_writes_is_repaired_at_once, map_walk_open,
          map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk, 5, LEVEL_0_8);
    const struct map_keyspace *keyspace = create(walk, 2);
    take_down(walk, 4, DOWN_SILENT);
    assert_true(accepts_all_writes(walk, keyspace));
    take_down(walk, 5, DOWN_SILENT);
    assert_true(accepts_all_writes(walk, keyspace));
    decide(walk, (struct wants_fate){.up = fixture_nodes(5)});
    assert_false(has_moved(keyspace));
}

static bool waits_after_a_failure(void)
{
    void *state;
    assert_int_equal(map_walk_open(&state), 0);
    struct map_walk *walk = state;
    begin(walk, 3, LEVEL_0_8);
    const struct map_keyspace *keyspace = create(walk, 2);
    take_down(walk, 3, DOWN_SILENT);
    bool waits = !accepts_all_writes(walk, keyspace);
    assert_int_equal(map_walk_close(&state), 0);
    return waits;
}

TEST_WITH(test_default_copies__writes_stop_without_the_urgent_repair, NULL, broken_rule_mend)
{
    assert_false(waits_after_a_failure());
    broken_rule_goes_wrong(RULE_URGENT_REPAIR, waits_after_a_failure);
}

TEST_WITH(test_default_copies__other_keyspaces_wait_for_the_repair_delay, map_walk_open,
          map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk, 5, LEVEL_0_8);
    create(walk, 2);
    const struct map_keyspace *keyspace = create(walk, 3);
    take_down(walk, 4, DOWN_SILENT);
    assert_false(has_moved(keyspace));
}

TEST_WITH(test_default_copies__a_planned_restart_copies_nothing, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk, 5, LEVEL_0_8);
    const struct map_keyspace *keyspace = create(walk, 2);
    take_down(walk, 4, DOWN_STOPPED);
    assert_false(has_moved(keyspace));
    decide(walk, (struct wants_fate){.repair = node_bit(4)});
    assert_true(accepts_all_writes(walk, keyspace));
}

// Each letter of `hosts` names the machine of one node.
static void put_on_machines(struct map_walk *walk, const char *hosts)
{
    for (unsigned i = 0; i < walk->map.node_count; i++)
        snprintf(walk->map.nodes[i].peer_address, sizeof walk->map.nodes[i].peer_address,
                 "[fd00::%c]:%u", hosts[i], 5100 + i);
}

static unsigned slots_only_on(const struct map_keyspace *keyspace, node_set nodes)
{
    unsigned count = 0;
    for (uint16_t slot = 0; slot < SLOTS; slot++)
        count += (map_keyspace_slot(keyspace, slot)->in_sync & ~nodes) == 0;
    return count;
}

TEST_WITH(test_default_copies__the_upgrade_spreads_them_over_machines, map_walk_open,
          map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk, 4, LEVEL_0_7);
    put_on_machines(walk, "aaab");
    const struct map_keyspace *keyspace = create(walk, 3);
    assert_int_equal(slots_only_on(keyspace, fixture_nodes(3)), SLOTS / 4);
    upgrade(walk);
    assert_int_equal(slots_only_on(keyspace, fixture_nodes(3)), 0);
    assert_true(node_set_has(walk->map.voters, 4));
}

TEST_WITH(test_default_copies__data_that_is_spread_does_not_move, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    begin(walk, 6, LEVEL_0_7);
    put_on_machines(walk, "abcabc");
    const struct map_keyspace *keyspace = create(walk, 3);
    upgrade(walk);
    assert_false(has_moved(keyspace));
}

TEST_WITH(test_default_copies__a_named_zone_overrides_the_machine, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    struct zones zones;
    begin(walk, 4, LEVEL_0_8);
    put_on_machines(walk, "aaab");
    walk->map.nodes[2].zone[0] = walk->map.nodes[3].zone[0] = 'z';
    zones_init(&zones, &walk->map, fixture_nodes(4));
    assert_int_equal(zones.of[1], node_bit(1) | node_bit(2));
    assert_int_equal(zones.of[3], node_bit(3) | node_bit(4));
}
