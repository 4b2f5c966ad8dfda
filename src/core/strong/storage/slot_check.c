#include "core/strong/storage/slot_check.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/strong/storage/damage.h"
#include "core/strong/storage/key_counts.h"
#include "core/strong/storage/lost_record.h"
#include "core/strong/storage/slot_sizes.h"

void slot_check_begin(const struct storage *storage, struct tally *tally, uint32_t keyspace,
                      const struct slot_set *slots, unsigned first)
{
    tally_begin(tally, keyspace, slots, first, key_counts_flushed(storage, keyspace));
    record_scan_begin(&tally->scan, keyspace, RECORD_KIND_COUNT - 1);
}

// A running tally may have counted a record that the disk has lost since, so it is not used.
void slot_check_request_reset(struct storage *storage, struct digests *digests,
                              const struct slot_set *slots, enum slot_health health)
{
    CHECK(slot_health_replaces_digest(health));
    for (unsigned slot = 0; slot_set_find(slots, &slot); slot++)
        damage_move(storage, digests, slot, health);
    slot_set_unite(&digests->to_check, slots);
    if (storage->check.keyspace == digests->keyspace)
        slot_set_subtract(&storage->check.slots, slots);
}

// Compares what a check has found in one slot with the slot's digest, and updates its health.
static void judge(struct storage *storage, struct digests *digests, unsigned slot,
                  const struct slot_tally *found)
{
    enum slot_health health = slot_health_of(&digests->health, slot);
    bool is_damaged = health != SLOT_INTACT;
    bool matches = found->sum == digests->sums[slot];
    // A slot without a digest, or one whose digest is given up, takes the sum of its records. That
    // sum would include any damage, so it counts only after another replica has confirmed it.
    if (slot >= digests->built || (!matches && slot_health_replaces_digest(health))) {
        digests->sums[slot] = found->sum;
        digests_set_size(digests, slot, found->size);
        digests_unconfirm(digests, slot);
        storage->needs_comparison = true;
        matches = true;
    }
    if (slot_health_replaces_digest(health)) {
        damage_move(storage, digests, slot, SLOT_INTACT);
    } else if (!matches && !is_damaged && RULE(CHECK_DIGEST)) {
        damage_mark(storage, digests, slot);
    } else if (matches && is_damaged && !slot_set_has(&digests->unconfirmed, slot)) {
        // Only a confirmed digest proves a repair. An unconfirmed one may include the damage.
        integrity_report(&storage->integrity, INTEGRITY_REPAIRED, digests->keyspace, slot);
        damage_move(storage, digests, slot, SLOT_INTACT);
    }
}

// The scrub's tally can be old, so it only requests a check of the slots that look wrong.
static void finish(struct storage *storage, struct effects *effects, struct digests *digests,
                   struct tally *tally)
{
    struct slot_loss losses[TALLY_SLOTS] = {0}; // of the slots whose loss is accepted
    for (unsigned slot = 0; slot_set_find(&tally->slots, &slot); slot++) {
        const struct slot_tally *found = &tally->of[slot % TALLY_SLOTS];
        if (tally == &storage->check) {
            // The difference to the digest is the sum over the lost records, so it is taken before
            // `judge` replaces the digest.
            if (slot_health_of(&digests->health, slot) == SLOT_ACCEPTING)
                losses[slot % TALLY_SLOTS] = (struct slot_loss){
                    digests->sums[slot] - found->sum, key_counts_missing(storage, tally, slot)};
            judge(storage, digests, slot, found);
            if (found->lost > 0 && slot_set_has(&digests->health.damaged, slot))
                slot_health_isolate(&digests->health, slot);
            if (slot == digests->built)
                digests->built++;
        } else if (found->sum != digests->sums[slot]) {
            slot_set_add(&digests->to_check, slot);
            storage->needs_tick = true;
        }
        // The counts and sizes below are corrected only from records that match the digest.
        if (found->sum != digests->sums[slot])
            slot_set_remove(&tally->slots, slot);
    }
    key_counts_correct(storage, tally);
    slot_sizes_correct(storage, digests, tally);
    for (unsigned slot = 0; slot_set_find(&tally->slots, &slot); slot++)
        if (losses[slot % TALLY_SLOTS].missing != 0)
            lost_records_declare(storage, effects, digests->keyspace, slot,
                                 &losses[slot % TALLY_SLOTS]);
}

struct check_step {
    struct tally *tally;
    struct integrity *integrity;
};

static void visit_checked_record(void *context, struct slice name, const struct txn_former *version)
{
    const struct check_step *step = context;
    tally_count(step->tally, name, version, 1);
    if (version_is_lost(version->stamp))
        (void)lost_table_put(&step->integrity->lost, name, version->stamp.id);
}

bool slot_check_step(struct storage *storage, struct effects *effects, struct tally *tally,
                     struct budget *budget)
{
    struct digests *digests = digests_find(storage, tally->keyspace);
    struct check_step step = {tally, &storage->integrity};
    const struct record_visitor visitor = {
        .slots = &tally->slots, .queued = visit_checked_record, .context = &step};
    tally->is_running = digests != NULL &&
                        record_scan_step(&tally->scan, storage, &visitor, budget) != SCAN_FINISHED;
    if (digests != NULL && !tally->is_running) {
        lost_records_review(storage, effects, tally);
        finish(storage, effects, digests, tally);
        if (digests->is_changed)
            (void)effects_token(effects, EFFECT_DATA);
    }
    lost_records_replace(storage, effects);
    return !tally->is_running;
}

enum urgency { OF_DAMAGE, OF_FIRST_DIGESTS, OF_REQUEST, URGENCY_COUNT };

static bool begin_check(struct storage *storage, struct digests *digests, enum urgency urgency)
{
    if (urgency == OF_FIRST_DIGESTS) {
        if (digests->built == SLOTS)
            return false;
        slot_check_begin(storage, &storage->check, digests->keyspace, NULL, digests->built);
    } else {
        if (slot_set_is_empty(&digests->to_check))
            return false;
        struct slot_set slots = digests->to_check;
        unsigned first = 0;
        if (urgency == OF_DAMAGE)
            slot_set_intersect(&slots, &digests->health.damaged);
        if (!slot_set_find(&slots, &first))
            return false;
        slot_check_begin(storage, &storage->check, digests->keyspace, &slots, first);
    }
    slot_set_subtract(&digests->to_check, &storage->check.slots);
    return true;
}

static bool begin_next(struct storage *storage)
{
    for (enum urgency urgency = OF_DAMAGE; urgency < URGENCY_COUNT; urgency++)
        for (struct digests *digests = NULL; (digests = digests_next(storage, digests)) != NULL;)
            if (begin_check(storage, digests, urgency))
                return true;
    return false;
}

void slot_checks_run(struct storage *storage, struct effects *effects)
{
    if (storage->local->self == NODE_NONE)
        return;
    lost_records_replace(storage, effects);
    if (slot_checks_are_idle(storage) || (!storage->check.is_running && !begin_next(storage)))
        return;
    struct budget budget = budget_begin(storage->local->progress);
    bool has_more = true;
    while (has_more && slot_check_step(storage, effects, &storage->check, &budget))
        has_more = begin_next(storage);
    effects_wake(effects, effects->now_us);
}

bool slot_checks_are_idle(const struct storage *storage)
{
    for (struct digests *digests = NULL; (digests = digests_next(storage, digests)) != NULL;)
        if (digests->built < SLOTS || !slot_set_is_empty(&digests->to_check))
            return false;
    return !storage->check.is_running;
}
