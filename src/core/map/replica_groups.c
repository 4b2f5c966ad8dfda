// The design hands out the keyspace to one group after another, and subtracts each share from the
// quotas of the group's nodes. It keeps the rest solvable: no node needs more than the units that
// remain, and no zone needs more than its limit times those units. Under these conditions some
// group can always take another unit (the groups are the bases of a laminar matroid).
//
// A group that takes all it can exhausts a quota or makes one of the conditions tight, so there are
// about as many such groups as nodes at most. Without zones, most of them are disjoint.
#include "core/map/replica_groups.h"

#include "base/check.h"
#include "base/random.h"

#include <stdlib.h>

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

// --- quotas

// Gives `nodes` equal parts of `replicas` copies of the keyspace. Refines the unit if necessary.
static void share_out(struct quotas *quotas, node_set nodes, unsigned replicas)
{
    unsigned count = node_set_count(nodes);
    unsigned factor = 1;
    CHECK(count > 0);
    while (quotas->units * factor * replicas % count != 0)
        factor++;
    quotas->units *= factor;
    for (node_id id = 1; id <= NODES_MAX; id++)
        quotas->of[id] =
            node_set_has(nodes, id) ? quotas->units * replicas / count : quotas->of[id] * factor;
}

void quotas_init(struct quotas *quotas, const struct zones *zones, unsigned replicas)
{
    *quotas = (struct quotas){.zones = zones,
                              .replicas = replicas,
                              .zone_limit = zones_even_share(zones, replicas),
                              .units = node_set_count(zones->nodes)};
    node_set rest = zones->nodes;
    for (node_set unchecked = rest; unchecked != 0;) {
        node_set zone = zones->of[node_set_first(unchecked)];
        unchecked &= ~zone;
        // A zone whose equal share would exceed the limit leaves more to all others.
        bool exceeds_limit =
            node_set_count(zone) * replicas > quotas->zone_limit * node_set_count(rest);
        if (exceeds_limit) {
            share_out(quotas, zone, quotas->zone_limit);
            replicas -= quotas->zone_limit;
            rest &= ~zone;
            unchecked = rest;
        }
    }
    share_out(quotas, rest, replicas);
}

bool quotas_allow_group(const struct quotas *quotas, node_set nodes)
{
    return node_set_count(nodes) == quotas->replicas && (nodes & ~quotas->zones->nodes) == 0 &&
           zones_largest_share(quotas->zones, nodes) <= quotas->zone_limit;
}

// --- lists of groups

// Returns the index of the group, which is added if it is new.
static unsigned find_or_add(struct replica_groups *groups, node_set nodes)
{
    for (unsigned i = 0; i < groups->count; i++)
        if (groups->items[i].nodes == nodes)
            return i;
    if (groups->count % NODES_MAX == 0) // the array grows in steps of this many groups
        groups->items =
            memory_resize(groups->items, (groups->count + NODES_MAX) * sizeof *groups->items);
    groups->items[groups->count] = (struct replica_group){.nodes = nodes};
    return groups->count++;
}

void replica_groups_of_table(const node_set *table, uint16_t *group_of, struct replica_groups *out)
{
    for (unsigned slot = 0, group = 0; slot < SLOTS; slot++) {
        if (slot == 0 || table[slot] != table[slot - 1])
            group = find_or_add(out, table[slot]);
        group_of[slot] = (uint16_t)group;
        out->items[group].size++;
    }
}

void replica_groups_release(struct replica_groups *groups)
{
    free(groups->items);
    *groups = (struct replica_groups){0};
}

// --- the design

static uint64_t total_quota(const struct quotas *left, node_set nodes)
{
    uint64_t total = 0;
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        total += left->of[id];
    return total;
}

// Returns the most units that `group` can take without making the rest unsolvable.
static uint64_t room_for(const struct quotas *left, node_set group)
{
    uint64_t room = left->units;
    node_set nodes = left->zones->nodes;
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id)) {
        // A member must not exceed its quota. Any other node needs enough units left for its own.
        room = smaller(room, node_set_has(group, id) ? left->of[id] : left->units - left->of[id]);
        // Each unit also wastes the places in a zone that the group leaves unused.
        node_set zone = left->zones->of[id];
        unsigned unused = left->zone_limit - node_set_count(zone & group);
        if (unused > 0 && id == node_set_first(zone)) {
            uint64_t spare_places = left->zone_limit * left->units - total_quota(left, zone);
            room = smaller(room, spare_places / unused);
        }
    }
    return room;
}

// Returns `group` with one more of the `candidates`: a member of `model` if possible, and the one
// with the largest quota.
static node_set extend(const struct quotas *left, node_set group, node_set candidates,
                       node_set model)
{
    node_id best = NODE_NONE;
    uint64_t best_rank = 0;
    candidates &= ~group;
    for (node_id id = node_set_first(candidates); id != NODE_NONE;
         id = node_set_after(candidates, id)) {
        // No quota exceeds `units`, so the members of the model rank above all other nodes.
        uint64_t rank = left->of[id] + (node_set_has(model, id) ? left->units : 0);
        if (left->of[id] > 0 && rank > best_rank &&
            node_set_count(group & left->zones->of[id]) < left->zone_limit) {
            best = id;
            best_rank = rank;
        }
    }
    CHECK(best != NODE_NONE);
    return group | node_bit(best);
}

// Returns a group that can take at least one unit, with as many members of `model` as possible.
static node_set nearest_group(const struct quotas *left, node_set model)
{
    node_set group = 0;
    // A node that needs all remaining units must be in every further group.
    for (node_id id = 1; id <= NODES_MAX; id++)
        if (left->of[id] == left->units)
            group |= node_bit(id);
    // A zone must contribute as many nodes as the later units could not make up for.
    for (node_set rest = left->zones->nodes; rest != 0;) {
        node_set zone = left->zones->of[node_set_first(rest)];
        while (total_quota(left, zone) >
               left->zone_limit * (left->units - 1) + node_set_count(group & zone))
            group = extend(left, group, zone, model);
        rest &= ~zone;
    }
    while (node_set_count(group) < left->replicas)
        group = extend(left, group, left->zones->nodes, model);
    CHECK(quotas_allow_group(left, group));
    return group;
}

// A previous group, and the part of it that no new group stands for yet, in units times SLOTS.
struct model {
    node_set nodes;
    uint64_t rest;
};

static int compare_models(const void *left, const void *right)
{
    const struct model *a = left;
    const struct model *b = right;
    if (a->rest != b->rest)
        return a->rest > b->rest ? -1 : 1;
    return (a->nodes > b->nodes) - (a->nodes < b->nodes);
}

// Returns the previous groups in the order of `variant`. The caller frees them.
static struct model *list_models(const struct replica_groups *before, uint64_t units,
                                 unsigned variant)
{
    struct model *models = memory_new(before->count * sizeof *models);
    struct rng rng;
    rng_init(&rng, variant);
    // This is a Fisher-Yates shuffle. Its seed is the variant, so all voters get the same order.
    for (unsigned i = 0; i < before->count; i++) {
        uint64_t place = rng_below(&rng, i + 1);
        if (place != i)
            models[i] = models[place];
        models[place] = (struct model){before->items[i].nodes, before->items[i].size * units};
    }
    if (variant == 0)
        qsort(models, before->count, sizeof *models, compare_models);
    return models;
}

// Returns the rest of a model, rounded to the nearest unit.
static uint64_t rest_in_units(const struct model *model)
{
    return (model->rest + SLOTS / 2) / SLOTS;
}

// Returns the first of the models with the most units left.
static struct model *largest_model(struct model *models, unsigned count)
{
    struct model *largest = models;
    for (unsigned i = 1; i < count; i++)
        if (rest_in_units(&models[i]) > rest_in_units(largest) || largest->rest == 0)
            largest = &models[i];
    return largest;
}

// Gives `group` up to `units_max` units in the place of `model`.
static void give(struct quotas *left, struct model *model, node_set group, uint64_t units_max,
                 struct replica_groups *out)
{
    uint64_t units = smaller(units_max, room_for(left, group));
    if (units == 0)
        return;
    unsigned index = find_or_add(out, group);
    out->items[index].size += units;
    model->rest -= smaller(model->rest, units * SLOTS);
    left->units -= units;
    for (node_id id = node_set_first(group); id != NODE_NONE; id = node_set_after(group, id))
        left->of[id] -= units;
}

// Converts `*size`, which begins at `start` in a running total, from units to slots. Returns its
// end.
static uint64_t scale_to_slots(uint64_t *size, uint64_t start, uint64_t units)
{
    CHECK(units > 0);
    uint64_t end = start + *size;
    *size = end * SLOTS / units - start * SLOTS / units;
    return end;
}

// Makes the slot the unit. Rounding the running total zone by zone keeps each zone within its
// limit.
static void round_to_slots(struct quotas *quotas)
{
    uint64_t start = 0;
    for (node_set rest = quotas->zones->nodes; rest != 0;) {
        node_set zone = quotas->zones->of[node_set_first(rest)];
        rest &= ~zone;
        for (node_id id = node_set_first(zone); id != NODE_NONE; id = node_set_after(zone, id))
            start = scale_to_slots(&quotas->of[id], start, quotas->units);
    }
    quotas->units = SLOTS;
}

void replica_groups_design(const struct quotas *quotas, const struct replica_groups *before,
                           enum grouping grouping, unsigned variant, struct replica_groups *out)
{
    struct quotas left = *quotas;
    if (grouping == GROUPING_UNCHANGED)
        round_to_slots(&left);
    const uint64_t units = left.units;
    const uint64_t shard_units = units / node_set_count(left.zones->nodes);
    const bool is_limited = grouping != GROUPING_FEWEST;
    struct model *models = list_models(before, units, variant);
    // Previous groups that are still allowed come first, because their slots need no copy.
    for (struct model *model = models; model < models + before->count; model++)
        if (quotas_allow_group(quotas, model->nodes))
            give(&left, model, model->nodes, is_limited ? rest_in_units(model) : units, out);
    while (left.units > 0) {
        struct model *model = largest_model(models, before->count);
        uint64_t limit = smaller(shard_units, (model->rest + SLOTS - 1) / SLOTS);
        CHECK(limit > 0);
        give(&left, model, nearest_group(&left, model->nodes), is_limited ? limit : units, out);
    }
    free(models);
    uint64_t start = 0;
    for (unsigned i = 0; i < out->count; i++)
        start = scale_to_slots(&out->items[i].size, start, units);
    CHECK(start == units); // invariant 2
}
