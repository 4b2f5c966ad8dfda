#include "core/strong/repair/scrub.h"

#include "core/strong/storage/key_index.h"
#include "core/strong/storage/slot_check.h"

#define HOUR_US (UINT64_C(3600) * 1000 * 1000)
#define INTERVAL_US (24 * HOUR_US)
// A scrub that would not finish in this time is limited only by its share of the CPU.
#define DURATION_US (20 * HOUR_US)

enum {
    FIRST_US = 60 * 1000 * 1000,
    WINDOWS = SLOTS / TALLY_SLOTS,
    TIME_PER_WORK = 100, // a scrub takes at most 1 % of the event loop's time
    US_PER_BYTE = 2,     // and reads 500 KB per second
    BURST_US = 2 * 1000 * 1000,
    PAUSE_MAX_US = 20 * 1000 * 1000,
    WAIT_US = 5 * 1000 // for the disk
};

void scrub_init(struct scrub *scrub, struct catch_up *catch_up)
{
    *scrub = (struct scrub){.catch_up = catch_up};
}

void scrub_release(struct scrub *scrub)
{
    index_check_release(&scrub->indexes);
}

static const struct cluster_map *map_of(const struct scrub *scrub)
{
    return &scrub->catch_up->local->agreement->map;
}

void scrub_on_map(struct scrub *scrub, struct effects *effects)
{
    const struct local_node *local = scrub->catch_up->local;
    const struct cluster_map *map = map_of(scrub);
    node_set absent = local_learners(local);
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].state != NODE_UP)
            absent |= node_bit(map->nodes[i].id);
    if (scrub->next_us == 0)
        scrub->next_us = effects->now_us + FIRST_US;
    // This node's copy matters more once another member lacks its own.
    node_set newly_absent = absent & ~scrub->absent & ~node_bit(local->self);
    if (local->live && newly_absent != 0)
        scrub->next_us = effects->now_us;
    scrub->absent = absent;
}

// --- the phases

// Moves to the keyspace with the lowest ID that is at least `least`. Returns false if there is
// none.
static bool seek_keyspace(struct scrub *scrub, uint64_t least)
{
    const struct map_keyspace *found = cluster_map_keyspace_from(map_of(scrub), least);
    scrub->keyspace = found != NULL ? found->keyspace.id : UINT32_MAX;
    scrub->windows = 0;
    return found != NULL;
}

static void begin_window(struct scrub *scrub)
{
    struct storage *storage = scrub->catch_up->storage;
    slot_check_begin(storage, &storage->scrub, scrub->keyspace, NULL,
                     (scrub->first_window + scrub->windows) % WINDOWS * TALLY_SLOTS);
}

static void begin(struct scrub *scrub, struct effects *effects, bool is_urgent)
{
    scrub->catch_up->storage->integrity.scrubs_started++;
    scrub->catch_up->storage->integrity.scrub_percent = 0;
    scrub->phase = SCRUB_RECORDS;
    scrub->is_urgent = is_urgent;
    scrub->began_us = effects->now_us;
    scrub->next_us = effects->now_us + INTERVAL_US;
    // A random start lets a node that restarts often still cover all slots over time.
    scrub->first_window = (unsigned)rng_below(&scrub->catch_up->rng, WINDOWS);
    scrub->units = 0;
    (void)seek_keyspace(scrub, 0);
    begin_window(scrub);
}

void scrub_start(struct scrub *scrub, struct effects *effects)
{
    begin(scrub, effects, true);
    effects_wake(effects, effects->now_us);
}

static void begin_indexes(struct scrub *scrub, struct effects *effects, uint64_t least)
{
    scrub->phase = seek_keyspace(scrub, least) ? SCRUB_INDEXES : SCRUB_TABLES;
    if (scrub->phase == SCRUB_INDEXES)
        index_check_begin(&scrub->indexes, scrub->keyspace);
    else
        table_check_begin(&scrub->tables, effects);
}

static void finish_window(struct scrub *scrub, struct effects *effects)
{
    struct digests *digests = digests_find(scrub->catch_up->storage, scrub->keyspace);
    scrub->units++;
    if (++scrub->windows == WINDOWS && digests != NULL)
        slot_set_fill(&digests->to_compare);
    if (scrub->windows < WINDOWS || seek_keyspace(scrub, (uint64_t)scrub->keyspace + 1))
        begin_window(scrub);
    else
        begin_indexes(scrub, effects, 0);
}

// Returns whether the step has finished a part of the scrub.
static bool step(struct scrub *scrub, struct effects *effects, struct budget *budget)
{
    struct storage *storage = scrub->catch_up->storage;
    if (scrub->phase == SCRUB_RECORDS &&
        slot_check_step(storage, effects, &storage->scrub, budget)) {
        finish_window(scrub, effects);
    } else if (scrub->phase == SCRUB_INDEXES &&
               (cluster_map_keyspace(map_of(scrub), scrub->keyspace) == NULL ||
                index_check_step(&scrub->indexes, storage, effects, budget))) {
        scrub->units += WINDOWS;
        begin_indexes(scrub, effects, (uint64_t)scrub->keyspace + 1);
    } else if (scrub->phase == SCRUB_TABLES &&
               table_check_step(&scrub->tables, storage, effects, budget)) {
        storage->integrity.unrepaired_pairs = scrub->tables.unrepaired;
        scrub->awaits_optimistic |= scrub->is_urgent || scrub->tables.has_lost_optimistic;
        scrub->phase = SCRUB_REPAIRS;
        // A damaged index entry has just been removed, so another pass over the records restores
        // it.
        if (scrub->tables.removed > 0)
            begin_indexes(scrub, effects, 0);
        else
            key_index_set_gaps(storage, effects, false);
    } else {
        return false;
    }
    return true;
}

static bool has_work_left(const struct storage *storage)
{
    for (struct digests *digests = NULL; (digests = digests_next(storage, digests)) != NULL;)
        if (!slot_set_is_empty(&digests->to_compare))
            return true;
    return !slot_checks_are_idle(storage) ||
           storage->integrity.damaged_slots > storage->integrity.stalled_slots;
}

// --- pacing

static unsigned percent_of(const struct scrub *scrub)
{
    unsigned units = scrub->units;
    struct slice at = record_scan_position(&scrub->indexes.scan);
    if (scrub->phase == SCRUB_INDEXES)
        units += store_key_kind(at) == RECORD_KEY ? store_key_slot(at) / TALLY_SLOTS : WINDOWS;
    // Each keyspace counts WINDOWS units for its records, and as many for its indexes.
    unsigned all_units = 2u * WINDOWS * map_of(scrub)->keyspace_count + 1;
    unsigned percent = 100 * units / all_units;
    return percent < 100 ? percent : 99;
}

static void pace(struct scrub *scrub, uint64_t now_us, const struct budget *budget)
{
    progress_report(budget->progress);
    // A scrub that is behind its schedule ignores the disk's limit, but never that of the CPU.
    bool is_late = now_us - scrub->began_us > DURATION_US / 100 * (percent_of(scrub) + 1);
    uint64_t work_us = progress_work_us(budget->progress) - budget->began_us;
    uint64_t pause_for_cpu_us = work_us * TIME_PER_WORK;
    uint64_t pause_for_disk_us = is_late ? 0 : budget->bytes * US_PER_BYTE;
    uint64_t pause_us = latest_us(pause_for_cpu_us, pause_for_disk_us, 0);
    scrub->paced_us = latest_us(scrub->paced_us, now_us > BURST_US ? now_us - BURST_US : 0, 0) +
                      (pause_us < PAUSE_MAX_US ? pause_us : PAUSE_MAX_US);
}

static void work(struct scrub *scrub, struct effects *effects)
{
    struct integrity *integrity = &scrub->catch_up->storage->integrity;
    if (!scrub->is_urgent && effects->now_us < scrub->paced_us) {
        effects_wake(effects, scrub->paced_us);
        return;
    }
    struct budget budget = budget_begin(scrub->catch_up->local->progress);
    while (step(scrub, effects, &budget))
        budget_charge(&budget, 0);
    if (!scrub->is_urgent)
        pace(scrub, effects->now_us, &budget);
    integrity->scrubbed_bytes += budget.bytes;
    integrity->scrub_percent = percent_of(scrub);
    effects_wake(effects, effects->now_us + (budget.items > 0 ? 0 : WAIT_US));
}

void scrub_continue(struct scrub *scrub, struct effects *effects)
{
    struct storage *storage = scrub->catch_up->storage;
    if (!storage->local->live)
        return;
    if (storage->needs_scrub && (scrub->phase == SCRUB_IDLE || !scrub->is_urgent))
        begin(scrub, effects, true);
    else if (scrub->phase == SCRUB_IDLE && effects->now_us >= scrub->next_us)
        begin(scrub, effects, false);
    storage->needs_scrub = false;
    if (scrub->phase != SCRUB_IDLE && scrub->phase != SCRUB_REPAIRS)
        work(scrub, effects);
    if (scrub->phase == SCRUB_REPAIRS && !scrub->awaits_optimistic && !has_work_left(storage)) {
        storage->integrity.scrubs_finished = storage->integrity.scrubs_started;
        scrub->phase = SCRUB_IDLE;
    }
}
