#include "core/map/next_targets.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/map/placement.h"
#include "core/map/primary_placement.h"

#include <stdlib.h>

static unsigned replicas_on(const struct keyspace *keyspace, node_set nodes)
{
    unsigned count = node_set_count(nodes);
    return keyspace->strategy == STRATEGY_FULL || keyspace->replication_factor > count
               ? count
               : keyspace->replication_factor;
}

// Gives all slots the same replicas and the same primary, so that a transaction can span them.
static void place_together(const struct cluster_map *map, const struct keyspace *keyspace,
                           node_set nodes, struct replica_set *slots)
{
    node_set eligible = primary_preference_narrow(primary_preference_of(map, keyspace), nodes);
    node_id primary = node_set_first(eligible);
    if (node_set_has(eligible, slots[0].target_primary))
        primary = slots[0].target_primary;
    else if (node_set_has(eligible, slots[0].primary))
        primary = slots[0].primary; // it took over in a failover, so a handover gains nothing
    else if (map->keyspaces[0].set_count == 1 &&
             node_set_has(eligible, map->keyspaces[0].sets[0].primary))
        primary = map->keyspaces[0].sets[0].primary; // Sentinel's clients are probably there
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        slots[slot].target = nodes;
        slots[slot].target_primary = primary;
        slots[slot].stand_ins = slots[slot].replaced = 0;
    }
}

// --- homes

// Returns the replaced nodes that keep their home slots.
static node_set expected_back(const struct cluster_map *map, const struct keyspace *keyspace)
{
    node_set nodes = 0;
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].replaced && !map->nodes[i].leaving && !map->nodes[i].awaits_zone)
            nodes |= node_bit(map->nodes[i].id);
    return keyspace->strategy == STRATEGY_CONSISTENT ? nodes : 0;
}

// Returns the nodes that are replaced in this keyspace before their repair delay has ended, because
// a shard cannot accept writes without a stand-in (rule 27). They stay replaced while they are
// down.
static node_set urgently_replaced(const struct cluster_map *map,
                                  const struct map_keyspace *keyspace)
{
    node_set settlers = cluster_map_settlers(map);
    node_set down = cluster_map_in_state(map, NODE_DOWN) & settlers;
    if (down == 0 || down == settlers || keyspace->keyspace.strategy != STRATEGY_CONSISTENT ||
        keyspace->keyspace.together || !cluster_map_speaks(map, LEVEL_0_8) || !RULE(URGENT_REPAIR))
        return 0;
    node_set live = cluster_map_live(map);
    // A node that has stopped in an orderly way is probably restarting, and would be back before
    // its data was copied.
    node_set failed = cluster_map_faulty(map);
    node_set nodes = 0;
    for (unsigned i = 0; i < keyspace->set_count; i++) {
        const struct replica_set *set = &keyspace->sets[i];
        bool can_be_copied = (set->in_sync & live) != 0 && (settlers & live & ~set->target) != 0;
        nodes |= set->replaced;
        if (can_be_copied && !cluster_map_has_min_in_sync(map, &keyspace->keyspace, set))
            nodes |= set->target & failed;
    }
    return nodes & down;
}

bool next_targets_need_repair(const struct cluster_map *map, const struct map_keyspace *keyspace)
{
    node_set replaced = 0;
    for (unsigned i = 0; i < keyspace->set_count; i++)
        replaced |= keyspace->sets[i].replaced;
    return (replaced & cluster_map_settlers(map)) != urgently_replaced(map, keyspace);
}

bool next_targets_awaits_stand_in(const struct cluster_map *map,
                                  const struct map_keyspace *keyspace,
                                  const struct replica_set *set)
{
    return (set->stand_ins & cluster_map_live(map) & ~set->in_sync) != 0 ||
           (set->target & urgently_replaced(map, keyspace)) != 0;
}

// If a replaced node has left for good, the stand-ins are the cheapest successors.
static node_set previous_home(const struct replica_set *set, node_set nodes)
{
    node_set temporary = (set->replaced & ~nodes) == 0 ? set->stand_ins : 0;
    return (set->target & ~temporary) | (set->replaced & nodes);
}

// Sets each slot's `target` to its home on `nodes`, and `stand_ins` to its other previous targets.
static void place_homes(const struct cluster_map *map, struct map_keyspace *keyspace,
                        node_set nodes, bool regroups, struct replica_set *slots)
{
    node_set *homes = memory_new(SLOTS * sizeof *homes);
    node_id *primaries = memory_new(SLOTS * sizeof *primaries);
    struct zones zones;
    zones_init(&zones, map, nodes);
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        homes[slot] = previous_home(&slots[slot], nodes);
        primaries[slot] = slots[slot].target_primary;
    }
    enum placement_result result =
        placement_update(&zones, replicas_on(&keyspace->keyspace, nodes), regroups, homes);
    primary_placement_update(homes, primary_preference_of(map, &keyspace->keyspace),
                             result != PLACEMENT_UNCHANGED, primaries);
    if (result != PLACEMENT_UNCHANGED)
        keyspace->is_grouped = result == PLACEMENT_GROUPED;
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        slots[slot].stand_ins = slots[slot].target & ~homes[slot];
        slots[slot].target = homes[slot];
        slots[slot].target_primary = primaries[slot];
    }
    free(homes);
    free(primaries);
}

// --- stand-ins

struct stand_in_search {
    struct zones zones; // of the nodes that can store slots now
    node_set live;
    unsigned replicas;
    unsigned shard_slots;         // the usual size of a shard, rounded up
    unsigned load[NODES_MAX + 1]; // the slots that each node is to store
};

static void add_load(struct stand_in_search *search, node_set nodes)
{
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        search->load[id]++;
}

// Adds the least loaded `candidates` to `target`, as far as they are needed and the zones allow.
static node_set fill_up(const struct stand_in_search *search, node_set target, node_set candidates)
{
    unsigned zone_limit = zones_even_share(&search->zones, search->replicas);
    candidates &= search->zones.nodes & ~target;
    while (candidates != 0 && node_set_count(target) < search->replicas) {
        node_id best = node_set_first(candidates);
        for (node_id id = best; id != NODE_NONE; id = node_set_after(candidates, id))
            if (search->load[id] < search->load[best])
                best = id;
        candidates &= ~node_bit(best);
        if (node_set_count(target & search->zones.of[best]) < zone_limit)
            target |= node_bit(best);
    }
    return target;
}

// Chooses the stand-ins for the shard that begins at `first`, and keeps the previous ones if it
// can. A shard that is larger than usual is divided, so that no stand-in gets too much.
static void replace_in_shard(struct stand_in_search *search, struct replica_set *slots,
                             unsigned first)
{
    const struct replica_set home = slots[first];
    node_set target = fill_up(search, home.target & search->zones.nodes, home.stand_ins);
    target = fill_up(search, target, search->live);
    target = fill_up(search, target, search->zones.nodes);
    CHECK(node_set_count(target) == search->replicas);
    for (unsigned slot = first, left = search->shard_slots; slot < SLOTS && left > 0; slot++) {
        struct replica_set *set = &slots[slot];
        bool is_in_shard = set->replaced == home.replaced && set->target == home.target &&
                           set->target_primary == home.target_primary &&
                           set->stand_ins == home.stand_ins;
        if (!is_in_shard)
            continue;
        set->target = target;
        set->stand_ins = target & ~home.target;
        add_load(search, set->stand_ins & ~home.stand_ins); // the previous ones are counted
        left--;
    }
}

static void place_stand_ins(const struct cluster_map *map, const struct keyspace *keyspace,
                            node_set available, node_set replaced, struct replica_set *slots)
{
    struct stand_in_search search = {.live = cluster_map_live(map),
                                     .replicas = replicas_on(keyspace, available),
                                     .shard_slots =
                                         SLOTS / node_set_count(available | replaced) + 1};
    zones_init(&search.zones, map, available);
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        slots[slot].replaced = slots[slot].target & ~available;
        if (slots[slot].replaced == 0)
            slots[slot].stand_ins = 0;
        add_load(&search, slots[slot].target | slots[slot].stand_ins);
    }
    for (unsigned slot = 0; slot < SLOTS; slot++)
        if ((slots[slot].target & ~available) != 0)
            replace_in_shard(&search, slots, slot);
}

void next_targets_place(const struct cluster_map *map, struct map_keyspace *keyspace, bool regroups,
                        struct replica_set *slots)
{
    // If no member can take new slots, the slots still need targets.
    node_set settlers = cluster_map_settlers(map);
    node_set available = settlers != 0 ? settlers : cluster_map_members(map);
    // A keyspace that is changing to several primaries stays together until its primary has
    // finished the transactions that span slots (rule 43).
    if (keyspace_has_one_primary(&keyspace->keyspace) || keyspace->keyspace.together) {
        place_together(map, &keyspace->keyspace, available, slots);
        return;
    }
    node_set urgent = urgently_replaced(map, keyspace);
    node_set replaced = expected_back(map, &keyspace->keyspace) | urgent;
    available &= ~urgent;
    place_homes(map, keyspace, available | replaced, regroups, slots);
    place_stand_ins(map, &keyspace->keyspace, available, replaced, slots);
}
