#include "core/strong/catch_up/promotion.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/strong/catch_up/catch_up.h"

#include <stdlib.h>

// After an idle period, catch-up may exceed its rate limit by this much time's worth of bytes.
enum { BURST_US = 100 * 1000 };

struct deferral {
    uint64_t min_us;
    uint64_t max_us;
};

static const struct deferral USUAL_DEFERRAL = {1000000, 10000000};
// For a shard whose writes wait for the promotion.
static const struct deferral URGENT_DEFERRAL = {50000, 500000};

void promotions_release(struct promotions *promotions)
{
    for (unsigned i = 0; i < promotions->count; i++)
        free(promotions->synced[i]);
    promotions->count = 0;
}

static struct synced_slots *find(const struct promotions *promotions, uint32_t keyspace)
{
    for (unsigned i = 0; i < promotions->count; i++)
        if (promotions->synced[i]->keyspace == keyspace)
            return promotions->synced[i];
    return NULL;
}

static bool is_synced(const struct catch_up *catch_up, uint32_t keyspace, unsigned slot,
                      uint64_t join_epoch)
{
    const struct synced_slots *synced = find(&catch_up->promotions, keyspace);
    // A catch-up from an earlier join lacks the writes made between the two joins.
    return synced != NULL && synced->join_epochs[slot] == join_epoch;
}

void promotion_on_map(struct catch_up *catch_up)
{
    const struct cluster_map *map = &catch_up->local->agreement->map;
    struct promotions *promotions = &catch_up->promotions;
    unsigned kept = 0;
    for (unsigned i = 0; i < promotions->count; i++) {
        if (cluster_map_keyspace(map, promotions->synced[i]->keyspace) != NULL)
            promotions->synced[kept++] = promotions->synced[i];
        else
            free(promotions->synced[i]);
    }
    promotions->count = kept;
    promotions->is_learner = catch_up->local->live &&
                             node_set_has(local_learners(catch_up->local), catch_up->local->self);
}

bool promotion_is_pending(const struct catch_up *catch_up, uint32_t keyspace, uint16_t slot)
{
    const struct replica_set *set = local_slot(catch_up->local, keyspace, slot);
    return catch_up->local->live && set != NULL &&
           node_set_has(set->joining, catch_up->local->self) && set->primary != NODE_NONE &&
           !is_synced(catch_up, keyspace, slot, set->join_epoch);
}

// A promotion waits for as long as the catch-up has lasted so far. The intervals between the maps
// thus double, whatever the speed of the disks and links.
static void defer_promotion(struct promotions *promotions, uint64_t now_us,
                            struct deferral deferral)
{
    if (promotions->first_synced_us == 0)
        promotions->first_synced_us = now_us;
    uint64_t wait_us = now_us - promotions->first_synced_us;
    if (wait_us < deferral.min_us)
        wait_us = deferral.min_us;
    if (wait_us > deferral.max_us)
        wait_us = deferral.max_us;
    if (promotions->due_us == 0 || now_us + wait_us < promotions->due_us)
        promotions->due_us = now_us + wait_us;
}

void promotion_on_synced(struct catch_up *catch_up, uint64_t now_us, uint32_t keyspace,
                         const struct slot_set *slots, uint64_t join_epoch)
{
    struct promotions *promotions = &catch_up->promotions;
    struct synced_slots *synced = find(promotions, keyspace);
    if (synced == NULL) {
        CHECK(promotions->count < KEYSPACES_MAX);
        synced = memory_zeroed(1, sizeof *synced);
        synced->keyspace = keyspace;
        promotions->synced[promotions->count++] = synced;
    }
    for (unsigned slot = slot_set_next(slots, 0); slot < SLOTS;
         slot = slot_set_next(slots, slot + 1))
        synced->join_epochs[slot] = join_epoch;
    slot_set_unite(&synced->deferred, slots);
    const struct cluster_map *map = &catch_up->local->agreement->map;
    const struct map_keyspace *placement = cluster_map_keyspace(map, keyspace);
    const struct replica_set *set = map_keyspace_slot(placement, (uint16_t)slot_set_next(slots, 0));
    bool accepts_writes = cluster_map_has_min_in_sync(map, &placement->keyspace, set);
    defer_promotion(promotions, now_us, accepts_writes ? USUAL_DEFERRAL : URGENT_DEFERRAL);
}

void promotion_continue(struct catch_up *catch_up, struct effects *effects, bool is_idle)
{
    struct promotions *promotions = &catch_up->promotions;
    if (is_idle)
        promotions->first_synced_us = 0;
    if (promotions->due_us == 0)
        return;
    if (!is_idle && effects->now_us < promotions->due_us && RULE(DEFER_PROMOTIONS)) {
        effects_wake(effects, promotions->due_us);
        return;
    }
    promotions->due_us = 0;
    for (unsigned i = 0; i < promotions->count; i++)
        slot_set_clear(&promotions->synced[i]->deferred);
    catch_up->replication->wants_changed = true;
}

// `paced_us` advances by the time that the bytes would take at the rate limit.
void promotion_pace(struct catch_up *catch_up, uint64_t now_us, size_t bytes)
{
    struct promotions *promotions = &catch_up->promotions;
    if (catch_up->sync_bytes_per_s == 0)
        return;
    promotions->paced_us =
        latest_us(promotions->paced_us, now_us > BURST_US ? now_us - BURST_US : 0, 0) +
        (uint64_t)bytes * 1000000 / catch_up->sync_bytes_per_s;
}

// Builds the next request to add this node to in-sync sets. One request covers the slots whose
// completed catch-up began in the same epoch; this function picks the lowest such epoch above
// `after_epoch`. Returns false if there is none.
static bool next_promotion(const struct catch_up *catch_up, const struct map_keyspace *keyspace,
                           struct want_promote *promote, uint64_t after_epoch)
{
    const struct synced_slots *synced = find(&catch_up->promotions, keyspace->keyspace.id);
    if (synced == NULL || !local_is_learner(catch_up->local, keyspace))
        return false;
    uint64_t lowest = UINT64_MAX;
    slot_set_clear(&promote->slots);
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        const struct replica_set *set = map_keyspace_slot(keyspace, (uint16_t)slot);
        if (!node_set_has(set->joining, catch_up->local->self))
            continue;
        bool is_candidate = set->join_epoch > after_epoch && set->join_epoch <= lowest;
        if (!is_candidate || synced->join_epochs[slot] != set->join_epoch ||
            slot_set_has(&synced->deferred, slot))
            continue;
        if (set->join_epoch < lowest)
            slot_set_clear(&promote->slots);
        lowest = set->join_epoch;
        slot_set_add(&promote->slots, slot);
    }
    promote->join_epoch = lowest;
    return lowest != UINT64_MAX;
}

void promotion_wants(const struct catch_up *catch_up, struct wants *out)
{
    const struct cluster_map *map = &catch_up->local->agreement->map;
    // A promoted replica that is full would stop the writes to its slots (rule 77).
    if (!catch_up->promotions.is_learner ||
        !copy_space_permits_promotion(&catch_up->space, catch_up->storage))
        return;
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        struct want_promote promote = {.keyspace = map->keyspaces[i].keyspace.id,
                                       .node = catch_up->local->self,
                                       .incarnation =
                                           catch_up->local->agreement->identity.incarnation};
        for (uint64_t epoch = 0; next_promotion(catch_up, &map->keyspaces[i], &promote, epoch);
             epoch = promote.join_epoch)
            wants_add_promote(out, &promote);
    }
}
