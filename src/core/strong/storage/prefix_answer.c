#include "core/strong/storage/prefix_answer.h"

#include "base/check.h"
#include "core/map/prefix_runs.h"
#include "core/strong/storage/prefix.h"

#include <stdlib.h>

struct prefix_job {
    uint64_t peer;
    bool is_intact;
    uint32_t keyspace;
    struct slot_set scanned; // the slots whose newest version the digests do not have
    struct record_scan scan;
    struct stamp newest[SLOTS];
};

// What the store has noted about the slots of a job.
struct notes {
    struct slot_set marked;
    bool is_older; // the store was last written before the keyspace was created
    bool is_intact;
    uint8_t lag_limits[SLOTS];
    struct stamp swept[SLOTS];
};

static bool see_record(void *context, struct slice name, const struct record *record,
                       struct slice bytes)
{
    struct prefix_job *job = context;
    struct stamp *newest = &job->newest[store_key_slot(name)];
    (void)bytes;
    if (stamp_compare(record->stamp, *newest) > 0)
        *newest = record->stamp;
    return true;
}

static void read_notes(const struct storage *storage, const struct prefix_job *job,
                       struct notes *out)
{
    struct slot_set default_marked;
    out->is_intact = job->is_intact && lag_note_decode(buf_slice(&storage->lag_note.bytes),
                                                       job->keyspace, out->lag_limits);
    // Every store that has served has a mark for the default keyspace, whose ID is 0. Without that
    // mark, the store may have lost everything instead of being older than this keyspace.
    out->is_older = prefix_read_mark(storage, job->keyspace, &out->marked) == ERR_NOT_FOUND &&
                    prefix_read_mark(storage, 0, &default_marked) == ERR_OK;
    prefix_read_swept(storage, job->keyspace, out->swept);
}

static struct prefix prefix_of(const struct prefix_job *job, const struct notes *notes,
                               const struct digests *digests, unsigned slot)
{
    struct stamp newest = job->newest[slot];
    // A deleted record leaves no version behind, so `swept` has that of the slot's newest delete. A
    // catch-up stores the primary's newest version of any slot there instead. A `swept` above all
    // writes that this store knows may therefore be too high for this slot.
    bool is_estimate = notes->swept[slot].counter > newest.counter;
    struct stamp greatest =
        stamp_compare(notes->swept[slot], newest) > 0 ? notes->swept[slot] : newest;
    // A copy has no gaps if it has served the slot, or if it has none of the slot's writes because
    // it was last written before the keyspace existed.
    bool has_served_slot = slot_set_has(&notes->marked, slot);
    bool predates_keyspace = notes->is_older && stamp_is_zero(greatest);
    if (!has_served_slot && !predates_keyspace)
        return (struct prefix){.exists = false};
    // The digests keep only the counter of a version, so the ID is dropped from `swept` too. The
    // versions of one slot differ in their counters, unless they are from store format 2. Beside a
    // replica that has scanned the slot and reports an ID, an equal copy then looks shorter. That
    // can cost a needless catch-up, but never makes a copy seem to have a write that it lacks.
    if (!slot_set_has(&job->scanned, slot))
        greatest.id = 0;
    bool has_digest = digests != NULL && digests_are_certain(digests, slot);
    return (struct prefix){.greatest = greatest,
                           .digest = has_digest ? digests->sums[slot] : 0,
                           .exists = true,
                           .is_intact = notes->is_intact,
                           .lag_limit = notes->is_intact ? notes->lag_limits[slot] : 0,
                           .has_digest = has_digest,
                           .is_estimate = is_estimate};
}

static void send_answer(const struct storage *storage, struct effects *effects,
                        const struct prefix_job *job, bool is_readable)
{
    const struct digests *digests = digests_find(storage, job->keyspace);
    struct notes *notes = memory_zeroed(1, sizeof *notes);
    struct prefix_runs runs = {0};
    struct buf bytes;
    buf_init(&bytes, MEMBER_MESSAGE_BYTES_MAX);
    read_notes(storage, job, notes);
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        struct prefix prefix = {.exists = false};
        if (is_readable || !slot_set_has(&job->scanned, slot))
            prefix = prefix_of(job, notes, digests, slot);
        prefix_runs_append(&runs, &prefix, 1);
    }
    prefix_runs_encode(&bytes, &runs);
    struct message answer = {.kind = MESSAGE_SLOT_PREFIXES,
                             .slot_prefixes = {job->keyspace, buf_slice(&bytes)}};
    effects_send(effects, job->peer, 0, &answer);
    buf_release(&bytes);
    prefix_runs_release(&runs);
    free(notes);
}

void prefix_answer_tick(struct storage *storage, struct effects *effects)
{
    struct prefix_job *job = storage->prefix_job;
    if (job == NULL)
        return;
    const struct record_visitor visitor = {
        .slots = &job->scanned, .stored = see_record, .skips_values = true, .context = job};
    struct budget budget = budget_begin(storage->local->progress);
    enum scan_result result = slot_set_is_empty(&job->scanned)
                                  ? SCAN_FINISHED
                                  : record_scan_step(&job->scan, storage, &visitor, &budget);
    if (result == SCAN_PAUSED) {
        effects_wake(effects, effects->now_us);
        return;
    }
    send_answer(storage, effects, job, result == SCAN_FINISHED);
    free(storage->prefix_job);
    storage->prefix_job = NULL;
}

void prefix_answer_begin(struct storage *storage, struct effects *effects, uint64_t peer,
                         const struct message_prefix_want *want, bool is_intact)
{
    // One answer covers all slots, so a valid request begins at slot 0.
    if (want->keyspace > UINT32_MAX || want->slot != 0 || storage->prefix_job != NULL)
        return;
    struct prefix_job *job = memory_zeroed(1, sizeof *job);
    job->peer = peer;
    job->is_intact = is_intact;
    job->keyspace = (uint32_t)want->keyspace;
    const struct digests *digests = digests_find(storage, job->keyspace);
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        if (digests != NULL && digests_know_newest(digests, slot))
            job->newest[slot].counter = digests->newest[slot];
        else
            slot_set_add(&job->scanned, slot);
    }
    record_scan_begin(&job->scan, job->keyspace, RECORD_KIND_COUNT - 1);
    storage->prefix_job = job;
    prefix_answer_tick(storage, effects);
}
