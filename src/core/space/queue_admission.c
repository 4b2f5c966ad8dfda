#include "core/space/queue_admission.h"

#include "core/space/checkpoint.h"
#include "core/space/queue_intake.h"
#include "core/space/space_change.h"
#include "core/space/space_origin.h"

enum {
    PARTS_PER_CALL = 512,
    // A member has usually decided a write that was sent ahead, so the write only leaves the queue.
    SENT_PARTS_PER_CALL = 8192,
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

// The replica would keep no value of a write that a hidden decision supersedes, but reads need it
// until the next checkpoint (rule R42).
static enum err check_hidden_decision(struct space *space, const struct queued_part *part,
                                      enum queue_verdict *out)
{
    if (!checkpoint_is_awaited(space))
        return ERR_OK;
    enum err error = space_hand_load(space, part->key->name);
    if (error != ERR_OK || !versions_cover(&space->versions, part->dot))
        return error;
    error = checkpoint_load_visible(space, part->key->name, &space->versions);
    if (!versions_cover(&space->versions, part->dot))
        *out = QUEUE_WAIT;
    return error;
}

static enum err examine(struct space *space, const struct queued_write *write,
                        enum queue_verdict *out)
{
    enum err error = ERR_OK;
    *out = follows_skipped(write) ? QUEUE_SKIP : QUEUE_ADMIT;
    for (uint32_t i = 0; i < write->count && error == ERR_OK && *out == QUEUE_ADMIT; i++)
        error = check_hidden_decision(space, &write->parts[i], out);
    if (*out != QUEUE_ADMIT)
        return error;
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
static enum err admit_independent(struct space *space, struct effects *effects, bool includes_sent)
{
    struct list *independent = &space->queue.independent;
    struct list *kept = independent; // the last write that stays
    enum err error = ERR_OK;
    for (unsigned i = 0; i < PASSING_ATTEMPTS_PER_CALL && error == ERR_OK &&
                         kept->next != independent && count_gaps(&space->queue) < GAPS_MAX;
         i++) {
        enum queue_verdict verdict = QUEUE_WAIT;
        struct queued_write *write = LIST_ITEM(kept->next, struct queued_write, link);
        if (includes_sent || !write->is_sent)
            error = try_admit(space, effects, write, &verdict);
        if (verdict != QUEUE_ADMIT)
            kept = kept->next;
    }
    return error;
}

enum err queue_admission_advance(struct space *space, struct effects *effects, uint64_t *waiting)
{
    struct queued_write *next = write_queue_after(&space->queue, 0);
    enum err error = ERR_OK;
    uint32_t parts = 0, sent_parts = 0;
    *waiting = 0;
    while (next != NULL && error == ERR_OK && *waiting == 0 && parts < PARTS_PER_CALL &&
           sent_parts < SENT_PARTS_PER_CALL) {
        struct queued_write *write = next;
        uint32_t *counter = write->is_sent ? &sent_parts : &parts;
        uint32_t count = write->count;
        enum queue_verdict verdict = QUEUE_SKIP;
        next = queued_write_next(write);
        error = try_admit(space, effects, write, &verdict);
        if (verdict == QUEUE_ADMIT)
            *counter += count;
        if (verdict == QUEUE_WAIT)
            *waiting = write->position;
    }
    return error == ERR_OK && *waiting != 0 ? admit_independent(space, effects, true) : error;
}

void queue_admission_pass(struct space *space, struct effects *effects)
{
    (void)admit_independent(space, effects, false);
}

enum err queue_admission_remove_known(struct space *space, struct effects *effects)
{
    enum queue_verdict verdict = QUEUE_ADMIT;
    enum err error = ERR_OK;
    for (uint32_t parts = 0;
         error == ERR_OK && verdict == QUEUE_ADMIT && parts < SENT_PARTS_PER_CALL;) {
        struct queued_write *write = write_queue_after(&space->queue, 0);
        if (write == NULL || !knowledge_has(&space->known, write->parts[0].dot))
            break;
        parts += write->count;
        error = try_admit(space, effects, write, &verdict);
    }
    return error;
}
