#include "core/guest/guest_batch.h"

#include "base/check.h"
#include "base/hash.h"
#include "core/guest/guest_dots.h"
#include "core/guest/guest_relay.h"
#include "core/space/outcome.h"

// Limits the store scans per batch. Each range of operation IDs costs one scan, even if the range
// contains no stored operation.
enum { SCANS_MAX = 2048 };

_Static_assert(GUEST_PUSH_OPERATIONS + FIRST_WINS_TRANSACTION_KEYS_MAX <= GUEST_PUSH_OPERATIONS_MAX,
               "an upload has room for the rest of a transaction");

void guest_progress_release(struct guest_progress *progress)
{
    knowledge_release(&progress->known);
    knowledge_release(&progress->strays);
}

bool guest_progress_add(struct guest_progress *to, const struct guest_progress *from)
{
    return knowledge_merge(&to->known, &from->known) == ERR_OK &&
           knowledge_merge(&to->strays, &from->strays) == ERR_OK;
}

void guest_batch_release(struct guest_batch *batch)
{
    buf_release(&batch->operations);
    guest_progress_release(&batch->covered);
}

struct walk {
    struct space *space;
    struct buf *out;
    size_t bytes_max;
    uint64_t id;
    bool sends_bare;
    uint32_t operations_left;
    uint32_t scans_left;
    struct dot last; // the ID of the previous operation in the batch
    struct stamp last_version;
    uint64_t stopped_at; // the first sequence number that did not fit into the batch, or 0
    bool is_full;
};

static bool add_operation(void *context, const struct operation *operation,
                          enum operation_form form, uint64_t id_head)
{
    struct walk *walk = context;
    const uint64_t words[] = {operation->dot.origin, operation->dot.sequence, id_head, form};
    bool fits =
        walk->operations_left > 0 &&
        (walk->out->length == 0 || walk->out->length + operation->value.length < walk->bytes_max);
    // A device uploads a transaction in one message (rule R45).
    bool continues = walk->space->setting.person != 0 && operation->next_key_bytes > 0 &&
                     stamp_compare(operation->version, walk->last_version) == 0;
    if (!fits && !continues && !dot_equal(operation->dot, walk->last)) {
        walk->stopped_at = operation->dot.sequence;
        walk->is_full = true;
        return false;
    }
    walk->id = hash64(slice_of(words, sizeof words), walk->id);
    walk->last = operation->dot;
    walk->last_version = operation->version;
    if (walk->operations_left > 0)
        walk->operations_left--;
    if (form != OPERATION_BARE || walk->sends_bare)
        operation_encode(walk->out, operation, form);
    return true;
}

static enum err walk_interval(struct walk *walk, uint64_t origin, struct interval interval,
                              struct knowledge *covered)
{
    if (walk->scans_left == 0) {
        walk->is_full = true;
        return ERR_OK;
    }
    walk->scans_left--;
    enum err error = space_walk_origin(walk->space, origin, interval, add_operation, walk);
    if (walk->is_full)
        interval.last = walk->stopped_at - 1;
    if (error != ERR_OK || interval.last < interval.first)
        return error;
    return knowledge_add_interval(covered, origin, interval);
}

// Adds the operations whose IDs are in `set` to the batch, until the batch is full.
//
// `set` can be incomplete, because knowledge_missing keeps at most KNOWLEDGE_INTERVALS_MAX ranges
// per writer. SCANS_MAX is lower than that limit, so such a set always fills the batch, and the
// batch is not mistaken for the last one.
static enum err walk_set(struct walk *walk, const struct knowledge *set, struct knowledge *covered)
{
    enum err error = ERR_OK;
    for (uint32_t i = 0; i < set->count; i++) {
        const struct intervals *intervals = &set->origins[i];
        for (uint32_t j = 0; j < intervals->count && error == ERR_OK && !walk->is_full; j++)
            error = walk_interval(walk, intervals->origin, intervals->list[j], covered);
    }
    return error;
}

// Removes from `set` the IDs that cannot be in a guest's batch for a member. A guest does not relay
// confirmed operations, because members get those from each other.
static void restrict_to_scope(const struct guest_local *local, const struct space *space,
                              enum guest_batch_scope scope, struct knowledge *set)
{
    struct knowledge part = {0};
    guest_dots_of_person(set, local->config.person, &part);
    if (scope == GUEST_BATCH_OWN) {
        knowledge_swap(set, &part);
    } else {
        knowledge_missing(set, &part, set);
        knowledge_missing(set, &space->stable, set);
        guest_dots_of_person(set, PERSON_MEMBERS, &part);
        knowledge_missing(set, &part, set);
    }
    knowledge_release(&part);
}

// Returns whether the receiver would accept the operation from this guest (rules R23 and R25).
static bool is_acceptable(struct guest_local *local, const struct guest_access *receiver,
                          const struct operation *operation)
{
    if (origin_person(operation->dot.origin) == local->config.person ||
        (!receiver->is_member && knowledge_has(&receiver->replica->space.stable, operation->dot)))
        return true;
    struct control_access author = guest_relay_author(local, receiver->replica, operation);
    return guest_relay_is_allowed(local, receiver->replica, &author);
}

// Filters a finished batch. The access records cannot be read while the store is being scanned.
static void keep_acceptable(struct guest_local *local, const struct guest_access *receiver,
                            struct buf *operations)
{
    struct buf kept;
    buf_init(&kept, GUEST_MESSAGE_BYTES_MAX);
    for (struct cursor in = cursor_of(buf_slice(operations)); cursor_left(&in) > 0;) {
        struct operation operation;
        enum operation_form form;
        operation_decode(&in, receiver->replica->space.id, &operation, &form);
        CHECK(!in.failed);
        if (is_acceptable(local, receiver, &operation))
            operation_encode(&kept, &operation, form);
    }
    buf_release(operations);
    *operations = kept;
}

enum err guest_batch_collect(struct guest_local *local, const struct guest_access *receiver,
                             const struct guest_batch_request *request, struct guest_batch *out)
{
    const struct guest_progress *have = request->have;
    enum guest_batch_scope scope = request->scope;
    struct space *space = &receiver->replica->space;
    struct guest_progress wanted = {0};
    struct walk walk = {.space = space,
                        .out = &out->operations,
                        .sends_bare = guest_local_is_member(local) || scope == GUEST_BATCH_OWN,
                        .bytes_max = request->bytes_max < GUEST_BATCH_BYTES ? request->bytes_max
                                                                            : GUEST_BATCH_BYTES,
                        .operations_left = request->operations_max,
                        .scans_left = SCANS_MAX};
    *out = (struct guest_batch){.is_last = false};
    buf_init(&out->operations, GUEST_MESSAGE_BYTES_MAX);
    knowledge_missing(&space->known, &have->known, &wanted.known);
    if (walk.sends_bare) {
        knowledge_missing(&space->strays, &have->known, &wanted.strays);
        knowledge_missing(&wanted.strays, &have->strays, &wanted.strays);
    }
    if (scope != GUEST_BATCH_ALL) {
        restrict_to_scope(local, space, scope, &wanted.known);
        restrict_to_scope(local, space, scope, &wanted.strays);
    }
    enum err error = walk_set(&walk, &wanted.known, &out->covered.known);
    if (error == ERR_OK)
        error = walk_set(&walk, &wanted.strays, &out->covered.strays);
    out->is_last = !walk.is_full;
    out->id = walk.id >> 1 | 1;
    guest_progress_release(&wanted);
    if (error != ERR_OK || out->operations.overflown)
        return error != ERR_OK ? error : ERR_TOO_LARGE;
    // Access records are signed by the cluster, so a guest may send all of them to another guest.
    if (!guest_local_is_member(local) && !receiver->is_control)
        keep_acceptable(local, receiver, &out->operations);
    return ERR_OK;
}

// --- the queue

// Returns ERR_FULL if the batch would exceed `bytes_max`.
static enum err add_queued_write(struct space *space, struct queued_write *write, size_t bytes_max,
                                 struct guest_batch *batch)
{
    struct queued_operations stored;
    enum err error = write_queue_read(space, write, &stored);
    if (error == ERR_OK && batch->operations.length + stored.record.length > bytes_max)
        error = ERR_FULL;
    if (error == ERR_OK) {
        buf_append_slice(&batch->operations, buf_slice(&stored.record));
        batch->id = hash64(slice_of(&write->parts[0].dot, sizeof(struct dot)), batch->id) >> 1 | 1;
        write->is_sent = true;
    }
    queued_operations_release(&stored);
    return error;
}

enum err guest_batch_collect_queued(struct space *space, const struct guest_batch_request *request,
                                    struct guest_batch *out)
{
    uint32_t writes = 0, parts = 0;
    enum err error = ERR_OK;
    *out = (struct guest_batch){.is_last = false};
    buf_init(&out->operations, GUEST_MESSAGE_BYTES_MAX);
    for (struct queued_write *write = write_queue_after(&space->queue, 0);
         write != NULL && error == ERR_OK; write = queued_write_next(write)) {
        if (knowledge_has(&request->have->known, write->parts[0].dot))
            continue;
        error = add_queued_write(space, write, GUEST_MESSAGE_BYTES_MAX, out);
        parts += write->count;
        if (++writes == FIRST_WINS_DEVICE_WINDOW || parts >= request->operations_max ||
            out->operations.length >= request->bytes_max)
            break;
    }
    return error;
}

enum err guest_batch_collect_backlog(struct space *space, uint64_t *position,
                                     const struct guest_batch_request *request,
                                     struct guest_batch *out)
{
    enum err error = ERR_OK;
    CHECK(*position > 0);
    *out = (struct guest_batch){.is_last = false};
    buf_init(&out->operations, GUEST_MESSAGE_BYTES_MAX);
    for (struct queued_write *write = write_queue_after(&space->queue, *position - 1);
         write != NULL && error == ERR_OK; write = queued_write_next(write)) {
        if (!knowledge_has(&request->have->known, write->parts[0].dot))
            error = add_queued_write(space, write, request->bytes_max, out);
        if (error == ERR_OK)
            *position = write->position + 1;
    }
    return error == ERR_FULL ? ERR_OK : error;
}
