#include "core/map/primary_placement.h"

#include "base/check.h"
#include "core/map/replica_groups.h"
#include "core/map/transport.h"

#include <stdlib.h>

// A part of a group that is smaller than this fraction of a node's share does not become a shard.
enum { SHARD_FRACTION_MIN = 100 };
enum { IMBALANCE_PERCENT_MAX = 2 };

struct primary_preference primary_preference_of(const struct cluster_map *map,
                                                const struct keyspace *keyspace)
{
    const char *zone = keyspace->options.preferred_zone;
    struct primary_preference preference = {.node = node_bit(keyspace->options.preferred_node)};
    for (unsigned i = 0; zone[0] != '\0' && i < map->node_count; i++)
        if (strcmp(map->nodes[i].zone, zone) == 0)
            preference.zone |= node_bit(map->nodes[i].id);
    return preference;
}

node_set primary_preference_narrow(struct primary_preference preference, node_set candidates)
{
    if ((candidates & preference.node) != 0)
        return preference.node;
    return (candidates & preference.zone) != 0 ? candidates & preference.zone : candidates;
}

// For one group, the number of slots of which each node is the primary.
struct leads {
    uint16_t before[NODES_MAX + 1];
    uint16_t after[NODES_MAX + 1];
};

// Returns whether `size` is a whole number of shares, where `count` nodes share `slots` slots. The
// design of the groups has rounded their sizes, so they may be off by a few slots.
static bool is_whole_shares(uint64_t size, uint64_t count, uint64_t slots)
{
    enum { TOLERANCE_SLOTS = 2 };
    // Multiplied by `count`, a share is exactly `slots`.
    uint64_t remainder = (size + TOLERANCE_SLOTS) * count % slots;
    return remainder <= count * 2 * TOLERANCE_SLOTS;
}

// Sets the supplies of the groups that have a member in `tier`, and the equal demands of those
// members. Returns that demand. If each group is a whole number of shares (within two slots), the
// share is the unit, so that no share is split.
static uint64_t set_amounts(struct transport *transport, const struct replica_groups *groups,
                            node_set tier)
{
    node_set nodes = 0;
    uint64_t slots = 0;
    for (unsigned i = 0; i < groups->count; i++) {
        nodes |= groups->items[i].nodes & tier;
        transport->supply[i] = (groups->items[i].nodes & tier) != 0 ? groups->items[i].size : 0;
        slots += transport->supply[i];
    }
    uint64_t count = node_set_count(nodes);
    if (count == 0 || slots == 0)
        return 0;
    bool is_whole = true;
    for (unsigned i = 0; i < groups->count; i++)
        is_whole = is_whole && is_whole_shares(transport->supply[i], count, slots);
    uint64_t units = is_whole ? count : slots;
    for (unsigned i = 0; i < groups->count; i++)
        transport->supply[i] = (transport->supply[i] * units + slots / 2) / slots;
    // Differences of a running total spread the remainder, so the demands add up to `units`.
    for (uint64_t i = 0; i < count; i++)
        transport->demand[node_set_nth(nodes, (unsigned)i)] =
            (i + 1) * units / count - i * units / count;
    return units / count;
}

// Adds the routes of the largest existing shards first, so that those keep their primaries.
static void add_routes(struct transport *transport, const struct replica_groups *groups,
                       node_set tier, const struct leads *leads)
{
    // Each pass takes the sizes between two powers of two, and the last one takes the size 0.
    for (unsigned below = 2 * SLOTS; below > 0; below /= 2) {
        for (unsigned i = 0; i < groups->count; i++) {
            node_set nodes = groups->items[i].nodes & tier;
            for (node_id id = node_set_first(nodes); id != NODE_NONE;
                 id = node_set_after(nodes, id)) {
                unsigned slots = leads[i].before[id];
                if (slots < below && slots >= below / 2)
                    transport_add_route(transport, i, id);
            }
        }
    }
}

// Divides the slots of a group among its nodes, in proportion to the amounts on their routes.
static void divide_group(const struct transport *transport, unsigned index,
                         const struct replica_group *group, uint64_t amount_min,
                         struct leads *leads)
{
    uint64_t amounts[NODES_MAX + 1] = {0};
    node_id largest = node_set_first(group->nodes);
    for (size_t i = 0; i < transport->route_count; i++) {
        const struct transport_route *route = &transport->routes[i];
        if (route->source != index)
            continue;
        amounts[route->sink] = route->amount;
        largest = route->amount > amounts[largest] ? (node_id)route->sink : largest;
    }
    uint64_t total = 0;
    for (node_id id = 1; id <= NODES_MAX; id++) {
        amounts[id] = amounts[id] >= amount_min ? amounts[id] : 0;
        total += amounts[id];
    }
    if (total == 0) {
        leads->after[largest] = (uint16_t)group->size;
        return;
    }
    // Rounding a running total, and not each part, makes the parts add up to the group's size.
    uint64_t start = 0;
    for (node_id id = 1; id <= NODES_MAX; id++) {
        uint64_t end = start + amounts[id];
        leads->after[id] = (uint16_t)(end * group->size / total - start * group->size / total);
        start = end;
    }
}

// Balances the primaries among the equally preferred nodes of `tier`.
static void balance_tier(const struct replica_groups *groups, node_set tier, struct leads *leads)
{
    struct transport transport;
    transport_init(&transport, groups->count, NODES_MAX + 1);
    uint64_t share = set_amounts(&transport, groups, tier);
    add_routes(&transport, groups, tier, leads);
    transport_solve(&transport);
    for (unsigned i = 0; i < groups->count; i++)
        if ((groups->items[i].nodes & tier) != 0)
            divide_group(&transport, i, &groups->items[i], share / SHARD_FRACTION_MIN, &leads[i]);
    transport_release(&transport);
}

// Returns whether the previous primaries are eligible, and about as well balanced as the new ones.
static bool were_as_good(const struct replica_groups *groups, const struct leads *leads)
{
    // The loop includes NODE_NONE, so that a slot without a primary fails the first test.
    for (node_id id = NODE_NONE; id <= NODES_MAX; id++) {
        int before = 0;
        int after = 0;
        for (unsigned i = 0; i < groups->count; i++) {
            if (leads[i].before[id] > 0 && !node_set_has(groups->items[i].nodes, id))
                return false;
            before += leads[i].before[id];
            after += leads[i].after[id];
        }
        if (100 * abs(before - after) > IMBALANCE_PERCENT_MAX * after)
            return false;
    }
    return true;
}

// Uses up the numbers in `leads->after`. Slots keep their primaries as far as those allow, and the
// others then take what is left.
static void assign_slots(const uint16_t *group_of, struct leads *leads, node_id *primaries)
{
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        uint16_t *left = &leads[group_of[slot]].after[primaries[slot]];
        if (*left > 0)
            (*left)--;
        else
            primaries[slot] = NODE_NONE;
    }
    node_id id = 1;
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        uint16_t *left = leads[group_of[slot]].after;
        if (primaries[slot] != NODE_NONE)
            continue;
        for (unsigned tried = 0; left[id] == 0; id = id % NODES_MAX + 1)
            CHECK(++tried < NODES_MAX);
        left[id]--;
        primaries[slot] = id;
    }
}

void primary_placement_update(const node_set *table, struct primary_preference preference,
                              bool has_moved, node_id *primaries)
{
    struct replica_groups groups = {0};
    uint16_t *group_of = memory_new(SLOTS * sizeof *group_of);
    replica_groups_of_table(table, group_of, &groups);
    struct leads *leads = memory_zeroed(groups.count, sizeof *leads);
    for (unsigned slot = 0; slot < SLOTS; slot++)
        leads[group_of[slot]].before[primaries[slot]]++;
    for (unsigned i = 0; i < groups.count; i++)
        groups.items[i].nodes = primary_preference_narrow(preference, groups.items[i].nodes);
    balance_tier(&groups, preference.node, leads);
    balance_tier(&groups, preference.zone & ~preference.node, leads);
    balance_tier(&groups, ~preference.zone & ~preference.node, leads);
    if (has_moved || !were_as_good(&groups, leads))
        assign_slots(group_of, leads, primaries);
    for (unsigned slot = 0; slot < SLOTS; slot++)
        CHECK(node_set_has(table[slot], primaries[slot])); // invariant 1
    free(leads);
    free(group_of);
    replica_groups_release(&groups);
}
