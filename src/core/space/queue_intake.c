#include "core/space/queue_intake.h"

#include "core/causal/origin_range.h"
#include "core/space/space_origin.h"
#include "core/space/space_records.h"

enum {
    // A read visits all writes of the linked keys, so a device keeps few of its own among them.
    LINKED_WRITES_MAX = 128,
    PART_OVERHEAD_BYTES = 2 * OPERATION_HEADER_BYTES_MAX // its header and index records
};

static bool is_own(const struct space *space, const struct version *write)
{
    return origin_person(write->header.dot.origin) == space->setting.person;
}

enum queue_verdict queue_intake_check_window(const struct space *space,
                                             const struct forecast *forecast)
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
        return QUEUE_ADMIT;
    for (uint32_t i = 0; i < versions->count; i++)
        if (version_is_tentative(&versions->list[i]) && is_own(space, &versions->list[i]))
            all++;
    // Undecidable writes may have used up the key's quota on the members.
    return all - decidable >= FIRST_WINS_DEVICE_WINDOW ? QUEUE_SKIP : QUEUE_WAIT;
}

bool queue_intake_must_wait(struct space *space, const struct operation *parts, uint32_t count)
{
    bool must_wait = space->queue.writes.count > 0;
    for (uint32_t i = 0; i < count && !must_wait && space->setting.person != 0; i++) {
        struct forecast forecast;
        must_wait = forecast_make(space, parts[i].key, FORECAST_TO_READ, &forecast) == ERR_OK &&
                    queue_intake_check_window(space, &forecast) != QUEUE_ADMIT;
        forecast_release(&forecast);
    }
    return must_wait;
}

enum err queue_intake_enqueue(struct space *space, struct effects *effects, struct operation *parts,
                              uint32_t count)
{
    space_reserve_dots(space, parts, count);
    return write_queue_append(space, effects, parts, count);
}

bool queue_intake_fits(const struct space *space, const struct queued_write *write)
{
    size_t bytes = 0;
    for (uint32_t i = 0; i < write->count; i++)
        bytes += PART_OVERHEAD_BYTES + write->parts[i].value_bytes;
    return !space->room_low && space_has_room(space, bytes) && space_fits_on_disk(space, bytes);
}

bool queue_intake_leave_origin(struct space *space, struct effects *effects, uint64_t origin)
{
    enum err error = ERR_OK;
    for (struct queued_write *write = write_queue_after(&space->queue, 0);
         write != NULL && error == ERR_OK; write = queued_write_next(write)) {
        struct queued_operations stored;
        if (write->parts[0].dot.origin != origin)
            continue;
        if (!queue_intake_fits(space, write))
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
