#include "core/map/next_slots.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/fitness/crash_loop.h"
#include "core/fitness/policy.h"
#include "core/map/next_suspects.h"
#include "core/map/primary_placement.h"

#include <stdlib.h>

// The choice does not depend on the slot, so a shard fails over as a whole. `turn` spreads the
// shards of different nodes and keyspaces over the candidates.
static node_id choose_primary(const struct replica_set *set, node_set live, node_set on_probation,
                              struct primary_preference preference, unsigned turn)
{
    node_set candidates = set->in_sync & live;
    if ((candidates & ~on_probation) != 0)
        candidates &= ~on_probation;
    if (node_set_has(candidates, set->target_primary))
        return set->target_primary;
    candidates = primary_preference_narrow(preference, candidates);
    if (node_set_has(candidates, set->primary))
        return set->primary;
    return candidates == 0 ? NODE_NONE
                           : node_set_nth(candidates, turn % node_set_count(candidates));
}

bool next_slots_choose_primaries(const struct cluster_map *map, const struct keyspace *keyspace,
                                 struct replica_set *slots)
{
    node_set live = cluster_map_live(map);
    node_set on_probation = crash_loop_on_probation(map);
    struct primary_preference preference = primary_preference_of(map, keyspace);
    // Who may have all slots; nobody for a while, perhaps, where lists differ.
    struct replica_set all = slots[0];
    for (unsigned slot = 0; slot < SLOTS; slot++)
        all.in_sync &= slots[slot].in_sync;
    node_id one = keyspace_has_one_primary(keyspace)
                      ? choose_primary(&all, live, on_probation, preference, 0)
                      : NODE_NONE;
    bool changed = false;
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        unsigned turn = keyspace->id + slots[slot].target_primary;
        node_id primary = one != NODE_NONE
                              ? one
                              : choose_primary(&slots[slot], live, on_probation, preference, turn);
        changed |= slots[slot].primary != primary;
        slots[slot].primary = primary;
    }
    return changed;
}

static const struct slot_set *shrinks_of(const struct wants *wants, uint32_t keyspace)
{
    for (unsigned i = 0; i < wants->shrink_count; i++)
        if (wants->shrinks[i].keyspace == keyspace)
            return &wants->shrinks[i].slots;
    return NULL;
}

static bool covers(const struct slot_set *slots, unsigned slot)
{
    return slot == SLOTS ? slot_set_count(slots) == SLOTS : slot_set_has(slots, slot);
}

// Joiners of this slot (SLOTS: of all) that have reported this very join by the process that the
// map names.
static node_set reported(const struct slots_step *step, uint32_t keyspace,
                         const struct replica_set *set, unsigned slot)
{
    node_set nodes = 0;
    for (unsigned i = 0; i < step->wants->promote_count; i++) {
        const struct want_promote *promote = &step->wants->promotes[i];
        const struct map_node *node = cluster_map_node(step->map, promote->node);
        if (promote->keyspace == keyspace &&
            (promote->join_epoch == set->join_epoch || !RULE(JOIN_ID)) && node != NULL &&
            node->incarnation == promote->incarnation && covers(&promote->slots, slot))
            nodes |= node_bit(promote->node);
    }
    return nodes & set->joining;
}

// Returns the targets that have the space to copy the slot (rule 77).
static node_set targets_with_space(const struct slots_step *step, const struct replica_set *set)
{
    const struct space_shortages *shortages = &step->wants->shortages;
    return set->target & ~shortages->home & ~(shortages->total & set->stand_ins);
}

// A request to shrink a set that has no down replica concerns its learners (rule 64).
static bool restarts_joins(const struct slots_step *step, uint32_t keyspace, unsigned slot,
                           const struct replica_set *set)
{
    const struct slot_set *asked = shrinks_of(step->wants, keyspace);
    return asked != NULL && (slot == SLOTS || slot_set_has(asked, slot)) &&
           (set->in_sync & ~step->was_live) == 0;
}

static void begin_joins(const struct slots_step *step, struct replica_set *set, node_set live,
                        bool restarts)
{
    node_set missing = targets_with_space(step, set) & live & ~set->in_sync;
    if (missing == set->joining || (set->joining != 0 && !restarts) || (set->in_sync & live) == 0)
        return;
    set->joining = missing;
    set->join_epoch = step->map->epoch;
}

node_set next_slots_retained(const struct cluster_map *map, const struct keyspace *keyspace,
                             node_set in_sync)
{
    node_set live = cluster_map_live(map);
    if (node_set_count(in_sync & live) >= cluster_map_min_in_sync(map, keyspace, in_sync) ||
        !RULE(KEEP_MINIMUM))
        return 0;
    node_set retained = in_sync & ~live;
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].leaving)
            retained &= ~node_bit(map->nodes[i].id);
    return retained;
}

// Rule 80. The full replicas leave only if that lets the writes continue for a good while.
static void drop_full(const struct slots_step *step, uint32_t keyspace, node_set live,
                      node_set stays, struct replica_set *set)
{
    const struct space_shortages *shortages = &step->wants->shortages;
    node_set full = set->in_sync & live & shortages->full;
    node_set others = set->in_sync & live & ~full;
    node_set ample = others & shortages->ample;
    bool has_space = ample == others || 2 * node_set_count(ample) > node_set_count(full | others);
    if (full == 0 || (full & step->spared) != 0 || !has_space)
        return;
    unsigned min_in_sync = cluster_map_min_in_sync(
        step->map, &cluster_map_keyspace(step->map, keyspace)->keyspace, set->in_sync);
    if (policy_shard_can_continue(UNFIT_NO_SPACE, min_in_sync, others & stays))
        set->in_sync &= ~full;
}

// Which replicas that are not live leave an in-sync set.
enum shrink {
    SHRINK_NONE,
    SHRINK_EARLIER, // those that were not live in the previous map either
    SHRINK_ALL
};

// `slot` is SLOTS where all share one set, and do each step together.
static void step_slot(const struct slots_step *step, uint32_t keyspace, unsigned slot,
                      node_set live, enum shrink shrink, struct replica_set *set)
{
    node_set promoted = set->joining != 0 ? reported(step, keyspace, set, slot) : 0;
    bool restarts = set->joining != 0 && restarts_joins(step, keyspace, slot, set);
    node_set in_sync_before = set->in_sync;
    set->joining &= live & targets_with_space(step, set) & ~step->restarted;
    promoted &= set->joining;
    set->in_sync |= promoted;
    set->joining &= ~promoted;
    if (set->joining == 0)
        set->join_epoch = 0;
    // One that was in sync before stays, so that no map is carried by newcomers alone; and it is
    // heard: who was just started again, unknown to the map, may lack what it had. Who falls with
    // this very map is not whom a shrink was asked for; it may be one that asked.
    node_set stays = in_sync_before & live & (step->holders | step->suspects);
    if (RULE(ADMIT_BEFORE_SHRINK)) // a process that this map admits cannot confirm it (rule 36)
        stays &= ~step->restarted;
    if ((in_sync_before & live & step->wants->unconfirmed) != 0)
        stays = 0;
    node_set down = set->in_sync & ~live;
    if (shrink != SHRINK_NONE && stays != 0)
        set->in_sync &= shrink == SHRINK_ALL ? live : live | step->was_live;
    if ((set->target & ~(set->in_sync & live)) == 0 && (set->target & stays) != 0)
        set->in_sync &= set->target | (live & step->spared);
    drop_full(step, keyspace, live, stays, set);
    if ((down & ~set->in_sync) != 0)
        set->in_sync |= next_slots_retained(
            step->map, &cluster_map_keyspace(step->map, keyspace)->keyspace, set->in_sync | down);
    begin_joins(step, set, live, restarts);
}

// Returns the down nodes that have already left the in-sync sets of SHRINKS_ONE_BY_ONE shards.
static node_set often_dropped(const struct map_keyspace *keyspace, node_set live)
{
    unsigned drops[NODES_MAX + 1] = {0};
    node_set nodes = 0;
    for (unsigned i = 0; i < keyspace->set_count; i++) {
        node_set dropped = keyspace->sets[i].target & ~keyspace->sets[i].in_sync & ~live;
        for (; dropped != 0; dropped &= dropped - 1)
            if (++drops[node_set_first(dropped)] == SHRINKS_ONE_BY_ONE)
                nodes |= node_bit(node_set_first(dropped));
    }
    return nodes;
}

// Returns whether the slots of one replica set differ from each other in `slots`.
static bool is_split(const struct map_keyspace *keyspace, unsigned set,
                     const struct replica_set *slots)
{
    const struct replica_set *first = NULL;
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        if (keyspace->set_of_slot[slot] != set)
            continue;
        if (first == NULL)
            first = &slots[slot];
        else if (!replica_set_equal(first, &slots[slot]))
            return true;
    }
    return false;
}

// Returns the shrink of each replica set of the keyspace, whose slots have their next targets in
// `slots`. The caller frees the result. Only a write or a merge reduces a shard to a single copy.
static enum shrink *choose_shrinks(const struct slots_step *step,
                                   const struct map_keyspace *keyspace,
                                   const struct replica_set *slots)
{
    const struct slot_set *asked = shrinks_of(step->wants, keyspace->keyspace.id);
    node_set live = cluster_map_live(step->map);
    node_set dropped = asked != NULL ? often_dropped(keyspace, live) : 0;
    bool requests_span_slots =
        keyspace->keyspace.options.pipeline_order == PIPELINE_ORDER_CONNECTION;
    enum shrink *shrinks = memory_zeroed(keyspace->set_count, sizeof *shrinks);
    for (unsigned slot = 0; asked != NULL && slot_set_find(asked, &slot); slot++)
        shrinks[keyspace->set_of_slot[slot]] = SHRINK_EARLIER;
    for (unsigned i = 0; i < keyspace->set_count; i++) {
        node_set in_sync = keyspace->sets[i].in_sync;
        bool keeps_copies = node_set_count(in_sync & live & step->holders) > 1;
        // A down replica may have the only copy of a request for several parts (rule 72).
        if (requests_span_slots && keeps_copies && (in_sync & ~live) != 0 &&
            is_split(keyspace, i, slots))
            shrinks[i] = SHRINK_ALL;
        // Replica sets that are being merged do not wait for a write.
        else if (keyspace_has_one_primary(&keyspace->keyspace) ||
                 ((in_sync & dropped) != 0 && keeps_copies))
            shrinks[i] = SHRINK_EARLIER;
    }
    return shrinks;
}

// A single primary keeps the role that it got in a failover, unless another node is preferred. A
// failback would balance nothing, and would disturb Redis Cluster clients a second time.
static void update_primary(const struct cluster_map *map, const struct keyspace *keyspace,
                           struct replica_set *set)
{
    struct primary_preference preference = primary_preference_of(map, keyspace);
    set->primary =
        choose_primary(set, cluster_map_live(map), crash_loop_on_probation(map), preference, 0);
    if (keyspace->together &&
        node_set_has(primary_preference_narrow(preference, set->target), set->primary))
        set->target_primary = set->primary;
}

static bool step_together(const struct slots_step *step, const struct keyspace *keyspace,
                          struct replica_set *slots)
{
    node_set live = cluster_map_live(step->map);
    struct replica_set set = slots[0];
    bool is_asked = shrinks_of(step->wants, keyspace->id) != NULL;
    step_slot(step, keyspace->id, SLOTS, live, is_asked ? SHRINK_EARLIER : SHRINK_NONE, &set);
    update_primary(step->map, keyspace, &set);
    bool changed = !replica_set_equal(&set, &slots[0]);
    for (unsigned slot = 0; slot < SLOTS && changed; slot++)
        slots[slot] = set;
    return changed;
}

// Without learners and suspects, all slots of a replica set take the same step. One slot can
// therefore show that none of them changes.
static bool is_stable(const struct slots_step *step, const struct keyspace *keyspace, node_set live,
                      bool may_shrink, const struct replica_set *set)
{
    if (set->joining != 0 || (set->in_sync & step->suspects) != 0 || set->aside != 0)
        return false;
    struct replica_set next = *set;
    step_slot(step, keyspace->id, 0, live, may_shrink ? SHRINK_EARLIER : SHRINK_NONE, &next);
    update_primary(step->map, keyspace, &next);
    return replica_set_equal(&next, set);
}

bool next_slots_are_stable(const struct slots_step *step, const struct map_keyspace *keyspace)
{
    const struct keyspace *placed = &keyspace->keyspace;
    node_set live = cluster_map_live(step->map);
    bool gathers = !placed->together && keyspace_has_one_primary(placed);
    bool may_shrink = gathers || shrinks_of(step->wants, placed->id) != NULL;
    // Replica sets that must agree on one primary depend on each other.
    bool are_stable = !gathers || keyspace->set_count == 1;
    for (unsigned i = 0; are_stable && i < keyspace->set_count; i++)
        are_stable = is_stable(step, placed, live, may_shrink, &keyspace->sets[i]);
    return are_stable;
}

bool next_slots_compute(const struct slots_step *step, const struct map_keyspace *keyspace,
                        struct replica_set *slots)
{
    const struct keyspace *placed = &keyspace->keyspace;
    if (placed->together) {
        bool has_settled = next_suspects_settle(step, keyspace, slots);
        return step_together(step, placed, slots) || has_settled;
    }
    node_set live = cluster_map_live(step->map);
    enum shrink *shrinks = choose_shrinks(step, keyspace, slots);
    bool changed = next_suspects_settle(step, keyspace, slots);
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        struct replica_set before = slots[slot];
        step_slot(step, placed->id, slot, live, shrinks[keyspace->set_of_slot[slot]], &slots[slot]);
        changed |= !replica_set_equal(&before, &slots[slot]);
    }
    free(shrinks);
    return next_slots_choose_primaries(step->map, placed, slots) || changed;
}
