#include "core/space/queue_admission.h"

#include "core/space/queue_intake.h"
#include "core/space/space_change.h"
#include "core/space/space_origin.h"

enum {
    PARTS_PER_CALL = 512,
    PASSING_ATTEMPTS_PER_CALL = 128,
    // A write that passes others leaves a gap in the members' version vectors, which every reply
    // carries.
    GAPS_MAX = 64
};

// An earlier part that is still in the queue has been skipped.
static bool follows_skipped(const struct queued_write *write)
{
    for (uint32_t i = 0; i < write->count; i++) {
        const struct queued_part *part = &write->parts[i];
        const struct queued_part *before = queued_part_at(part->key, part->link.previous);
        if (before != NULL && (stamp_compare(before->write->version, part->previous) == 0 ||
                               stamp_compare(before->write->version, part->parent) == 0))
            return true;
    }
    return false;
}

static enum err examine_part(struct space *space, const struct queued_part *part,
                             enum queue_verdict *out)
{
    struct forecast forecast;
    enum outcome outcome = OUTCOME_TENTATIVE;
    enum err error = forecast_make(space, part->key->name, FORECAST_TO_READ, &forecast);
    if (error == ERR_OK)
        error = forecast_find_outcome(space, forecast.first, part->parent, &outcome);
    if (error == ERR_OK && outcome != OUTCOME_TENTATIVE)
        error = forecast_find_outcome(space, forecast.first, part->previous, &outcome);
    enum queue_verdict verdict =
        outcome == OUTCOME_TENTATIVE ? QUEUE_SKIP : queue_intake_check_window(space, &forecast);
    if (verdict > *out)
        *out = verdict;
    forecast_release(&forecast);
    return error;
}

static enum err examine(struct space *space, const struct queued_write *write,
                        enum queue_verdict *out)
{
    enum err error = ERR_OK;
    *out = follows_skipped(write) ? QUEUE_SKIP : QUEUE_ADMIT;
    for (uint32_t i = 0; i < write->count && error == ERR_OK && *out != QUEUE_SKIP; i++)
        if (!knowledge_has(&space->known, write->parts[i].dot))
            error = examine_part(space, &write->parts[i], out);
    return error;
}

// The replica ignores a part that it knows, as it does after a rollback of the device's disk.
static enum err admit(struct space *space, struct effects *effects, struct queued_write *write)
{
    struct queued_operations stored;
    if (!queue_intake_fits(space, write))
        return ERR_BUSY;
    enum err error = write_queue_read(space, write, &stored);
    for (uint32_t i = 0; i < stored.count && error == ERR_OK; i++)
        if (space_apply(space, effects, &stored.parts[i], OPERATION_PUT, SPACE_FROM_SESSION) >=
            SPACE_REFUSED)
            error = ERR_BUSY;
    if (error == ERR_OK)
        write_queue_remove(space, effects, write);
    queued_operations_release(&stored);
    return error;
}

// Only a clone can have used the dot of a queued write that this process has not sent.
static bool reveals_clone(const struct space *space, const struct queued_write *write)
{
    struct dot dot = write->parts[0].dot;
    return !write->is_sent && dot.origin == space->origin && knowledge_has(&space->known, dot);
}

// Frees `write` if the verdict is QUEUE_ADMIT and there is no error.
static enum err try_admit(struct space *space, struct effects *effects, struct queued_write *write,
                          enum queue_verdict *out)
{
    if (reveals_clone(space, write))
        space_lose_origin(space, (struct dot){space->origin, space->next});
    enum err error = space_reissue(space, effects) ? examine(space, write, out) : ERR_BUSY;
    return error == ERR_OK && *out == QUEUE_ADMIT ? admit(space, effects, write) : error;
}

static uint64_t count_gaps(const struct write_queue *queue)
{
    uint64_t gaps = 0;
    for (uint32_t i = 0; i < queue->dots.count; i++)
        gaps += queue->dots.origins[i].count - 1;
    return gaps;
}

// Admitting a write can append its successors to the list.
static enum err admit_independent(struct space *space, struct effects *effects)
{
    struct list *independent = &space->queue.independent;
    struct list *kept = independent; // the last write that stays
    enum err error = ERR_OK;
    for (unsigned i = 0; i < PASSING_ATTEMPTS_PER_CALL && error == ERR_OK &&
                         kept->next != independent && count_gaps(&space->queue) < GAPS_MAX;
         i++) {
        enum queue_verdict verdict = QUEUE_WAIT;
        error =
            try_admit(space, effects, LIST_ITEM(kept->next, struct queued_write, link), &verdict);
        if (verdict != QUEUE_ADMIT)
            kept = kept->next;
    }
    return error;
}

enum err queue_admission_advance(struct space *space, struct effects *effects)
{
    struct queued_write *next = write_queue_after(&space->queue, 0);
    enum queue_verdict verdict = QUEUE_ADMIT;
    enum err error = ERR_OK;
    for (uint32_t parts = 0;
         next != NULL && error == ERR_OK && verdict != QUEUE_WAIT && parts < PARTS_PER_CALL;) {
        struct queued_write *write = next;
        uint32_t count = write->count;
        next = queued_write_next(write);
        error = try_admit(space, effects, write, &verdict);
        if (verdict == QUEUE_ADMIT)
            parts += count;
    }
    return error == ERR_OK && verdict == QUEUE_WAIT ? admit_independent(space, effects) : error;
}
