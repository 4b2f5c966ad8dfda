#include "core/guest/guest_repair.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/gossip/session_talk.h"
#include "core/guest/guest_batch.h"
#include "core/guest/recovery/guest_recovery.h"
#include "core/space/changes.h"
#include "core/space/space_revert.h"

#include <stdlib.h>

enum { DIGEST_BYTES = 8, FETCH_ITEMS_MAX = 1024, GROUP_ITEMS_MAX = 1 << 19, OBSOLETE_MAX = 8192 };

static uint64_t group_digest(const struct space *space, unsigned group, uint64_t salt)
{
    struct digest digest = space_digests_group(&space->digests, group);
    return digest_fold(&digest, salt);
}

static uint16_t slot_at(uint64_t group, unsigned index)
{
    return (uint16_t)(group * DIGEST_GROUP_SLOTS + index);
}

static uint64_t slot_digest(const struct space *space, uint16_t slot, uint64_t salt)
{
    struct digest digest = space_digests_slot(&space->digests, slot);
    return digest_fold(&digest, salt);
}

// --- the member's side

bool guest_repair_serve_compare(struct space *space, const struct guest_message_compare *request,
                                struct buf *reply)
{
    struct buf digests;
    buf_init(&digests, DIGEST_GROUPS * DIGEST_BYTES);
    for (unsigned group = 0; group < DIGEST_GROUPS; group++)
        buf_append_u64_be(&digests, group_digest(space, group, request->salt));
    guest_message_encode(
        reply, &(struct guest_message){.kind = GUEST_DIGESTS, .digests = {buf_slice(&digests)}});
    buf_release(&digests);
    return true;
}

static bool append_item(void *context, const struct space_item *item)
{
    struct buf *items = context;
    session_item_put(items, item);
    return !items->overflown;
}

bool guest_repair_serve_list(struct space *space, const struct guest_message_list *request,
                             struct buf *reply)
{
    struct cursor in = cursor_of(request->digests);
    uint8_t slots[DIGEST_GROUP_SLOTS];
    size_t count = 0;
    struct buf items;
    bool ok = request->group < DIGEST_GROUPS &&
              request->digests.length == DIGEST_GROUP_SLOTS * DIGEST_BYTES;
    buf_init(&items, GROUP_ITEMS_MAX * SESSION_ITEM_BYTES_MIN);
    for (unsigned i = 0; ok && i < DIGEST_GROUP_SLOTS; i++) {
        uint16_t slot = slot_at(request->group, i);
        if (cursor_u64_be(&in) == slot_digest(space, slot, request->salt))
            continue;
        slots[count++] = (uint8_t)i;
        ok = space_walk_slot(space, slot, append_item, &items) == ERR_OK && !items.overflown;
    }
    struct guest_message message = {
        .kind = GUEST_ITEMS,
        .items = {.slots = slice_of(slots, count), .items = buf_slice(&items)}};
    guest_message_encode(reply, &message);
    buf_release(&items);
    return ok;
}

bool guest_repair_serve_fetch(struct space *space, const struct guest_message_fetch *request,
                              struct buf *reply)
{
    struct cursor in = cursor_of(request->items);
    struct guest_message message = {.kind = GUEST_VERSIONS};
    struct space_item item;
    struct buf operations;
    buf_init(&operations, GUEST_BATCH_BYTES + OPERATION_BYTES_MAX);
    while (message.versions.count < FETCH_ITEMS_MAX && operations.length < GUEST_BATCH_BYTES &&
           session_item_next(&in, &item)) {
        struct operation operation;
        enum operation_form form;
        message.versions.count++;
        if (space_find(space, item.dot, item.id_head, &operation, &form) == ERR_OK &&
            form == OPERATION_PUT)
            operation_encode(&operations, &operation, form);
    }
    message.versions.operations = buf_slice(&operations);
    guest_message_encode(reply, &message);
    buf_release(&operations);
    return !in.failed;
}

// --- the guest's requests

bool guest_repair_is_safe(const struct space *space, const struct knowledge *known)
{
    return knowledge_contains(known, &space->horizon);
}

struct expectation {
    uint64_t secret;
    struct digest live;
};

static bool add_tentative(void *context, const struct operation *operation,
                          enum operation_form form, uint64_t id_head)
{
    struct expectation *expected = context;
    struct sha256 id = operation_id_of(operation);
    (void)id_head;
    if (form == OPERATION_PUT && operation->role == OPERATION_TENTATIVE)
        digest_add(&expected->live,
                   space_item_hash(expected->secret, operation->key, operation->dot, &id));
    return true;
}

bool guest_repair_is_needed(struct space *space, const struct knowledge *known,
                            const struct digest *live)
{
    struct expectation expected = {space->setting.secret, *live};
    struct knowledge seen = {0};
    struct knowledge unsent = {0};
    if (space->setting.is_first_wins && live->count < space->digests.total.count)
        knowledge_missing(&space->known, known, &unsent);
    enum err error = changes_walk(space, &unsent, &seen, add_tentative, &expected);
    knowledge_release(&unsent);
    knowledge_release(&seen);
    return error != ERR_OK || !digest_equal(&space->digests.total, &expected.live);
}

void guest_repair_begin(struct guest_repair *repair, const struct knowledge *known, uint64_t salt)
{
    guest_repair_release(repair);
    *repair = (struct guest_repair){.known = known, .salt = salt};
}

void guest_repair_release(struct guest_repair *repair)
{
    session_items_release(&repair->wanted);
    session_items_release(&repair->obsolete);
}

static void ask_fetch(const struct guest_repair *repair, const struct space *space,
                      struct buf *request)
{
    struct buf items;
    buf_init(&items, FETCH_ITEMS_MAX * SESSION_ITEM_BYTES_MAX);
    for (uint32_t i = repair->fetched;
         i < repair->wanted.count && i - repair->fetched < FETCH_ITEMS_MAX; i++)
        session_item_put(&items, &repair->wanted.list[i]);
    struct guest_message message = {.kind = GUEST_FETCH,
                                    .fetch = {.space = space->id, .items = buf_slice(&items)}};
    guest_message_encode(request, &message);
    buf_release(&items);
}

static void ask_list(const struct guest_repair *repair, const struct space *space,
                     struct buf *request)
{
    struct buf digests;
    buf_init(&digests, DIGEST_GROUP_SLOTS * DIGEST_BYTES);
    for (unsigned i = 0; i < DIGEST_GROUP_SLOTS; i++)
        buf_append_u64_be(&digests, slot_digest(space, slot_at(repair->group, i), repair->salt));
    struct guest_message message = {.kind = GUEST_LIST,
                                    .list = {.space = space->id,
                                             .salt = repair->salt,
                                             .group = repair->group,
                                             .digests = buf_slice(&digests)}};
    guest_message_encode(request, &message);
    buf_release(&digests);
}

bool guest_repair_next(struct guest_repair *repair, struct space *space, struct buf *request)
{
    struct guest_message compare = {.kind = GUEST_COMPARE,
                                    .compare = {.space = space->id, .salt = repair->salt}};
    while (repair->has_compared && repair->group < DIGEST_GROUPS && !repair->differs[repair->group])
        repair->group++;
    if (repair->has_failed)
        return false;
    if (!repair->has_compared)
        guest_message_encode(request, &compare);
    else if (repair->fetched < repair->wanted.count)
        ask_fetch(repair, space, request);
    else if (repair->group < DIGEST_GROUPS)
        ask_list(repair, space, request);
    else
        return false;
    return true;
}

// --- changing the guest's replica to match the member's

// Returns whether `author` has lost write access to the channel. Members will never get the
// operations that such an author gave only to other guests, so a repair undoes them. Always returns
// false for this guest's own person, so that a repair never discards that person's notes.
static bool is_excluded(const struct guest_local *local, struct replica *replica,
                        const uint8_t author[CONTROL_AUTHOR_BYTES])
{
    if (replica->space.setting.has_owner ||
        memcmp(author, local->config.self.author, CONTROL_AUTHOR_BYTES) == 0)
        return false;
    struct replica *control = control_find(local->gossip, slice_of_text(replica->channel));
    struct control_access grant = control_access_of_author(control, author);
    return grant.number != 0 && grant.role < CHANNEL_ROLE_WRITE;
}

static int compare_items(const void *left, const void *right)
{
    const struct space_item *a = left;
    const struct space_item *b = right;
    if (a->dot.origin != b->dot.origin)
        return a->dot.origin < b->dot.origin ? -1 : 1;
    if (a->dot.sequence != b->dot.sequence)
        return a->dot.sequence < b->dot.sequence ? -1 : 1;
    return (a->id_head > b->id_head) - (a->id_head < b->id_head);
}

struct repair_comparison {
    struct session_items listed; // the member's current versions, sorted
    bool *is_held;               // for each of `listed`: this guest has it as a current version
    struct session_items extra;  // versions that are current on this guest but not on the member
};

static bool note_extra(void *context, const struct space_item *item)
{
    struct repair_comparison *comparison = context;
    const struct session_items *listed = &comparison->listed;
    const struct space_item *found =
        listed->count > 0 ? bsearch(item, listed->list, listed->count, sizeof *item, compare_items)
                          : NULL;
    if (found == NULL)
        return session_items_add(&comparison->extra, item, GROUP_ITEMS_MAX);
    comparison->is_held[found - listed->list] = true;
    return true;
}

// Returns whether `item` identifies a current version in this replica, and if so copies its
// author's ID to `author`.
static bool find_live(struct space *space, const struct space_item *item,
                      uint8_t author[CONTROL_AUTHOR_BYTES])
{
    struct operation operation;
    enum operation_form form;
    if (space_find(space, item->dot, item->id_head, &operation, &form) != ERR_OK ||
        form != OPERATION_PUT)
        return false;
    space_fingerprint(&operation.author, author);
    return true;
}

static void reconcile(struct guest_repair *repair, struct guest_local *local,
                      struct replica *replica, const struct repair_comparison *comparison)
{
    struct space *space = &replica->space;
    uint8_t author[CONTROL_AUTHOR_BYTES];
    for (uint32_t i = 0; i < comparison->extra.count; i++) {
        const struct space_item *item = &comparison->extra.list[i];
        if (knowledge_has(repair->known, item->dot) || !RULE(GUEST_KEEP_UNKNOWN) ||
            (find_live(space, item, author) && is_excluded(local, replica, author)))
            repair->has_failed |= !session_items_add(&repair->obsolete, item, OBSOLETE_MAX);
    }
    repair->wanted.count = repair->fetched = 0;
    for (uint32_t i = 0; i < comparison->listed.count; i++)
        if (knowledge_has(repair->known, comparison->listed.list[i].dot) && !comparison->is_held[i])
            (void)session_items_add(&repair->wanted, &comparison->listed.list[i], GROUP_ITEMS_MAX);
}

static bool on_items(struct guest_repair *repair, struct guest_local *local,
                     struct replica *replica, const struct guest_message_items *reply)
{
    struct repair_comparison comparison = {0};
    struct cursor in = cursor_of(reply->items);
    struct space_item item;
    bool ok = repair->has_compared && repair->group < DIGEST_GROUPS &&
              reply->slots.length <= DIGEST_GROUP_SLOTS;
    while (ok && session_item_next(&in, &item))
        ok = session_items_add(&comparison.listed, &item, GROUP_ITEMS_MAX);
    ok = ok && !in.failed;
    comparison.is_held = memory_zeroed(comparison.listed.count + 1, sizeof *comparison.is_held);
    if (comparison.listed.count > 0)
        qsort(comparison.listed.list, comparison.listed.count, sizeof item, compare_items);
    for (size_t i = 0; ok && i < reply->slots.length; i++)
        ok = reply->slots.bytes[i] < DIGEST_GROUP_SLOTS &&
             space_walk_slot(&replica->space, slot_at(repair->group, reply->slots.bytes[i]),
                             note_extra, &comparison) == ERR_OK;
    if (ok) {
        reconcile(repair, local, replica, &comparison);
        repair->differs[repair->group] = false;
    }
    free(comparison.is_held);
    session_items_release(&comparison.listed);
    session_items_release(&comparison.extra);
    return ok;
}

static bool on_versions(struct guest_repair *repair, struct guest_local *local,
                        struct replica *replica, const struct guest_message_versions *reply)
{
    struct space *space = &replica->space;
    struct cursor in = cursor_of(reply->operations);
    if (reply->count == 0 || reply->count > repair->wanted.count - repair->fetched)
        return false;
    repair->fetched += (uint32_t)reply->count;
    guest_recovery_on_fetched(local, replica);
    // Check again that the repair is safe, because this guest may have garbage-collected more
    // tombstones since the repair began.
    repair->has_failed = !guest_repair_is_safe(space, repair->known);
    while (cursor_left(&in) > 0 && !repair->has_failed) {
        struct operation operation;
        enum operation_form form;
        uint8_t author[CONTROL_AUTHOR_BYTES];
        operation_decode(&in, space->id, &operation, &form);
        if (in.failed)
            return false;
        space_fingerprint(&operation.author, author);
        // If the member knows the dot of an operation that supersedes its current version here, it
        // has a different operation under that dot.
        space_revert(space, local->effects, operation.key, operation.dot,
                     is_excluded(local, replica, author) ? NULL : repair->known);
        enum space_outcome outcome =
            space_apply(space, local->effects, &operation, form, SPACE_FROM_AUDIT);
        repair->has_failed = outcome == SPACE_REFUSED || outcome == SPACE_BAD;
    }
    return true;
}

static bool on_digests(struct guest_repair *repair, const struct space *space,
                       const struct guest_message_digests *reply)
{
    struct cursor in = cursor_of(reply->digests);
    for (unsigned group = 0; group < DIGEST_GROUPS; group++)
        repair->differs[group] = cursor_u64_be(&in) != group_digest(space, group, repair->salt);
    repair->has_compared = true;
    return cursor_finish(&in) == ERR_OK;
}

bool guest_repair_on_reply(struct guest_repair *repair, struct guest_local *local,
                           struct replica *replica, const struct guest_message *reply)
{
    switch (reply->kind) {
    case GUEST_DIGESTS:
        return on_digests(repair, &replica->space, &reply->digests);
    case GUEST_ITEMS:
        return on_items(repair, local, replica, &reply->items);
    case GUEST_VERSIONS:
        return on_versions(repair, local, replica, &reply->versions);
    default:
        return false;
    }
}
