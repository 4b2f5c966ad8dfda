// Targets and primaries are two instances of one assignment problem: choose a fixed number of nodes
// for each slot, so that each node is chosen as often as its quota says. It is solved in three
// steps:
//
//  1. Compute the quotas. They are equal, except in zones that the per-zone limit caps.
//  2. Fill each slot, preferring the nodes that it had before and then nodes below their quota.
//  3. Move slots from nodes above their quota to nodes below it, along shortest paths. An edge
//     from u to v means that v can replace u in some slot.
//
// The legal choices for a slot are the bases of a matroid, so step 3 is the augmenting path method
// of matroid partitioning. It reaches the quotas whenever they can be reached.
#include "core/map/zone_placement.h"

#include "base/check.h"

#include <stdlib.h>

// When slots are first assigned, a node gets up to this many consecutive slots at a time. Runs of
// slots with the same nodes keep the encoded cluster map small.
enum { RUN_SLOTS = 256 };

// The cost of replacing one node with another in a slot, in ascending order.
enum move_cost {
    COST_NO_COPY,  // the old node did not hold the slot before, or the new node did
    COST_COPY,     // a node that held the slot loses it, so data must be copied
    COST_FAILOVER, // the slot's primary loses the slot
    COST_COUNT
};

struct slot_choice {
    node_set allowed;
    node_set held;    // the allowed nodes that held the slot in the previous placement
    node_set primary; // the previous primary, if it is in `held`
    node_set chosen;
};

struct assignment {
    const struct zones *zones;
    unsigned wanted;       // the number of nodes to choose for each slot
    unsigned per_zone_max; // the most nodes that a slot may have in one zone
    // By node ID: slots that the node can still take; negative if over quota.
    int32_t room[NODES_MAX + 1];
    struct slot_choice slots[SLOTS];
};

// Returns the nodes that can be added to `chosen` without exceeding the limit of a zone.
static node_set addable(const struct assignment *assignment, node_set allowed, node_set chosen)
{
    node_set nodes = allowed & ~chosen;
    for (node_id id = node_set_first(chosen); id != NODE_NONE; id = node_set_after(chosen, id)) {
        node_set zone = assignment->zones->of[id];
        if (node_set_count(chosen & zone) >= assignment->per_zone_max)
            nodes &= ~zone;
    }
    return nodes;
}

// Returns the nodes that can replace `from` in the slot.
static node_set substitutes(const struct assignment *assignment, const struct slot_choice *slot,
                            node_id from)
{
    return addable(assignment, slot->allowed, slot->chosen & ~node_bit(from)) & ~node_bit(from);
}

static void add_to_each(int32_t *counts, node_set nodes, int32_t amount)
{
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        counts[id] += amount;
}

// Returns the node with the greatest count, and the lowest id among equals.
static node_id greatest(const int32_t *counts, node_set nodes)
{
    node_id best = node_set_first(nodes);
    for (node_id id = best; id != NODE_NONE; id = node_set_after(nodes, id))
        if (counts[id] > counts[best])
            best = id;
    return best;
}

// --- step 1: computing each node's quota of slots

// Computes each node's quota of slots by dealing out the slots in rounds. Nodes that held more
// slots come first in each round, so that an uneven remainder stays with the nodes that have it.
static void set_quotas(struct assignment *assignment)
{
    const struct zones *zones = assignment->zones;
    int32_t held[NODES_MAX + 1] = {0};
    // Slots dealt to each zone, indexed by its lowest node ID.
    unsigned zone_total[NODES_MAX + 1] = {0};
    node_id order[NODES_MAX];
    unsigned count = 0;
    for (unsigned slot = 0; slot < SLOTS; slot++)
        add_to_each(held, assignment->slots[slot].held, 1);
    for (node_set left = zones->nodes; left != 0; left &= ~node_bit(order[count++]))
        order[count] = greatest(held, left);
    unsigned left = SLOTS * assignment->wanted;
    for (unsigned round = 0; round < SLOTS && left > 0; round++) {
        for (unsigned i = 0; i < count && left > 0; i++) {
            unsigned *total = &zone_total[node_set_first(zones->of[order[i]])];
            if (*total == SLOTS * assignment->per_zone_max)
                continue;
            ++*total;
            assignment->room[order[i]]++;
            left--;
        }
    }
    CHECK(left == 0);
}

// --- step 2: choosing initial nodes for each slot

// Adds nodes from `offered` to the slot until it has enough. Prefers the nodes in `run`, which hold
// the preceding slot, while they are below their quota.
static void take(struct assignment *assignment, struct slot_choice *slot, node_set offered,
                 node_set run)
{
    while (node_set_count(slot->chosen) < assignment->wanted) {
        node_set candidates = addable(assignment, offered, slot->chosen);
        if (candidates == 0)
            return;
        node_id id = greatest(assignment->room, candidates & run);
        if (id == NODE_NONE || assignment->room[id] <= 0)
            id = greatest(assignment->room, candidates);
        slot->chosen |= node_bit(id);
        assignment->room[id]--;
    }
}

static void fill(struct assignment *assignment)
{
    for (unsigned i = 0; i < SLOTS; i++) {
        struct slot_choice *slot = &assignment->slots[i];
        if (node_set_count(slot->held) <= assignment->wanted &&
            zones_largest_share(assignment->zones, slot->held) <= assignment->per_zone_max)
            slot->chosen = slot->held;
        add_to_each(assignment->room, slot->chosen, -1);
    }
    for (unsigned i = 0; i < SLOTS; i++) {
        struct slot_choice *slot = &assignment->slots[i];
        node_set run = i % RUN_SLOTS == 0 ? 0 : assignment->slots[i - 1].chosen;
        take(assignment, slot, slot->primary, run);
        take(assignment, slot, slot->held, run);
        take(assignment, slot, slot->allowed, run);
        CHECK(node_set_count(slot->chosen) == assignment->wanted);
    }
}

// --- step 3: moving slots from nodes above their quota to nodes below it

static enum move_cost cost_of(const struct slot_choice *slot, node_id from, node_id to)
{
    if (node_set_has(slot->primary, from))
        return COST_FAILOVER;
    return node_set_has(slot->held, from) && !node_set_has(slot->held, to) ? COST_COPY
                                                                           : COST_NO_COPY;
}

// Replaces `from` with `to` in up to `limit` slots, cheapest first. Returns the number of slots.
static int32_t move(struct assignment *assignment, node_id from, node_id to, int32_t limit)
{
    int32_t moved = 0;
    for (enum move_cost cost = COST_NO_COPY; cost < COST_COUNT; cost++) {
        for (unsigned i = 0; i < SLOTS && moved < limit; i++) {
            struct slot_choice *slot = &assignment->slots[i];
            if (!node_set_has(slot->chosen, from) || cost_of(slot, from, to) != cost ||
                !node_set_has(substitutes(assignment, slot, from), to))
                continue;
            slot->chosen ^= node_bit(from) | node_bit(to);
            moved++;
        }
    }
    assignment->room[from] += moved;
    assignment->room[to] -= moved;
    return moved;
}

// Sets `edges[u]` to the nodes that can replace u in some slot.
static void find_edges(const struct assignment *assignment, node_set edges[NODES_MAX + 1])
{
    for (unsigned i = 0; i < SLOTS; i++) {
        const struct slot_choice *slot = &assignment->slots[i];
        if (i > 0 && slot->chosen == slot[-1].chosen && slot->allowed == slot[-1].allowed)
            continue;
        for (node_id id = node_set_first(slot->chosen); id != NODE_NONE;
             id = node_set_after(slot->chosen, id))
            edges[id] |= substitutes(assignment, slot, id);
    }
}

// Searches breadth first from the nodes above their quota. Returns the nearest node below its
// quota, or NODE_NONE. `previous` leads back from that node to the start of the path.
static node_id find_path(const struct assignment *assignment, node_id previous[NODES_MAX + 1])
{
    node_set edges[NODES_MAX + 1] = {0};
    node_id queue[NODES_MAX];
    unsigned count = 0;
    node_set reached = 0;
    for (node_id id = 1; id <= NODES_MAX; id++) {
        if (assignment->room[id] < 0) {
            queue[count++] = id;
            reached |= node_bit(id);
        }
    }
    if (count > 0)
        find_edges(assignment, edges);
    for (unsigned i = 0; i < count; i++) {
        node_set next = edges[queue[i]] & ~reached;
        reached |= next;
        for (node_id id = node_set_first(next); id != NODE_NONE; id = node_set_after(next, id)) {
            previous[id] = queue[i];
            if (assignment->room[id] > 0)
                return id;
            queue[count++] = id;
        }
    }
    return NODE_NONE;
}

// Finds a chain of nodes from one above its quota to one below it, and moves slots along that chain
// (an augmenting path). Returns false if there is no such path.
static bool augment(struct assignment *assignment)
{
    node_id previous[NODES_MAX + 1] = {0};
    node_id path[NODES_MAX]; // node IDs, from the one below its quota back to the one above it
    unsigned count = 0;
    for (node_id id = find_path(assignment, previous); id != NODE_NONE; id = previous[id])
        path[count++] = id;
    if (count == 0)
        return false;
    int32_t excess = -assignment->room[path[count - 1]];
    int32_t amount = excess < assignment->room[path[0]] ? excess : assignment->room[path[0]];
    // A later hop may move fewer slots than an earlier one. The node in between then keeps the
    // surplus until another path moves it on. This is still progress, because the surplus is now
    // closer to a node below its quota.
    for (unsigned i = count - 1; i > 0; i--)
        amount = move(assignment, path[i], path[i - 1], amount);
    return true;
}

static void solve(struct assignment *assignment)
{
    // Limits the time spent on balancing. Stopping early is safe, because every intermediate
    // assignment is valid.
    enum { PATHS_MAX = NODES_MAX * NODES_MAX };
    memset(assignment->room, 0, sizeof assignment->room);
    set_quotas(assignment);
    fill(assignment);
    unsigned paths = 0;
    while (paths < PATHS_MAX && augment(assignment))
        paths++;
}

bool zone_placement_is_needed(const struct zones *zones, unsigned replicas)
{
    if (replicas >= node_set_count(zones->nodes))
        return false;
    unsigned limit = zones_even_share(zones, replicas);
    return limit < replicas && limit < zones_largest_share(zones, zones->nodes);
}

void zone_placement_compute(const struct zones *zones, unsigned replicas,
                            const struct placement *before, struct placement *out)
{
    CHECK(before != out);
    struct assignment *assignment = memory_new(sizeof *assignment);
    assignment->zones = zones;
    assignment->wanted = replicas;
    assignment->per_zone_max = zones_even_share(zones, replicas);
    for (unsigned i = 0; i < SLOTS; i++) {
        node_set held = before->target[i] & zones->nodes;
        assignment->slots[i] = (struct slot_choice){
            .allowed = zones->nodes, .held = held, .primary = held & node_bit(before->primary[i])};
    }
    solve(assignment);
    assignment->wanted = 1;
    for (unsigned i = 0; i < SLOTS; i++) {
        out->target[i] = assignment->slots[i].chosen;
        assignment->slots[i] = (struct slot_choice){
            .allowed = out->target[i], .held = out->target[i] & node_bit(before->primary[i])};
    }
    solve(assignment);
    for (unsigned i = 0; i < SLOTS; i++)
        out->primary[i] = node_set_first(assignment->slots[i].chosen);
    free(assignment);
}
