#include "core/map/map_step.h"

#include "base/check.h"
#include "core/map/shard_epochs.h"
#include "model/request.h"

#include <stdlib.h>

// An id and a store stay together: another store under an old id would inherit what the old one
// held.
static bool nodes_follow(const struct cluster_map *base, const struct cluster_map *next)
{
    for (unsigned i = 0; i < next->node_count; i++) {
        const struct map_node *node = &next->nodes[i];
        const struct map_node *before = cluster_map_node(base, node->id);
        if (before != cluster_map_node_of_store(base, node->store_id) ||
            (before != NULL && before->incarnation > node->incarnation))
            return false;
    }
    return true;
}

// Nodes whose process is another one than in `base`: what was promised to the old one does not
// bind.
static node_set restarted(const struct cluster_map *base, const struct cluster_map *next)
{
    node_set set = 0;
    for (unsigned i = 0; i < next->node_count; i++) {
        const struct map_node *before = cluster_map_node(base, next->nodes[i].id);
        if (before != NULL && before->incarnation != next->nodes[i].incarnation)
            set |= node_bit(next->nodes[i].id);
    }
    return set;
}

struct step {
    const struct cluster_map *base;
    const struct cluster_map *next;
    node_set restarted;
    node_set live_after;
};

static bool slot_follows(const struct step *step, const struct replica_set *before,
                         const struct replica_set *after)
{
    node_set may_be_promoted = before->joining & ~step->restarted;
    node_set listed = before->in_sync | before->aside;
    node_set promoted = after->in_sync & ~listed;
    node_set dropped = before->in_sync & ~after->in_sync & ~after->aside;
    if ((promoted & ~may_be_promoted) != 0 || (after->aside & ~listed) != 0)
        return false;
    if (dropped != 0 && (listed & after->in_sync & step->live_after) == 0)
        return false;
    if (after->joining == 0 || after->join_epoch == step->next->epoch)
        return true;
    return after->join_epoch == before->join_epoch && (after->joining & ~may_be_promoted) == 0;
}

// Neighbouring slots mostly share their sets: each pair is judged once in a row.
static bool keyspace_follows(const struct step *step, const struct map_keyspace *before,
                             const struct map_keyspace *after)
{
    unsigned last_before = SLOTS;
    unsigned last_after = SLOTS;
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        if (before->set_of_slot[slot] == last_before && after->set_of_slot[slot] == last_after)
            continue;
        last_before = before->set_of_slot[slot];
        last_after = after->set_of_slot[slot];
        if (!slot_follows(step, &before->sets[last_before], &after->sets[last_after]))
            return false;
    }
    return true;
}

static bool begins_without_joins(const struct map_keyspace *keyspace)
{
    for (unsigned i = 0; i < keyspace->set_count; i++)
        if (keyspace->sets[i].joining != 0)
            return false;
    return true;
}

// Clients name no keyspace where `default` is meant.
static bool may_go(const char *name)
{
    return strcmp(name, KEYSPACE_DEFAULT) != 0;
}

static bool none_is_lost(const struct cluster_map *base, const struct cluster_map *next)
{
    bool none = true;
    for (unsigned i = 0; i < base->keyspace_count; i++) {
        const struct keyspace *before = &base->keyspaces[i].keyspace;
        none &= cluster_map_keyspace(next, before->id) != NULL || may_go(before->name);
    }
    for (unsigned i = 0; i < base->optimistic_count; i++) {
        const struct optimistic_keyspace *before = &base->optimistic[i];
        none &= cluster_map_optimistic(next, before->id) != NULL || may_go(before->name);
    }
    return none;
}

static bool keyspaces_follow(const struct step *step)
{
    if (step->next->next_keyspace_id < step->base->next_keyspace_id)
        return false;
    for (unsigned i = 0; i < step->next->keyspace_count; i++) {
        const struct map_keyspace *after = &step->next->keyspaces[i];
        const struct map_keyspace *before = cluster_map_keyspace(step->base, after->keyspace.id);
        bool is_new = before == NULL && after->keyspace.id >= step->base->next_keyspace_id;
        if (is_new ? !begins_without_joins(after)
                   : before == NULL || !keyspace_follows(step, before, after))
            return false;
    }
    return true;
}

// An optimistic keyspace stays what it is, but for its primary; numbers are never used again.
static bool optimistic_follow(const struct cluster_map *base, const struct cluster_map *next)
{
    for (unsigned i = 0; i < next->optimistic_count; i++) {
        const struct optimistic_keyspace *after = &next->optimistic[i];
        const struct optimistic_keyspace *before = cluster_map_optimistic(base, after->id);
        bool is_new = before == NULL && after->id >= base->next_keyspace_id;
        bool same = before != NULL && before->secret == after->secret &&
                    before->is_signed == after->is_signed &&
                    before->is_first_wins == after->is_first_wins &&
                    before->is_family == after->is_family && strcmp(before->name, after->name) == 0;
        bool handed_on = before != NULL && before->primary != after->primary;
        uint64_t since = is_new || handed_on ? next->epoch
                         : before != NULL    ? before->primary_epoch
                                             : 0;
        if ((!is_new && !same) || (after->primary != NODE_NONE && after->primary_epoch != since))
            return false;
    }
    return true;
}

// Rule 48: a step may skip epochs.
static bool epoch_follows(const struct cluster_map *base, const struct cluster_map *next)
{
    return next->epoch == base->epoch + 1 ||
           (next->epoch > base->epoch && next->epoch <= RAISED_EPOCH_MAX);
}

enum err map_step_check(const struct cluster_map *base, const struct cluster_map *next)
{
    struct step step = {.base = base,
                        .next = next,
                        .restarted = restarted(base, next),
                        .live_after = cluster_map_live(next)};
    bool same_cluster = cluster_id_equal(base->cluster, next->cluster) &&
                        base->generation == next->generation && epoch_follows(base, next) &&
                        next->level >= base->level;
    bool lease_fits = next->lease_ms == base->lease_ms ||
                      (next->lease_ms >= LEASE_MS_LEAST && next->lease_ms <= LEASE_MS_MOST);
    bool legal = same_cluster && lease_fits && cluster_map_check(next) == ERR_OK &&
                 nodes_follow(base, next) && none_is_lost(base, next) && keyspaces_follow(&step) &&
                 optimistic_follow(base, next) && shard_epochs_are_legal(base, next);
    return legal ? ERR_OK : ERR_ILLEGAL;
}

static node_set dropped_live(const struct map_keyspace *before, const struct map_keyspace *after,
                             node_set live)
{
    node_set dropped = 0;
    for (unsigned slot = 0; slot < SLOTS; slot++)
        dropped |= map_keyspace_slot(before, (uint16_t)slot)->in_sync &
                   ~map_keyspace_slot(after, (uint16_t)slot)->in_sync & live;
    return dropped;
}

static node_set served_keyspace(const struct map_keyspace *keyspace, node_set live)
{
    node_set serving = 0;
    for (unsigned i = 0; i < keyspace->set_count; i++)
        serving |= keyspace->sets[i].in_sync & live;
    return serving;
}

node_set map_step_restricted(const struct cluster_map *base, const struct cluster_map *next)
{
    node_set live = cluster_map_live(base);
    bool same_leases = base->lease_ms == next->lease_ms;
    node_set restricted = same_leases ? live & ~cluster_map_live(next) : live;
    for (unsigned i = 0; i < base->keyspace_count; i++) {
        const struct map_keyspace *before = &base->keyspaces[i];
        const struct map_keyspace *after = cluster_map_keyspace(next, before->keyspace.id);
        restricted |=
            after != NULL ? dropped_live(before, after, live) : served_keyspace(before, live);
    }
    // A process that is gone, or that no map has named yet, believes in nothing.
    return restricted & ~restarted(base, next);
}

// Returns for each shard of `before` whether the step splits it. The caller frees the result.
static bool *find_splits(const struct map_keyspace *before, const struct map_keyspace *after)
{
    bool *splits = memory_zeroed(before->set_count, sizeof *splits);
    if (after->set_count == 1)
        return splits;
    uint16_t *successors = memory_zeroed(before->set_count, sizeof *successors);
    for (unsigned slot = 0; slot < SLOTS; slot++)
        successors[before->set_of_slot[slot]] = after->set_of_slot[slot];
    for (unsigned slot = 0; slot < SLOTS; slot++)
        splits[before->set_of_slot[slot]] |=
            successors[before->set_of_slot[slot]] != after->set_of_slot[slot];
    free(successors);
    return splits;
}

// Returns whether the remaining replicas of a slot must confirm the step (rule 36). They need not
// if a primary has requested the shrink, or if a learner takes the place of a replica that is down.
// Replicas that may have acknowledged early confirm every shrink (rule 83).
static bool needs_confirmation(const struct replica_set *before, const struct replica_set *after,
                               node_set live, node_set quorum_users, bool merges_or_splits)
{
    node_set dropped = before->in_sync & ~after->in_sync;
    bool is_smaller = node_set_count(after->in_sync) < node_set_count(before->in_sync);
    bool is_for_placement = merges_or_splits || (dropped & ~after->target) != 0;
    bool may_lag = (after->in_sync & quorum_users) != 0;
    return (dropped & live) != 0 || (is_smaller && (is_for_placement || may_lag));
}

static node_set staying(const struct map_keyspace *before, const struct map_keyspace *after,
                        node_set live, node_set quorum_users)
{
    bool merges_sets = keyspace_has_one_primary(&after->keyspace) && !before->keyspace.together;
    bool *splits = find_splits(before, after);
    node_set nodes = 0;
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        const struct replica_set *old_set = map_keyspace_slot(before, (uint16_t)slot);
        const struct replica_set *new_set = map_keyspace_slot(after, (uint16_t)slot);
        if (old_set->in_sync != new_set->in_sync &&
            needs_confirmation(old_set, new_set, live, quorum_users,
                               merges_sets || splits[before->set_of_slot[slot]]))
            nodes |= old_set->in_sync & new_set->in_sync;
    }
    free(splits);
    return nodes;
}

node_set map_step_relied_on(const struct cluster_map *base, const struct cluster_map *next)
{
    node_set live = cluster_map_live(base);
    node_set relied_on = 0;
    for (unsigned i = 0; i < base->keyspace_count; i++) {
        const struct map_keyspace *before = &base->keyspaces[i];
        const struct map_keyspace *after = cluster_map_keyspace(next, before->keyspace.id);
        relied_on |=
            after != NULL ? staying(before, after, live, cluster_map_quorum_users(base)) : 0;
    }
    relied_on &= live & cluster_map_live(next);
    // Rule 36: voters that have just died could leave the cluster without a quorum for good.
    relied_on |= next->voters & ~base->voters;
    if (next->voters != base->voters && node_set_count(next->voters) == 1)
        relied_on |= next->voters;
    return relied_on & ~restarted(base, next);
}

static node_set split_primaries(const struct map_keyspace *before, const struct map_keyspace *after)
{
    bool *splits = find_splits(before, after);
    node_set primaries = 0;
    for (unsigned i = 0; i < before->set_count; i++)
        primaries |= splits[i] ? node_bit(before->sets[i].primary) : 0;
    free(splits);
    return primaries;
}

static node_set all_split_primaries(const struct cluster_map *base, const struct cluster_map *next)
{
    node_set primaries = 0;
    for (unsigned i = 0; i < base->keyspace_count; i++) {
        const struct map_keyspace *before = &base->keyspaces[i];
        const struct map_keyspace *after = cluster_map_keyspace(next, before->keyspace.id);
        if (after != NULL)
            primaries |= split_primaries(before, after);
    }
    return primaries;
}

node_set map_step_split_primaries(const struct cluster_map *base, const struct cluster_map *next)
{
    return all_split_primaries(base, next) & cluster_map_live(next) & ~restarted(base, next);
}

bool map_step_splits_before_takeover(const struct cluster_map *base, const struct cluster_map *next)
{
    node_set lost = cluster_map_in_state(next, NODE_DOWN) | restarted(base, next);
    return (lost & cluster_map_live(base)) != 0 && (all_split_primaries(base, next) & lost) != 0;
}
