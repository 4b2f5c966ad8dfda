#include "core/space/queue_admission.h"

#include "core/causal/origin_range.h"
#include "core/space/forecast.h"
#include "core/space/space_change.h"
#include "core/space/space_origin.h"
#include "core/space/space_records.h"

enum {
    // A read visits all writes of the linked keys, so a device keeps few of its own among them.
    LINKED_WRITES_MAX = 128,
    PARTS_PER_CALL = 512,
    PART_OVERHEAD_BYTES = 2 * OPERATION_HEADER_BYTES_MAX // its header and index records
};

// A write has the greatest verdict of its parts.
enum verdict {
    VERDICT_ADMIT,
    VERDICT_WAIT, // for a decision, together with the rest of the queue
    VERDICT_SKIP  // it may never be decided, and must not hold up the rest
};

static bool is_own(const struct space *space, const struct version *write)
{
    return origin_person(write->header.dot.origin) == space->setting.person;
}

static enum verdict check_window(const struct space *space, const struct forecast *forecast)
{
    const struct versions *versions = &forecast->first->versions;
    uint32_t linked = 0;
    uint32_t decidable = 0;
    uint32_t all = 0;
    for (uint32_t i = 0; i < forecast->count; i++) {
        if (!is_own(space, forecast->steps[i].write))
            continue;
        linked++;
        if (forecast->steps[i].key == forecast->first)
            decidable++;
    }
    if (decidable < FIRST_WINS_DEVICE_WINDOW && linked < LINKED_WRITES_MAX)
        return VERDICT_ADMIT;
    for (uint32_t i = 0; i < versions->count; i++)
        if (version_is_tentative(&versions->list[i]) && is_own(space, &versions->list[i]))
            all++;
    // Undecidable writes may have used up the key's quota on the members.
    return all - decidable >= FIRST_WINS_DEVICE_WINDOW ? VERDICT_SKIP : VERDICT_WAIT;
}

// --- new writes

bool queue_admission_must_wait(struct space *space, const struct operation *parts, uint32_t count)
{
    bool must_wait = space->queue.writes.count > 0;
    for (uint32_t i = 0; i < count && !must_wait && space->setting.person != 0; i++) {
        struct forecast forecast;
        must_wait = forecast_make(space, parts[i].key, FORECAST_TO_READ, &forecast) == ERR_OK &&
                    check_window(space, &forecast) != VERDICT_ADMIT;
        forecast_release(&forecast);
    }
    return must_wait;
}

enum err queue_admission_enqueue(struct space *space, struct effects *effects,
                                 struct operation *parts, uint32_t count)
{
    space_reserve_dots(space, parts, count);
    return write_queue_append(space, effects, parts, count);
}

// --- queued writes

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

static enum err examine_part(struct space *space, const struct queued_part *part, enum verdict *out)
{
    struct forecast forecast;
    enum outcome outcome = OUTCOME_TENTATIVE;
    enum err error = forecast_make(space, part->key->name, FORECAST_TO_READ, &forecast);
    if (error == ERR_OK)
        error = forecast_find_outcome(space, forecast.first, part->parent, &outcome);
    if (error == ERR_OK && outcome != OUTCOME_TENTATIVE)
        error = forecast_find_outcome(space, forecast.first, part->previous, &outcome);
    enum verdict verdict =
        outcome == OUTCOME_TENTATIVE ? VERDICT_SKIP : check_window(space, &forecast);
    if (verdict > *out)
        *out = verdict;
    forecast_release(&forecast);
    return error;
}

static enum err examine(struct space *space, const struct queued_write *write, enum verdict *out)
{
    enum err error = ERR_OK;
    *out = follows_skipped(write) ? VERDICT_SKIP : VERDICT_ADMIT;
    for (uint32_t i = 0; i < write->count && error == ERR_OK && *out != VERDICT_SKIP; i++)
        if (!knowledge_has(&space->known, write->parts[i].dot))
            error = examine_part(space, &write->parts[i], out);
    return error;
}

static bool has_room_for(const struct space *space, const struct queued_write *write)
{
    size_t bytes = 0;
    for (uint32_t i = 0; i < write->count; i++)
        bytes += PART_OVERHEAD_BYTES + write->parts[i].value_bytes;
    return !space->room_low && space_has_room(space, bytes) && space_fits_on_disk(space, bytes);
}

// The replica ignores a part that it knows, as it does after a rollback of the device's disk.
static enum err admit(struct space *space, struct effects *effects, struct queued_write *write)
{
    struct queued_operations stored;
    if (!has_room_for(space, write))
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

// This process has not sent a queued write, so only a clone can have used its dot.
static bool reveals_clone(const struct space *space, const struct queued_write *write)
{
    struct dot dot = write->parts[0].dot;
    return dot.origin == space->origin && knowledge_has(&space->known, dot);
}

enum err queue_admission_advance(struct space *space, struct effects *effects)
{
    struct queued_write *next = write_queue_after(&space->queue, 0);
    enum verdict verdict = VERDICT_ADMIT;
    enum err error = ERR_OK;
    for (uint32_t parts = 0;
         next != NULL && error == ERR_OK && verdict != VERDICT_WAIT && parts < PARTS_PER_CALL;) {
        struct queued_write *write = next;
        next = queued_write_next(write);
        if (reveals_clone(space, write))
            space_lose_origin(space, (struct dot){space->origin, space->next});
        error = space_reissue(space, effects) ? examine(space, write, &verdict) : ERR_BUSY;
        if (error == ERR_OK && verdict == VERDICT_ADMIT) {
            parts += write->count;
            error = admit(space, effects, write);
        }
    }
    return error;
}

bool queue_admission_leave_origin(struct space *space, struct effects *effects, uint64_t origin)
{
    enum err error = ERR_OK;
    for (struct queued_write *write = write_queue_after(&space->queue, 0);
         write != NULL && error == ERR_OK; write = queued_write_next(write)) {
        struct queued_operations stored;
        if (write->parts[0].dot.origin != origin)
            continue;
        if (!has_room_for(space, write))
            return false;
        error = write_queue_read(space, write, &stored);
        if (error == ERR_OK) {
            space_reserve_dots(space, stored.parts, stored.count);
            error = write_queue_rename(space, effects, write, stored.parts);
        }
        queued_operations_release(&stored);
    }
    return error == ERR_OK;
}
