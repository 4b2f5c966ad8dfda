// The next map as a whole, and its keyspaces; next_members.c has the policy of members,
// next_slots.c that of each slot.

#include "core/map/next_map.h"
#include "model/database.h"

#include "base/check.h"
#include "core/fitness/crash_loop.h"
#include "core/map/auto_minimum.h"
#include "core/map/next_members.h"
#include "core/map/next_slots.h"
#include "core/map/next_targets.h"
#include "core/map/shard_epochs.h"
#include "core/map/primary_handover.h"
#include "core/map/suspects.h"
#include "core/map/zones.h"
#include "model/stamp.h"

#include <stdlib.h>

// KEYSPACES_MAX when there is none.
static unsigned keyspace_index(const struct cluster_map *map, uint32_t id)
{
    for (unsigned i = 0; i < map->keyspace_count; i++)
        if (map->keyspaces[i].keyspace.id == id)
            return i;
    return KEYSPACES_MAX;
}

// What all members know is spoken from the next map on. Only what changes a map anyway can raise
// it.
static void raise_level(struct cluster_map *map)
{
    uint32_t known = map->nodes[0].level;
    for (unsigned i = 1; i < map->node_count; i++)
        known = map->nodes[i].level < known ? map->nodes[i].level : known;
    bool adopts_redelivery = !cluster_map_speaks(map, LEVEL_0_8) && known >= LEVEL_0_8;
    map->level = known;
    for (unsigned i = 0; adopts_redelivery && i < map->keyspace_count; i++)
        map->keyspaces[i].keyspace.options.pops = POPS_REDELIVER;
}

static void number_new_keyspace(struct cluster_map *map, const struct change *change,
                                const char *name, uint32_t id)
{
    if (!cluster_map_speaks(map, LEVEL_0_8))
        database_derive_numbers(map);
    else if (change->database.is_set && database_is_possible(map, id))
        database_set_number(map, id, change->database.value);
    else if (database_is_possible(map, id))
        database_set_number(map, id, database_default_number(map, name, id));
}

// Its slots come with fill_keyspace, once all else of the map is what it will be.
static void create_keyspace(struct cluster_map *map, const struct change *change)
{
    struct map_keyspace *created = &map->keyspaces[map->keyspace_count++];
    *created = (struct map_keyspace){.keyspace = {.id = map->next_keyspace_id++,
                                                  .strategy = change->strategy,
                                                  .replication_factor = change->replication_factor,
                                                  .primaries = change->primaries}};
    auto_minimum_set(map, &created->keyspace, change->min_in_sync);
    memcpy(created->keyspace.name, change->name, sizeof created->keyspace.name);
    if (cluster_map_speaks(map, LEVEL_0_8))
        created->keyspace.options.pops = POPS_REDELIVER;
    keyspace_options_set(&created->keyspace.options, &change->options, change->sets_options);
    number_new_keyspace(map, change, change->name, created->keyspace.id);
}

static void start_decision_log(const struct cluster_map *map, struct optimistic_keyspace *keyspace)
{
    keyspace->log_epoch = map->epoch;
    keyspace->first_voters = cluster_map_voter_stores(map);
}

// Rule R32.
static void resume_decisions(struct cluster_map *map, const struct change *change,
                             struct progress *progress)
{
    for (unsigned i = 0; i < map->optimistic_count; i++) {
        struct optimistic_keyspace *keyspace = &map->optimistic[i];
        if (keyspace->id != change->keyspace || keyspace->log_epoch != change->epoch)
            continue;
        keyspace->is_paused = false;
        start_decision_log(map, keyspace);
        progress->changed = true;
    }
}

// A keyspace from an earlier cluster of the lineage keeps its ID (rule R34).
static bool is_inherited(const struct cluster_map *map, const struct optimistic_keyspace *keyspace)
{
    return lineage_is_restored(&map->lineage) && keyspace->id != 0;
}

static void set_lineage(struct cluster_map *map, const struct change *change,
                        struct progress *progress)
{
    if (next_map_satisfies(map, change))
        return;
    if (change->lineage.epoch == 0)
        map->lineage = change->lineage;
    else
        map->lineage.epoch = map->epoch;
    progress->changed = true;
}

// Its primary comes with choose_primaries.
static void create_optimistic(struct cluster_map *map, const struct change *change)
{
    struct optimistic_keyspace *created = &map->optimistic[map->optimistic_count++];
    *created = change->optimistic;
    if (is_inherited(map, created)) {
        map->next_keyspace_id = created->id;
        created->is_paused = created->is_first_wins; // rule R32
    }
    created->id = map->next_keyspace_id++;
    created->primary = NODE_NONE;
    created->primary_epoch = 0;
    created->database = (struct database_number){.is_set = false};
    number_new_keyspace(map, change, created->name, created->id);
    if (created->is_first_wins)
        start_decision_log(map, created);
}

// The primary stays while it is up; else the first node that may take its place does. Two at once
// would do no harm: what they find to be stable is joined.
static void choose_primaries(struct cluster_map *map, const struct space_shortages *shortages,
                             struct progress *progress)
{
    node_set able = cluster_map_live(map) & cluster_map_settlers(map);
    if ((able & shortages->ample) != 0) // rule 80
        able &= ~shortages->full;
    for (unsigned i = 0; i < map->optimistic_count; i++) {
        struct optimistic_keyspace *optimistic = &map->optimistic[i];
        node_id primary = node_set_has(able, optimistic->primary) || able == 0
                              ? optimistic->primary
                              : node_set_first(able);
        if (cluster_map_node(map, primary) == NULL)
            primary = NODE_NONE;
        if (primary == optimistic->primary)
            continue;
        optimistic->primary = primary;
        optimistic->primary_epoch = map->epoch;
        progress->changed = true;
    }
}

static bool may_be_together(const struct map_keyspace *keyspace)
{
    return keyspace_has_one_primary(&keyspace->keyspace) && keyspace->set_count == 1;
}

// A new keyspace is empty: who is live and should hold it is in sync, and nobody has to join.
static void fill_keyspace(const struct cluster_map *map, struct map_keyspace *created)
{
    struct replica_set *slots = memory_zeroed(SLOTS, sizeof *slots);
    next_targets_place(map, created, false, slots);
    node_set live = cluster_map_live(map);
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        node_set live_targets = slots[slot].target & live;
        slots[slot].in_sync = live_targets != 0 ? live_targets : slots[slot].target;
    }
    next_slots_choose_primaries(map, &created->keyspace, slots);
    map_keyspace_intern(created, slots);
    free(slots);
    created->keyspace.together = may_be_together(created);
}

static bool is_placed(const struct keyspace *keyspace, const struct change *change)
{
    return keyspace->strategy == change->strategy &&
           (change->replication_factor == 0 ||
            keyspace->replication_factor == change->replication_factor) &&
           (!change->sets_primaries || keyspace->primaries == change->primaries);
}

// A change of strategy is complete only when the slots have parted (rule 43). Until then, other
// changes wait, unless they restore the single primary. Two pending changes would otherwise replace
// each other in every map, and no epoch would last long enough for the primary to let the slots
// part.
static bool awaits_parting(const struct keyspace *keyspace, const struct change *change)
{
    enum primaries primaries = change->sets_primaries ? change->primaries : keyspace->primaries;
    return change->kind == CHANGE_STRATEGY && keyspace->together &&
           !keyspace_has_one_primary(keyspace) &&
           (change->strategy != STRATEGY_FULL || primaries != PRIMARIES_ONE);
}

static bool has_options(const struct keyspace *keyspace, const struct change *change)
{
    unsigned differences = keyspace_options_differences(&keyspace->options, &change->options);
    return (differences & change->sets_options) == 0 &&
           (change->min_in_sync == 0 || keyspace_minimum_setting(keyspace) == change->min_in_sync);
}

static void set_options(struct cluster_map *map, const struct change *change,
                        struct progress *progress)
{
    unsigned index = keyspace_index(map, change->keyspace);
    struct keyspace *keyspace = &map->keyspaces[index].keyspace;
    bool is_set = change->kind == CHANGE_STRATEGY ? is_placed(keyspace, change)
                                                  : has_options(keyspace, change);
    if (is_set || awaits_parting(keyspace, change) ||
        (progress->changed_keyspaces >> index & 1) != 0)
        return;
    progress->changed_keyspaces |= UINT64_C(1) << index;
    progress->changed = true;
    if (change->kind != CHANGE_STRATEGY) {
        if (change->min_in_sync > 0 && change->min_in_sync != keyspace_minimum_setting(keyspace))
            auto_minimum_set(map, keyspace, change->min_in_sync);
        keyspace_options_set(&keyspace->options, &change->options, change->sets_options);
        progress->placed[index] |=
            (change->sets_options & (SETS_PREFERRED_NODE | SETS_PREFERRED_ZONE)) != 0;
        return;
    }
    keyspace->strategy = change->strategy;
    if (change->replication_factor > 0)
        keyspace->replication_factor = change->replication_factor;
    if (change->sets_primaries)
        keyspace->primaries = change->primaries;
    progress->placed[index] = true;
}

static void regroup(const struct cluster_map *map, uint32_t keyspace, struct progress *progress)
{
    unsigned index = keyspace_index(map, keyspace);
    if (cluster_map_is_scattered(map, &map->keyspaces[index]))
        progress->placed[index] = progress->regrouped[index] = true;
}

// A node that joins later may get the number of a removed node, and must not inherit its role.
static void drop_removed_preferences(struct cluster_map *map)
{
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        struct keyspace_options *options = &map->keyspaces[i].keyspace.options;
        if (cluster_map_node(map, options->preferred_node) == NULL)
            options->preferred_node = NODE_NONE;
    }
}

void next_map_reassign_roles(struct cluster_map *map)
{
    drop_removed_preferences(map);
    choose_primaries(map, &(struct space_shortages){0}, &(struct progress){0});
}

// All must give up their leases first: it waits until everybody who is up can be asked.
static void set_lease(struct cluster_map *map, uint32_t lease_ms, node_set spared,
                      struct progress *progress)
{
    if (map->lease_ms == lease_ms || (cluster_map_live(map) & spared) != 0)
        return;
    map->lease_ms = lease_ms;
    progress->changed = true;
}

static void change_permits(struct cluster_map *map, const struct change *change,
                           struct progress *progress)
{
    if (next_map_satisfies(map, change))
        return;
    progress->changed = true;
    if (change->kind == CHANGE_PERMIT_MAKE) {
        map->permits[map->permit_count++] = change->permit;
        return;
    }
    unsigned kept = 0;
    for (unsigned i = 0; i < map->permit_count; i++)
        if (strcmp(map->permits[i].name, change->permit.name) != 0)
            map->permits[kept++] = map->permits[i];
    map->permit_count = (uint8_t)kept;
    uint64_t token = sha256_head(&change->permit.sum);
    if (token != SIGN_OUT_ROOT_TOKEN) // an imported hash can be anything
        sign_out_table_remove(&map->sign_outs, token);
}

// The sessions of a revoked token have ended with it.
static bool is_signed_out(const struct cluster_map *map, const struct change *change)
{
    bool has_token = change->token == SIGN_OUT_ROOT_TOKEN;
    for (unsigned i = 0; i < map->permit_count; i++)
        has_token |= sha256_head(&map->permits[i].sum) == change->token;
    const struct sign_outs list = sign_out_table_find(&map->sign_outs, change->token);
    return !has_token || sign_outs_cover(&list, change->session);
}

static void add_sign_out(struct cluster_map *map, const struct change *change,
                         struct progress *progress)
{
    if (is_signed_out(map, change))
        return;
    sign_out_table_add(&map->sign_outs, change->token, change->session);
    progress->changed = true;
}

static enum err check_sign_out(const struct cluster_map *map, const struct change *change)
{
    _Static_assert(SIGN_OUT_TOKENS_MAX == PERMITS_MAX + 1, "every token has room");
    return is_signed_out(map, change) || sign_out_table_has_room(&map->sign_outs, change->token)
               ? ERR_OK
               : ERR_TOO_LARGE;
}

static void delete_strong(struct cluster_map *map, unsigned index)
{
    struct map_keyspace *deleted = &map->keyspaces[index];
    free(deleted->sets);
    free(deleted->set_of_slot);
    map->keyspace_count--;
    memmove(deleted, deleted + 1, (map->keyspace_count - index) * sizeof *deleted);
    map->keyspaces[map->keyspace_count] = (struct map_keyspace){.sets = NULL};
}

static void delete_optimistic(struct cluster_map *map, uint32_t id)
{
    unsigned kept = 0;
    for (unsigned i = 0; i < map->optimistic_count; i++)
        if (map->optimistic[i].id != id)
            map->optimistic[kept++] = map->optimistic[i];
    map->optimistic_count = (uint8_t)kept;
}

// Goes first, before the places of keyspaces are noted in `progress`. Who serves one must stop: it
// waits until everybody who is up can be asked.
static void delete_keyspaces(struct cluster_map *map, const struct wants *wants, node_set spared,
                             struct progress *progress)
{
    if ((cluster_map_live(map) & spared) != 0)
        return;
    for (unsigned i = 0; i < wants->change_count; i++) {
        const struct change *change = &wants->changes[i];
        if (change->kind != CHANGE_KEYSPACE_DELETE || next_map_check_change(map, change) != ERR_OK)
            continue;
        unsigned index = keyspace_index(map, change->keyspace);
        if (index < KEYSPACES_MAX)
            delete_strong(map, index);
        else
            delete_optimistic(map, change->keyspace);
        progress->changed = true;
    }
}

// Rule 48. Runs first, because the rest of the step records the new epoch and assigns keyspace ids.
static void raise_counters(struct cluster_map *map, const struct cluster_map *base,
                           const struct wants *wants, struct progress *progress)
{
    for (unsigned i = 0; i < wants->change_count; i++) {
        const struct change *change = &wants->changes[i];
        if (change->kind != CHANGE_COUNTERS || next_map_check_change(base, change) != ERR_OK ||
            next_map_satisfies(base, change))
            continue;
        if (change->epoch > map->epoch)
            map->epoch = change->epoch;
        if (change->next_keyspace_id > map->next_keyspace_id)
            map->next_keyspace_id = change->next_keyspace_id;
        progress->changed = true;
    }
}

// The handover waits while the successor is unreachable, because it would stop all writes.
static void hand_over(struct cluster_map *map, const struct change *change, node_set spared,
                      struct progress *progress)
{
    unsigned index = keyspace_index(map, change->keyspace);
    struct replica_set *set = &map->keyspaces[index].sets[0];
    progress->changed |= crash_loop_end_probation(map, node_bit(change->node) & ~spared);
    if (set->target_primary == change->node || node_set_has(spared, change->node) ||
        (progress->changed_keyspaces >> index & 1) != 0)
        return;
    set->target_primary = change->node;
    progress->changed_keyspaces |= UINT64_C(1) << index;
    progress->changed = true;
}

static void apply_change(struct cluster_map *map, const struct change *change, node_set spared,
                         struct progress *progress)
{
    if (change->kind == CHANGE_KEYSPACE_DELETE || change->kind == CHANGE_COUNTERS ||
        next_map_check_change(map, change) != ERR_OK)
        return;
    if (change->kind == CHANGE_FAIL || change->kind == CHANGE_RECOVER) {
        // A live node that cannot be heard is not failed: it could not release its lease. The wish
        // stays.
        if (change->kind == CHANGE_RECOVER ||
            !node_set_has(spared & cluster_map_live(map), change->node))
            next_members_set_state(map, change, progress);
    } else if (change->kind == CHANGE_LEASE) {
        set_lease(map, change->lease_ms, spared, progress);
    } else if (change->kind == CHANGE_TIME_LIMIT) {
        progress->changed |= cluster_map_time_limit_ms(map) != change->time_limit_ms;
        map->time_limit_ms = change->time_limit_ms;
    } else if (change->kind == CHANGE_LINEAGE) {
        set_lineage(map, change, progress);
    } else if (change->kind == CHANGE_REMOVE) {
        next_members_begin_removal(map, change->node, progress);
    } else if (change->kind == CHANGE_KEYSPACE_CREATE) {
        create_keyspace(map, change);
        progress->changed = true;
    } else if (change->kind == CHANGE_OPTIMISTIC_CREATE) {
        create_optimistic(map, change);
        progress->changed = true;
    } else if (change->kind == CHANGE_PERMIT_MAKE || change->kind == CHANGE_PERMIT_REVOKE) {
        change_permits(map, change, progress);
    } else if (change->kind == CHANGE_SIGN_OUT) {
        add_sign_out(map, change, progress);
    } else if (change->kind == CHANGE_HANDOVER) {
        hand_over(map, change, spared, progress);
    } else if (change->kind == CHANGE_RESUME) {
        resume_decisions(map, change, progress);
    } else if (change->kind == CHANGE_DATABASE) {
        progress->changed |= !next_map_satisfies(map, change);
        database_set_number(map, change->keyspace, change->database.value);
    } else if (change->kind == CHANGE_REGROUP) {
        regroup(map, change->keyspace, progress);
    } else {
        set_options(map, change, progress);
    }
}

// Slots that were together go their own ways, if that is wanted, once their primary says that
// nothing in flight is about several of them.
static bool parts(struct keyspace *keyspace, const struct wants *wants)
{
    bool is_free = false;
    for (unsigned i = 0; i < wants->part_count; i++)
        is_free |= wants->parts[i] == keyspace->id;
    if (!keyspace->together || keyspace_has_one_primary(keyspace) || !is_free)
        return false;
    keyspace->together = false;
    return true;
}

// Returns whether the keyspace has changed. `needs_placement` recomputes its desired replica sets.
static bool step_slots(const struct slots_step *step, struct map_keyspace *keyspace,
                       bool needs_placement, bool regroups)
{
    if (!needs_placement && next_slots_are_stable(step, keyspace))
        return false;
    struct replica_set *slots = memory_new(SLOTS * sizeof *slots);
    map_keyspace_expand(keyspace, slots);
    if (needs_placement)
        next_targets_place(step->map, keyspace, regroups, slots);
    bool changed = next_slots_compute(step, keyspace, slots) || needs_placement;
    if (changed)
        map_keyspace_intern(keyspace, slots);
    free(slots);
    return changed;
}

static bool starts_or_ends_repair(const struct cluster_map *base, const struct cluster_map *next,
                                  const struct map_keyspace *keyspace)
{
    // A map that marks a node as down must not also wait for the drain of a shard that splits.
    bool is_failover = (cluster_map_live(base) & cluster_map_in_state(next, NODE_DOWN)) != 0;
    return !is_failover && next_targets_need_repair(next, keyspace);
}

bool next_map_compute(const struct cluster_map *base, const struct wants *wants,
                      struct cluster_map *out)
{
    struct progress progress = {.changed = wants->bump};
    cluster_map_copy(out, base);
    out->epoch = base->epoch + 1;
    raise_counters(out, base, wants, &progress);
    // Who is taken for dead loses its lease first: nobody else is to wait for that.
    node_set spared = wants->fate.down != 0 ? ~UINT64_C(0) : wants->spared;
    delete_keyspaces(out, wants, spared, &progress);
    if (!cluster_map_speaks(out, LEVEL_0_8))
        database_derive_numbers(out);
    next_members_apply_fate(out, &wants->fate, &progress);
    for (unsigned i = 0; i < wants->change_count; i++)
        apply_change(out, &wants->changes[i], spared, &progress);
    // Who is failed by this very map is nobody to rely on.
    progress.holders = suspects_holders(out, wants, wants->spared);
    progress.admissible = suspects_admissible(out, wants, progress.holders);
    next_members_admit(out, wants, &progress);
    next_members_set_zones(out, wants, &progress);
    next_members_remove_drained(out, base, wants->retained | spared, &progress);
    drop_removed_preferences(out);
    raise_level(out);
    next_members_choose_voters(out, base, wants, &progress);
    choose_primaries(out, &wants->shortages, &progress);
    // A lower minimum applies to this map's shrinks, and a higher one may follow from its
    // promotions.
    progress.changed |= auto_minimum_update(out);
    struct slots_step step = {
        .map = out,
        .wants = wants,
        .was_live = cluster_map_live(base),
        .spared = spared,
        .holders = progress.holders | (progress.restarted & ~progress.suspects),
        .suspects = progress.suspects,
        .trusted = progress.trusted,
        .not_intact = progress.not_intact,
        .compared = suspects_compared(base, wants, progress.suspects, progress.holders),
        .restarted = progress.restarted};
    bool has_new_zones = zones_differ(base, out);
    for (unsigned i = 0; i < out->keyspace_count; i++) {
        if (out->keyspaces[i].keyspace.id >= base->next_keyspace_id) {
            fill_keyspace(out, &out->keyspaces[i]);
            continue;
        }
        progress.placed[i] |= parts(&out->keyspaces[i].keyspace, wants) || has_new_zones ||
                              starts_or_ends_repair(base, out, &out->keyspaces[i]);
        progress.changed |=
            step_slots(&step, &out->keyspaces[i], progress.placed[i], progress.regrouped[i]);
        if (!out->keyspaces[i].keyspace.together && may_be_together(&out->keyspaces[i])) {
            out->keyspaces[i].keyspace.together = true;
            progress.changed = true;
        }
    }
    progress.changed |= auto_minimum_update(out);
    if (!progress.changed || out->epoch > STAMP_EPOCH_MAX)
        cluster_map_release(out);
    else
        shard_epochs_assign(base, out);
    return out->epoch != 0;
}

void next_map_first(struct cluster_id cluster, const struct want_admit *node,
                    enum strategy strategy, uint8_t replication_factor, enum primaries primaries,
                    uint32_t lease_ms, struct cluster_map *out)
{
    out->cluster = cluster;
    out->epoch = 1;
    out->lease_ms = lease_ms != 0 ? lease_ms : LEASE_MS_DEFAULT;
    next_members_add(out, node);
    out->level = node->level;
    out->voters = node_bit(out->nodes[0].id);
    struct change change = {.kind = CHANGE_KEYSPACE_CREATE,
                            .name = KEYSPACE_DEFAULT,
                            .strategy = strategy,
                            .replication_factor = replication_factor,
                            .min_in_sync = 1,
                            .primaries = primaries};
    create_keyspace(out, &change);
    fill_keyspace(out, &out->keyspaces[0]);
    CHECK(cluster_map_check(out) == ERR_OK);
}

static bool is_named(const struct cluster_map *map, const char *name)
{
    return cluster_map_keyspace_named(map, slice_of_text(name)) != NULL ||
           cluster_map_optimistic_named(map, slice_of_text(name)) != NULL;
}

static enum err check_keyspace_change(const struct cluster_map *map, const struct change *change)
{
    // A cluster that grows may be told the usual number before it has so many nodes.
    unsigned factor_max =
        map->node_count > REPLICATION_FACTOR_DEFAULT ? map->node_count : REPLICATION_FACTOR_DEFAULT;
    bool minimum_fits =
        change->min_in_sync == MIN_IN_SYNC_AUTO || change->min_in_sync <= map->node_count;
    if (change->replication_factor > factor_max || !minimum_fits)
        return ERR_INVALID;
    if (change->options.preferred_node != NODE_NONE &&
        cluster_map_node(map, change->options.preferred_node) == NULL)
        return ERR_INVALID;
    if (change->kind == CHANGE_KEYSPACE_CREATE) {
        if (is_named(map, change->name))
            return ERR_EXISTS;
        return map->keyspace_count == KEYSPACES_MAX ? ERR_TOO_LARGE : ERR_OK;
    }
    return cluster_map_keyspace(map, change->keyspace) != NULL ? ERR_OK : ERR_NOT_FOUND;
}

// The node that a change is about; NULL when it is gone, whoever has its number now.
static const struct map_node *node_of(const struct cluster_map *map, const struct change *change)
{
    const struct map_node *node = cluster_map_node(map, change->node);
    bool is_another = node != NULL && change->store_id != 0 && node->store_id != change->store_id;
    return is_another ? NULL : node;
}

// Somebody must stay to take what the node has, and who is down or failed may never be back.
static enum err check_removal(const struct cluster_map *map, const struct map_node *node)
{
    if (node == NULL)
        return ERR_NOT_FOUND;
    if (node->leaving)
        return ERR_OK;
    node_set others = cluster_map_settlers(map) & cluster_map_live(map);
    return (others & ~node_bit(node->id)) != 0 ? ERR_OK : ERR_ILLEGAL;
}

// Whether the map has this very permit, and not another one of its name.
static bool has_permit(const struct cluster_map *map, const struct permit *permit)
{
    const struct permit *named = cluster_map_permit_named(map, slice_of_text(permit->name));
    return named != NULL && permit_is_same(named, permit);
}

static enum err check_permit(const struct cluster_map *map, const struct permit *permit)
{
    if (!permit_is_valid(permit))
        return ERR_INVALID;
    if (has_permit(map, permit))
        return ERR_OK;
    for (unsigned i = 0; i < map->permit_count; i++)
        if (permit_collides(&map->permits[i], permit))
            return ERR_EXISTS;
    return map->permit_count == PERMITS_MAX ? ERR_TOO_LARGE : ERR_OK;
}

static bool has_keyspace(const struct cluster_map *map, uint32_t id)
{
    return cluster_map_keyspace(map, id) != NULL || cluster_map_optimistic(map, id) != NULL;
}

static enum err check_deletion(const struct cluster_map *map, uint32_t id)
{
    const struct map_keyspace *strong = cluster_map_keyspace(map, id);
    if (!has_keyspace(map, id))
        return ERR_NOT_FOUND;
    if (strong != NULL && strcmp(strong->keyspace.name, KEYSPACE_DEFAULT) == 0)
        return ERR_ILLEGAL;
    return ERR_OK;
}

// A lineage changes the IDs of all optimistic replicas, so the cluster must have none yet.
static enum err check_lineage(const struct cluster_map *map, const struct lineage *lineage)
{
    if (!lineage_is_valid(lineage))
        return ERR_INVALID;
    if (lineage_is_restored(&map->lineage))
        return cluster_id_equal(map->lineage.root, lineage->root) ? ERR_OK : ERR_EXISTS;
    return map->optimistic_count == 0 && lineage->epoch == 0 ? ERR_OK : ERR_EXISTS;
}

static bool is_database_taken(const struct cluster_map *map, const struct change *change)
{
    uint32_t holder = 0;
    return change->database.is_set && database_keyspace(map, change->database.value, &holder) &&
           (change->kind != CHANGE_DATABASE || holder != change->keyspace);
}

// Database 0 is always the keyspace `default`.
static enum err check_renumbering(const struct cluster_map *map, uint32_t id)
{
    if (!has_keyspace(map, id))
        return ERR_NOT_FOUND;
    return id != 0 && database_is_possible(map, id) ? ERR_OK : ERR_ILLEGAL;
}

enum err next_map_check_change(const struct cluster_map *map, const struct change *change)
{
    if (change_level(change) > LEVEL_OLDEST && !cluster_map_speaks(map, change_level(change)))
        return ERR_NOT_YET;
    if (is_database_taken(map, change))
        return ERR_EXISTS;
    if (change->kind == CHANGE_DATABASE)
        return check_renumbering(map, change->keyspace);
    if (change->kind == CHANGE_LINEAGE)
        return check_lineage(map, &change->lineage);
    if (change->kind == CHANGE_LEASE || change->kind == CHANGE_PERMIT_REVOKE ||
        change->kind == CHANGE_COUNTERS || change->kind == CHANGE_TIME_LIMIT)
        return ERR_OK;
    if (change->kind == CHANGE_PERMIT_MAKE)
        return check_permit(map, &change->permit);
    if (change->kind == CHANGE_KEYSPACE_DELETE)
        return check_deletion(map, change->keyspace);
    if (change->kind == CHANGE_SIGN_OUT)
        return check_sign_out(map, change);
    if (change->kind == CHANGE_HANDOVER)
        return primary_handover_check(map, change);
    if (change->kind == CHANGE_REMOVE)
        return check_removal(map, node_of(map, change));
    if (change->kind == CHANGE_FAIL || change->kind == CHANGE_RECOVER)
        return node_of(map, change) != NULL ? ERR_OK : ERR_NOT_FOUND;
    if (change->kind == CHANGE_RESUME) {
        const struct optimistic_keyspace *keyspace = cluster_map_optimistic(map, change->keyspace);
        return keyspace != NULL && keyspace->is_first_wins ? ERR_OK : ERR_NOT_FOUND;
    }
    if (change->kind == CHANGE_OPTIMISTIC_CREATE) {
        if (!optimistic_keyspace_is_valid(&change->optimistic))
            return ERR_INVALID;
        uint32_t id = change->optimistic.id;
        if (is_named(map, change->optimistic.name) ||
            (is_inherited(map, &change->optimistic) &&
             (id < map->next_keyspace_id || id > 2 * RAISED_KEYSPACE_ID_MAX)))
            return ERR_EXISTS;
        return map->optimistic_count == OPTIMISTIC_MAX ? ERR_TOO_LARGE : ERR_OK;
    }
    return check_keyspace_change(map, change);
}

// In sync wherever it should be and some live node could bring it there.
static bool is_settled(const struct cluster_map *map, node_id id)
{
    node_set live = cluster_map_live(map);
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++) {
            const struct replica_set *set = &map->keyspaces[i].sets[j];
            if (node_set_has(set->target & ~set->in_sync, id) && (set->in_sync & live) != 0)
                return false;
        }
    }
    return true;
}

bool next_map_satisfies(const struct cluster_map *map, const struct change *change)
{
    const struct map_node *node = node_of(map, change);
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, change->keyspace);
    switch (change->kind) {
    case CHANGE_FAIL:
        return node != NULL && node->state == NODE_FAILED;
    case CHANGE_RECOVER:
        return node != NULL && node->state == NODE_UP && is_settled(map, change->node);
    case CHANGE_REMOVE:
        return node == NULL || node->leaving;
    case CHANGE_STRATEGY:
        return keyspace != NULL && is_placed(&keyspace->keyspace, change) &&
               (!keyspace->keyspace.together || keyspace_has_one_primary(&keyspace->keyspace));
    case CHANGE_KEYSPACE_CREATE:
        return cluster_map_keyspace_named(map, slice_of_text(change->name)) != NULL;
    case CHANGE_OPTIMISTIC_CREATE:
        return cluster_map_optimistic_named(map, slice_of_text(change->optimistic.name)) != NULL;
    case CHANGE_LINEAGE:
        return cluster_id_equal(map->lineage.root, change->lineage.root) &&
               (change->lineage.epoch == 0 || map->lineage.epoch != 0);
    case CHANGE_LEASE:
        return map->lease_ms == change->lease_ms;
    case CHANGE_TIME_LIMIT:
        return cluster_map_time_limit_ms(map) == change->time_limit_ms;
    case CHANGE_SIGN_OUT:
        return is_signed_out(map, change);
    case CHANGE_PERMIT_MAKE:
        return has_permit(map, &change->permit);
    case CHANGE_PERMIT_REVOKE:
        return !has_permit(map, &change->permit);
    case CHANGE_KEYSPACE_DELETE:
        return !has_keyspace(map, change->keyspace);
    case CHANGE_COUNTERS:
        return map->epoch >= change->epoch && map->next_keyspace_id >= change->next_keyspace_id;
    case CHANGE_MIN_IN_SYNC:
    case CHANGE_KEYSPACE_OPTIONS:
        return keyspace != NULL && has_options(&keyspace->keyspace, change);
    case CHANGE_HANDOVER:
        return keyspace != NULL && primary_handover_is_done(keyspace, change->node);
    case CHANGE_RESUME: {
        const struct optimistic_keyspace *resumed = cluster_map_optimistic(map, change->keyspace);
        return resumed != NULL && resumed->log_epoch != change->epoch;
    }
    case CHANGE_DATABASE: {
        uint32_t number = 0;
        return database_number(map, change->keyspace, &number) && number == change->database.value;
    }
    case CHANGE_REGROUP:
        return keyspace != NULL && !cluster_map_is_scattered(map, keyspace);
    case CHANGE_NONE:
    case CHANGE_KIND_COUNT:
        break;
    }
    return false;
}
