// Leftovers: certificates that no joiner needs any more, and data of slots that moved away.
//
// A slot is swept some time after it was named, when the map lets it, and after all that was
// written before the map is durable: a scan does not show what is still queued. A key with a
// flight is never touched: its write may be queued behind what the store shows.

#include "core/strong/cleanup/sweep.h"

#include "base/check.h"
#include "core/strong/cleanup/leftovers.h"
#include "core/strong/storage/prefix.h"
#include "core/strong/storage/slot_check.h"

enum {
    SLOTS_PER_TICK = 64,
    STEP_INTERVAL_US = 5 * 1000,
    SWEEP_INTERVAL_US = 20 * 1000,
    ASK_AGAIN_US = 2 * 1000 * 1000
};

static void sweep_add(struct cleanup *cleanup, uint32_t keyspace, unsigned slot)
{
    unsigned at = 0;
    while (at < cleanup->sweep_count && cleanup->sweeps[at].keyspace != keyspace)
        at++;
    if (at == KEYSPACES_MAX)
        return;
    if (at == cleanup->sweep_count) {
        cleanup->sweeps[at] = (struct sweep){.keyspace = keyspace};
        cleanup->sweep_count++;
    }
    slot_set_add(&cleanup->sweeps[at].slots, slot);
}

// The slots of a keyspace that this node may have data of. Before the first map after a start: all,
// for there may be leftovers that were not swept.
static struct holding *holding_of(struct cleanup *cleanup, uint32_t keyspace)
{
    unsigned at = 0;
    while (at < cleanup->holding_count && cleanup->holdings[at].keyspace != keyspace)
        at++;
    if (at == cleanup->holding_count) {
        CHECK(at < KEYSPACES_MAX);
        cleanup->holdings[at].keyspace = keyspace;
        memset(&cleanup->holdings[at].slots, 0xff, sizeof cleanup->holdings[at].slots);
        cleanup->holding_count++;
    }
    return &cleanup->holdings[at];
}

// Data of slots that this node holds no more, by the newest map, is to be swept.
static void sweep_keyspace_on_map(struct cleanup *cleanup, const struct map_keyspace *keyspace)
{
    struct holding *holding = holding_of(cleanup, keyspace->keyspace.id);
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        const struct replica_set *set = map_keyspace_slot(keyspace, (uint16_t)slot);
        bool holds = node_set_has(set->in_sync | set->joining | set->target, cleanup->local->self);
        bool held = slot_set_has(&holding->slots, slot);
        if (holds == held)
            continue;
        if (holds) {
            slot_set_add(&holding->slots, slot);
        } else {
            sweep_add(cleanup, holding->keyspace, slot);
            slot_set_remove(&holding->slots, slot);
        }
    }
}

void sweep_on_map(struct cleanup *cleanup)
{
    const struct cluster_map *map = &cleanup->local->agreement->map;
    unsigned kept = 0;
    for (unsigned i = 0; i < cleanup->holding_count; i++)
        if (cluster_map_keyspace(map, cleanup->holdings[i].keyspace) != NULL)
            cleanup->holdings[kept++] = cleanup->holdings[i];
    cleanup->holding_count = kept;
    kept = 0;
    for (unsigned i = 0; i < cleanup->sweep_count; i++)
        if (cluster_map_keyspace(map, cleanup->sweeps[i].keyspace) != NULL)
            cleanup->sweeps[kept++] = cleanup->sweeps[i];
    cleanup->sweep_count = kept;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        sweep_keyspace_on_map(cleanup, &map->keyspaces[i]);
    successor_check_on_map(&cleanup->successor_check);
    cleanup->ask_again_us = 0;
}

// --- sweeping

static bool is_due(const struct cleanup *cleanup, uint32_t keyspace, unsigned slot)
{
    if (!local_holds(cleanup->local, keyspace, slot))
        return successor_check_allows(&cleanup->successor_check, keyspace, slot);
    return local_is_in_sync(cleanup->local, keyspace, slot) &&
           local_slot(cleanup->local, keyspace, (uint16_t)slot)->joining == 0;
}

static bool ask_about_keyspace(struct cleanup *cleanup, struct effects *effects,
                               struct sweep *sweep)
{
    struct slot_set slots = sweep->slots;
    slot_set_subtract(&slots, &holding_of(cleanup, sweep->keyspace)->slots);
    slot_set_subtract(&slots, &sweep->asked);
    bool has_begun =
        successor_check_begin(&cleanup->successor_check, effects, sweep->keyspace, &slots);
    slot_set_unite(&sweep->asked, &slots);
    return has_begun;
}

// Each round asks about all moved slots that are left, so a refused slot delays no other.
static void ask_successors(struct cleanup *cleanup, struct effects *effects)
{
    if (successor_check_continue(&cleanup->successor_check, effects) ||
        effects->now_us < cleanup->ask_again_us)
        return;
    for (unsigned i = 0; i < cleanup->sweep_count; i++)
        if (ask_about_keyspace(cleanup, effects, &cleanup->sweeps[i]))
            return;
    for (unsigned i = 0; i < cleanup->sweep_count; i++)
        slot_set_clear(&cleanup->sweeps[i].asked);
    cleanup->ask_again_us = effects->now_us + ASK_AGAIN_US;
}

static void begin_slots(struct cleanup *cleanup, const struct sweep *sweep)
{
    unsigned count = 0;
    cleanup->swept = (struct sweep){.keyspace = sweep->keyspace};
    for (unsigned slot = 0; count < SLOTS_PER_TICK && slot_set_find(&sweep->slots, &slot); slot++) {
        if (is_due(cleanup, sweep->keyspace, slot)) {
            slot_set_add(&cleanup->swept.slots, slot);
            count++;
        }
    }
    cleanup->is_sweeping = count > 0;
    record_scan_begin(&cleanup->sweep_scan, sweep->keyspace, RECORD_KIND_COUNT - 1);
}

// The digest of an emptied slot is zero, unless the slot was damaged.
static void forget_slots(struct cleanup *cleanup, struct effects *effects)
{
    uint32_t keyspace = cleanup->swept.keyspace;
    struct digests *digests = digests_find(cleanup->storage, keyspace);
    struct slot_set damaged = {0};
    for (unsigned slot = 0; slot_set_find(&cleanup->swept.slots, &slot); slot++) {
        if (local_holds(cleanup->local, keyspace, slot))
            continue;
        prefix_forget(cleanup->storage, effects, keyspace, (uint16_t)slot);
        slot_set_put(&damaged, slot, digests != NULL && digests->sums[slot] != 0);
    }
    if (!slot_set_is_empty(&damaged))
        slot_check_request_reset(cleanup->storage, digests, &damaged, SLOT_RECOUNTING);
}

static void finish_slots(struct cleanup *cleanup, struct effects *effects)
{
    unsigned kept = 0;
    forget_slots(cleanup, effects);
    for (unsigned i = 0; i < cleanup->sweep_count; i++) {
        if (cleanup->sweeps[i].keyspace == cleanup->swept.keyspace)
            slot_set_subtract(&cleanup->sweeps[i].slots, &cleanup->swept.slots);
        if (!slot_set_is_empty(&cleanup->sweeps[i].slots))
            cleanup->sweeps[kept++] = cleanup->sweeps[i];
    }
    cleanup->sweep_count = kept;
    cleanup->is_sweeping = false;
}

void sweep_tick(struct cleanup *cleanup, struct effects *effects)
{
    if (!cleanup->local->live || cleanup->storage->durable_token < cleanup->sweep_token)
        return;
    for (unsigned i = 0; i < cleanup->sweep_count && !cleanup->is_sweeping; i++)
        begin_slots(cleanup, &cleanup->sweeps[i]);
    if (!cleanup->is_sweeping) {
        ask_successors(cleanup, effects);
        return;
    }
    if (!background_yields(&cleanup->storage->background, effects->now_us, &cleanup->swept_us) &&
        leftovers_remove(cleanup, effects))
        finish_slots(cleanup, effects);
    if (cleanup->sweep_count > 0)
        effects_wake(effects, effects->now_us +
                                  (cleanup->is_sweeping ? STEP_INTERVAL_US : SWEEP_INTERVAL_US));
}
