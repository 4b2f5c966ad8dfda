#include "core/guest/guest_backlog.h"

#include "base/check.h"
#include "core/gossip/rumors.h"
#include "core/guest/guest_batch.h"
#include "core/guest/guest_intake.h"
#include "core/guest/guest_upload.h"
#include "core/space/outcome.h"

#include <stdlib.h>

struct guest_backlog {
    struct guest_identity device;
    uint64_t space;
    struct buf operations;
    size_t offset;   // of the next write
    struct dot last; // of the last write that was applied, or zero
    uint64_t expires_us;
};

static void remove_backlog(struct guest_backlogs *backlogs, uint32_t index)
{
    CHECK(index < backlogs->count);
    buf_release(&backlogs->items[index]->operations);
    free(backlogs->items[index]);
    backlogs->items[index] = backlogs->items[--backlogs->count];
}

void guest_backlogs_release(struct guest_backlogs *backlogs)
{
    while (backlogs->count > 0)
        remove_backlog(backlogs, 0);
}

// Returns NULL if the device has no backlog.
static struct guest_backlog *find_backlog(const struct guest_backlogs *backlogs, uint64_t device,
                                          uint64_t space)
{
    for (uint32_t i = 0; i < backlogs->count; i++)
        if (backlogs->items[i]->device.device == device && backlogs->items[i]->space == space)
            return backlogs->items[i];
    return NULL;
}

static struct slice remaining_writes(const struct guest_backlog *backlog)
{
    return slice_of(backlog->operations.bytes + backlog->offset,
                    backlog->operations.length - backlog->offset);
}

// --- applying writes

struct backlog_write {
    struct slice operations;
    struct dot dot; // of the first part
    uint32_t count;
};

// The parts of a write have the same version.
static struct backlog_write next_backlog_write(const struct guest_backlog *backlog)
{
    struct slice rest = remaining_writes(backlog);
    struct backlog_write write = {.operations = slice_of(rest.bytes, 0)};
    struct stamp version = {0};
    for (struct cursor in = cursor_of(rest);
         cursor_left(&in) > 0 && write.count < FIRST_WINS_TRANSACTION_KEYS_MAX; write.count++) {
        struct operation part;
        enum operation_form form;
        operation_decode(&in, backlog->space, &part, &form);
        CHECK(!in.failed);
        if (write.count > 0 && stamp_compare(part.version, version) != 0)
            break;
        if (write.count == 0)
            write.dot = part.dot;
        version = part.version;
        write.operations.length = rest.length - cursor_left(&in);
    }
    return write;
}

// A member holds at most 15 undecided writes per device and key (rule R27). A write that is refused
// for that reason is retried later. A write that is not allowed, for example because its parent is
// lost, may never be accepted, and must not hold up the rest.
static bool waits_for_room(struct space *space, struct slice operations)
{
    for (struct cursor in = cursor_of(operations); cursor_left(&in) > 0;) {
        struct operation part;
        enum operation_form form;
        operation_decode(&in, space->id, &part, &form);
        if (!knowledge_has(&space->known, part.dot) && !guest_upload_is_allowed(space, &part, form))
            return false;
    }
    return true;
}

static bool is_undecided(struct space *space, struct dot dot)
{
    struct operation stored;
    enum operation_form form;
    return space_find_dot(space, dot, &stored, &form) == ERR_OK && form == OPERATION_PUT;
}

enum round_end {
    ROUND_AT_LIMIT, // the next write can be applied at once
    ROUND_BLOCKED,  // the next write must wait for the decision of earlier ones
    ROUND_DONE      // no write is left
};

// Applies about as many writes as one PUSH can have.
static enum round_end apply_round(struct guest_backlog *backlog, struct guest_local *local,
                                  const struct guest_access *access)
{
    struct guest_quota quota = {.space = NULL};
    struct slice round = remaining_writes(backlog);
    uint32_t count = 0;
    while (count < GUEST_PUSH_OPERATIONS_MAX && remaining_writes(backlog).length > 0) {
        const struct backlog_write write = next_backlog_write(backlog);
        enum guest_outcome outcome =
            guest_intake_charged(local, access, &quota, write.operations, write.count);
        if (outcome == GUEST_ACCEPTED) {
            backlog->last = write.dot;
            backlog->expires_us = local->effects->now_us + GUEST_BACKLOG_IDLE_US;
        } else if (outcome != GUEST_MALFORMED &&
                   waits_for_room(&access->replica->space, write.operations)) {
            break;
        }
        backlog->offset += write.operations.length;
        count += write.count;
    }
    round.length -= remaining_writes(backlog).length;
    rumors_offer_to_primary(local->gossip, local->effects, access->replica, round);
    if (remaining_writes(backlog).length == 0)
        return ROUND_DONE;
    return count < GUEST_PUSH_OPERATIONS_MAX ? ROUND_BLOCKED : ROUND_AT_LIMIT;
}

// A member that was removed from the cluster takes no writes, because its disk may be discarded
// (rule R17).
static bool takes_queued_writes(const struct guest_local *local, const struct guest_access *access)
{
    return guest_local_is_member(local) && !local->gossip->parts_for_good &&
           access->replica != NULL && access->replica->space.setting.is_first_wins &&
           access->grant.role >= CHANNEL_ROLE_WRITE;
}

// Returns the time of the next call, or UINT64_MAX if the backlog has ended.
static uint64_t advance_backlog(struct guest_backlog *backlog, struct guest_local *local)
{
    const struct guest_access access = guest_access_of(local, &backlog->device, backlog->space);
    uint64_t now_us = local->effects->now_us;
    if (!takes_queued_writes(local, &access) || now_us >= backlog->expires_us)
        return UINT64_MAX;
    // A read visits all undecided writes of linked keys, so a round waits for the previous one.
    if (is_undecided(&access.replica->space, backlog->last))
        return backlog->expires_us;
    enum round_end end = apply_round(backlog, local, &access);
    if (end == ROUND_DONE)
        return UINT64_MAX;
    return end == ROUND_BLOCKED ? backlog->expires_us : now_us;
}

uint64_t guest_backlogs_tick(struct guest_backlogs *backlogs, struct guest_local *local)
{
    uint64_t wake_us = UINT64_MAX;
    for (uint32_t i = backlogs->count; i-- > 0;) {
        uint64_t next_us = advance_backlog(backlogs->items[i], local);
        if (next_us == UINT64_MAX)
            remove_backlog(backlogs, i);
        if (next_us < wake_us)
            wake_us = next_us;
    }
    return wake_us;
}

// --- requests

static bool has_only_tentative_writes(uint64_t space, struct slice operations)
{
    for (struct cursor in = cursor_of(operations); cursor_left(&in) > 0;) {
        struct operation part;
        enum operation_form form;
        operation_decode(&in, space, &part, &form);
        if (in.failed || part.role != OPERATION_TENTATIVE || operation_check(&part) != ERR_OK)
            return false;
    }
    return true;
}

enum guest_outcome guest_backlogs_append(struct guest_backlogs *backlogs, struct guest_local *local,
                                         const struct guest_identity *device,
                                         const struct guest_access *access, struct slice operations)
{
    uint64_t space = access->replica->space.id;
    struct guest_backlog *backlog = find_backlog(backlogs, device->device, space);
    bool is_full = backlogs->count == GUEST_BACKLOGS_MAX;
    if (!takes_queued_writes(local, access) || (backlog == NULL && is_full))
        return GUEST_REFUSED;
    if (operations.length == 0 || operations.length > GUEST_BACKLOG_BYTES_MAX ||
        !has_only_tentative_writes(space, operations))
        return GUEST_MALFORMED;
    if (backlog == NULL) {
        backlog = backlogs->items[backlogs->count++] = memory_new(sizeof *backlog);
        *backlog =
            (struct guest_backlog){.device = *device,
                                   .space = space,
                                   .expires_us = local->effects->now_us + GUEST_BACKLOG_IDLE_US};
        buf_init(&backlog->operations, GUEST_BACKLOG_BYTES_MAX);
    }
    struct buf *held = &backlog->operations;
    if (held->length + operations.length > GUEST_BACKLOG_BYTES_MAX)
        return GUEST_REFUSED;
    buf_append_slice(held, operations);
    return GUEST_ACCEPTED;
}

enum err guest_backlogs_find_next(const struct guest_backlogs *backlogs, uint64_t device,
                                  uint64_t space, struct knowledge *out)
{
    const struct guest_backlog *backlog = find_backlog(backlogs, device, space);
    return backlog != NULL ? knowledge_add(out, next_backlog_write(backlog).dot) : ERR_OK;
}
