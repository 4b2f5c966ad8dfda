// Executes a transaction ("group"): several reads and writes that run atomically on the node that
// is the primary of all their keys.
//
// A transaction waits until none of its keys has an in-flight write. Its parts (the individual
// reads and writes) then run in order on the newest committed versions.
//
// All resulting records get the same version, are stored in one batch and are sent in one message
// (flight.h, invariant 4). The reply waits only for the first record to commit, because a replica
// that has one of the records has all of them.

#include "base/check.h"
#include "base/hash.h"
#include "base/rule.h"
#include "base/table.h"
#include "core/strong/legacy/order.h"
#include "model/group.h"

#include <stdlib.h>

enum {
    REPLIES_BYTES_MAX = 14 << 20,
    VALUES_BYTES_MAX = 64 << 20, // total size of the existing values that a transaction may load
    // Limits the records that a transaction writes, so that a replica can still report all of them
    // to a new primary in one message.
    RECORDS_BYTES_MAX = 9 << 20
};

// A key that the transaction reads or writes.
struct member {
    struct table_node node;
    struct member *next; // the next key, in order of first use in the transaction
    struct slice key;
    unsigned writes; // the number of the transaction's parts that may write this key
    bool looks;      // some part of the transaction needs the key's current value
    struct order order;
};

struct group {
    struct strong *strong;
    const struct request *request;
    struct table by_key;
    struct member *first;
    struct member **end;
    bool is_wide; // the transaction's keys belong to more than one slot
    struct buf replies;
};

static bool matches(const struct table_node *node, const void *wanted)
{
    return slice_equal(((const struct member *)(const void *)node)->key,
                       *(const struct slice *)wanted);
}

static struct member *member_of(struct group *group, struct slice key)
{
    uint64_t hash = hash64(key, 0);
    struct member *member =
        (struct member *)(void *)table_find(&group->by_key, hash, matches, &key);
    if (member != NULL)
        return member;
    member = memory_zeroed(1, sizeof *member);
    member->key = key;
    *group->end = member;
    group->end = &member->next;
    table_add(&group->by_key, &member->node, hash);
    group->is_wide |= slot_of_key(key) != slot_of_key(group->request->key);
    return member;
}

static void group_release(struct group *group)
{
    struct member *next;
    for (struct member *member = group->first; member != NULL; member = next) {
        next = member->next;
        order_release(&member->order);
        free(member);
    }
    table_release(&group->by_key);
    buf_release(&group->replies);
}

// Initializes `group` and collects the transaction's keys. Returns false if the request is
// malformed, has no reads or writes, or spans keyspaces.
static bool group_begin(struct group *group, struct strong *strong, const struct request *request)
{
    struct cursor parts = cursor_of(request->value);
    struct group_part part;
    *group = (struct group){.strong = strong, .request = request};
    group->end = &group->first;
    table_init(&group->by_key);
    buf_init(&group->replies, REPLIES_BYTES_MAX);
    while (group_part_next(&parts, &part)) {
        struct member *member = member_of(group, part.request.key);
        member->writes += part.request.kind != REQUEST_READ;
        member->looks |= part.request.kind == REQUEST_READ || request_looks_at_value(&part.request);
        if (part.source.length > 0) {
            member = member_of(group, part.source);
            member->looks = true;
        }
        member->writes += part.kind == GROUP_MOVE;
        parts.failed |= part.request.keyspace != request->keyspace;
    }
    return !parts.failed && group->first != NULL;
}

// --- checks before a transaction starts

// Returns ERR_OK if this node may run the transaction now, or an error of primary_may_order. A
// transaction that spans slots gets ERR_ILLEGAL unless the keyspace is configured with a single
// primary, and ERR_BUSY until all slots have moved to that primary.
static enum err may_begin(const struct group *group)
{
    const struct strong *strong = group->strong;
    const struct request *request = group->request;
    const struct map_keyspace *map =
        cluster_map_keyspace(&strong->agreement->map, request->keyspace);
    enum err error =
        primary_may_order(strong, strong_slot(strong, request->keyspace, slot_of_key(request->key)),
                          request->keyspace);
    if (error != ERR_OK || !group->is_wide)
        return error;
    if (!keyspace_has_one_primary(&map->keyspace))
        return ERR_ILLEGAL;
    return map->keyspace.together ? ERR_OK : ERR_BUSY;
}

// Returns the first in-flight write to one of the transaction's keys, or NULL if there is none.
static struct flight *in_the_way(const struct group *group)
{
    for (const struct member *member = group->first; member != NULL; member = member->next) {
        struct flight *flight =
            flights_find(&group->strong->flights, group->request->keyspace, member->key);
        if (flight != NULL && !flight->kept && !(flight->committed && flight->persisted))
            return flight;
    }
    return NULL;
}

// Returns whether a transaction that arrived before `since_us` has reserved one of this
// transaction's keys (turn.h).
static bool is_held(const struct group *group, uint64_t since_us)
{
    for (const struct member *member = group->first; member != NULL; member = member->next)
        if (since_us > turn_since(&group->strong->turn, group->request->keyspace, member->key))
            return true;
    return false;
}

// Queues the transaction behind an in-flight write. If that write started after the transaction
// arrived, the transaction tries to reserve its keys, so that later writes cannot starve it
// (turn.h).
static void wait_for(struct strong *strong, struct effects *effects, uint64_t since_us,
                     uint64_t handle, const struct request *request, struct flight *flight)
{
    struct pending *pending = pendings_add(&strong->pendings, handle, request, since_us);
    list_append(&flight->waiting, &pending->link);
    if (RULE(TURNS) && flight->adopted_us > since_us &&
        turn_take(&strong->turn, handle, since_us, request))
        strong_look_at_waiting(strong, effects);
}

// Asks the store to prefetch the records of the transaction's keys, which are scattered in memory.
static void expect_members(const struct group *group)
{
    struct slice keys[STORE_EXPECTED_MAX];
    size_t count = 0;
    for (const struct member *member = group->first; member != NULL; member = member->next) {
        keys[count++] = member->key;
        if (count == STORE_EXPECTED_MAX || member->next == NULL) {
            record_store_expect(group->strong->data, group->request->keyspace, keys, count);
            count = 0;
        }
    }
}

static enum err read_members(struct group *group)
{
    size_t bytes = 0;
    expect_members(group);
    for (struct member *member = group->first; member != NULL; member = member->next) {
        enum err error =
            order_read(group->strong, group->request->keyspace, slot_of_key(member->key),
                       member->key, member->looks, &member->order);
        bytes += member->order.value.length;
        if (error != ERR_OK || bytes > VALUES_BYTES_MAX)
            return error != ERR_OK ? error : ERR_TOO_LARGE;
    }
    return ERR_OK;
}

// --- retried transactions

// Determines whether an earlier attempt of this transaction was applied. Returns ERR_OK if it was,
// ERR_NOT_FOUND if it was not, and ERR_UNKNOWN if the keys' current state cannot show either.
static enum err find_earlier_try(const struct group *group)
{
    struct request probe = *group->request;
    enum err found = ERR_NOT_FOUND;
    for (const struct member *member = group->first; member != NULL; member = member->next) {
        probe.key = member->key;
        probe.kind = member->order.present ? REQUEST_PUT : REQUEST_DELETE;
        if (member->writes == 0 || !RULE(DONE_ONCE))
            continue;
        if (order_is_repeated(&probe, &member->order))
            return ERR_OK;
        if (order_is_past_knowing(group->strong, &probe, &member->order))
            found = ERR_UNKNOWN;
    }
    return found;
}

// Rebuilds the reply to one read or write of a retried transaction. An earlier attempt has already
// applied the transaction. Returns false if the reply cannot be derived from the key's current
// record.
static bool tell_part_again(struct group *group, const struct group_part *part)
{
    struct member *member = member_of(group, part->request.key);
    struct reply reply = {.existed = member->order.replaced, .stamp = member->order.stamp};
    struct request probe = part->request;
    probe.operation = group->request->operation;
    bool is_plain = part->kind == GROUP_REQUEST && part->request.kind == REQUEST_PUT &&
                    part->request.condition == CONDITION_NONE && part->request.expiry_limits == 0 &&
                    !part->request.tells_former;
    if (!group_part_is_told(part))
        return true;
    if (!is_plain || (probe.edit != EDIT_NONE &&
                      (member->writes != 1 || !order_is_repeated(&probe, &member->order))))
        return false;
    if (probe.edit != EDIT_NONE)
        reply.value = edit_told(probe.edit, member->order.value, member->order.told);
    group_reply_append(&group->replies, &reply);
    return true;
}

static enum err tell_again(struct group *group)
{
    struct cursor parts = cursor_of(group->request->value);
    struct group_part part;
    while (group_part_next(&parts, &part))
        if (!tell_part_again(group, &part))
            return ERR_UNKNOWN;
    return ERR_OK;
}

// --- executing the reads and writes

// Returns whether a key that is absent now has been absent ever since the client watched it (rule
// 47). `look->expected` is the version of the slot's last delete (the tombstone watermark) at the
// time of the client's read. If it is zero, the condition requires only that the key is absent now.
static bool stayed_absent(const struct group *group, const struct request *look,
                          const struct order *order)
{
    if (stamp_is_zero(look->expected) || !RULE(WATCH_ABSENT))
        return true;
    bool has_just_expired = order->changed;
    return !has_just_expired && slot_pasts_key_is_quiet(&group->strong->pasts, look->keyspace,
                                                        look->key, look->expected);
}

// Evaluates the condition of a GROUP_GUARD or GROUP_TEST part: the key must be absent, or must have
// the expected version.
static bool holds(struct group *group, const struct request *look)
{
    const struct order *order = &member_of(group, look->key)->order;
    if (look->condition == CONDITION_ABSENT)
        return !order->present && stayed_absent(group, look, order);
    return look->condition == CONDITION_STAMP && order->present &&
           stamp_compare(order->stamp, look->expected) == 0;
}

// Assigns one shared version to all writes of the transaction. Also deletes the transaction's
// expired keys.
static void begin_order(struct group *group)
{
    struct strong *strong = group->strong;
    struct stamp stamp = stamp_make(strong_epoch(strong), strong->sequence + 1, strong->self);
    bool writes = false;
    for (struct member *member = group->first; member != NULL; member = member->next) {
        member->order.shared = stamp;
        order_end_due(strong, &member->order);
        writes |= member->writes > 0 || member->order.changed;
    }
    strong->sequence += writes;
}

static bool guards_hold(struct group *group)
{
    struct cursor parts = cursor_of(group->request->value);
    struct group_part part;
    while (group_part_next(&parts, &part))
        if (part.kind == GROUP_GUARD && !holds(group, &part.request))
            return false;
    return true;
}

static struct reply read_part(const struct order *order)
{
    if (!order->present)
        return (struct reply){.error = ERR_NOT_FOUND};
    const struct record record = {.stamp = order->stamp,
                                  .expiry_ms = order->expiry_ms,
                                  .type = order->type,
                                  .value = order->value};
    return strong_reply_of(&record);
}

// Executes a transaction's copy or move of a key. The source key's value is duplicated, because
// later parts of the transaction may change the source and free its buffer.
static struct reply copy_part(struct group *group, const struct group_part *part,
                              struct order *order)
{
    struct order *source = &member_of(group, part->source)->order;
    struct request put = part->request;
    struct buf copy;
    if (!source->present)
        return (struct reply){.error = ERR_NOT_FOUND};
    if (source->type != 0)
        return (struct reply){.error = ERR_TYPE};
    if (put.condition == CONDITION_ABSENT && order->present)
        return (struct reply){.error = ERR_MISMATCH};
    buf_init(&copy, VALUE_BYTES_MAX);
    buf_append_slice(&copy, source->value);
    put.value = buf_slice(&copy);
    put.expiry_ms = source->expiry_ms;
    struct reply reply = order_one(group->strong, order, &put);
    buf_release(&order->former);
    order->former = order->made;
    order->made = copy;
    if (reply.error == ERR_OK && part->kind == GROUP_MOVE && source != order) {
        const struct request remove = {
            .kind = REQUEST_DELETE, .keyspace = put.keyspace, .key = part->source};
        (void)order_one(group->strong, source, &remove);
    }
    return reply;
}

static struct reply do_part(struct group *group, const struct group_part *part, bool tests_hold)
{
    struct order *order = &member_of(group, part->request.key)->order;
    if (part->kind == GROUP_TESTED && !tests_hold)
        return (struct reply){.error = ERR_MISMATCH};
    if (part->kind == GROUP_COPY || part->kind == GROUP_MOVE)
        return copy_part(group, part, order);
    if (part->request.kind == REQUEST_READ)
        return read_part(order);
    return order_one(group->strong, order, &part->request);
}

// Executes the transaction's parts (its reads and writes) in order. An error in one part normally
// becomes that part's reply. Returns ERR_FULL or ERR_TOO_LARGE if the whole transaction must be
// aborted.
static enum err do_parts(struct group *group)
{
    struct cursor parts = cursor_of(group->request->value);
    struct group_part part;
    bool tests_hold = true;
    bool is_testing = false;
    while (group_part_next(&parts, &part)) {
        if (part.kind == GROUP_TEST)
            tests_hold = (tests_hold || !is_testing) && holds(group, &part.request);
        is_testing = part.kind == GROUP_TEST;
        if (!group_part_is_told(&part))
            continue;
        struct reply reply = do_part(group, &part, tests_hold);
        if (reply.error == ERR_FULL)
            return ERR_FULL;
        group_reply_append(&group->replies, &reply);
        if (group->replies.overflown)
            return ERR_TOO_LARGE;
    }
    return ERR_OK;
}

static bool is_too_large(const struct group *group)
{
    size_t bytes = 0;
    for (const struct member *member = group->first; member != NULL; member = member->next)
        if (member->order.changed)
            bytes += member->key.length + RECORD_OVERHEAD_MAX -
                     RECORD_DONE_MAX * DONE_OPERATION_BYTES + member->order.record.done.length +
                     member->order.record.value.length;
    return bytes > RECORDS_BYTES_MAX;
}

// Stores the transaction's records and sends them to the replicas. Returns the in-flight write of
// the first record, or NULL if no key changed.
static struct flight *launch(struct group *group, struct effects *effects)
{
    struct strong *strong = group->strong;
    uint32_t keyspace = group->request->keyspace;
    struct flight *first = NULL;
    bool has_unwritten_key = false;
    for (struct member *member = group->first; member != NULL; member = member->next) {
        has_unwritten_key |= !member->order.changed;
        if (!member->order.changed)
            continue;
        member->order.record.operation = group->request->operation;
        struct flight *flight = primary_begin_flight(
            strong, effects, keyspace, slot_of_key(member->key), member->key, &member->order);
        first = first == NULL ? flight : first;
        flight->spans_slots = group->is_wide;
        flight_join(first, flight);
    }
    if (first == NULL)
        return NULL;
    if (has_unwritten_key)
        primary_add_barrier(strong, first);
    primary_send_inv(strong, effects, first, primary_owing(strong, first));
    return first;
}

static void order_group(struct group *group, struct effects *effects, uint64_t since_us,
                        uint64_t handle)
{
    struct strong *strong = group->strong;
    struct reply reply = {.error = read_members(group)};
    enum err earlier = reply.error == ERR_OK ? find_earlier_try(group) : ERR_NOT_FOUND;
    bool is_new = reply.error == ERR_OK && earlier == ERR_NOT_FOUND;
    if (earlier != ERR_NOT_FOUND)
        reply.error = earlier == ERR_OK ? tell_again(group) : earlier;
    if (is_new) {
        begin_order(group);
        reply.error = guards_hold(group) ? do_parts(group) : ERR_MISMATCH;
    }
    if (reply.error == ERR_OK && is_too_large(group))
        reply.error = ERR_TOO_LARGE;
    struct flight *flight = NULL;
    if (reply.error == ERR_OK) {
        reply.value = buf_slice(&group->replies);
        reply.stamp = group->first->order.shared;
        flight = is_new ? launch(group, effects) : NULL;
    }
    if (flight == NULL) {
        strong->answer(strong->answer_context, effects, handle, &reply);
        return;
    }
    struct pending *pending =
        pendings_add_decided(&strong->pendings, handle, &reply, true, since_us);
    list_append(&flight->writers, &pending->link);
}

void group_request(struct strong *strong, struct effects *effects, uint64_t since_us,
                   uint64_t handle, const struct request *request)
{
    struct group group;
    bool is_good = group_begin(&group, strong, request);
    struct reply reply = {.error = is_good ? may_begin(&group) : ERR_INVALID};
    struct flight *flight = reply.error == ERR_OK ? in_the_way(&group) : NULL;
    bool is_full =
        strong->ordered_count >= FLIGHTS_ORDERED_MAX || strong->flights.bytes >= FLIGHTS_BYTES_MAX;
    if (flight == NULL)
        strong_end_turn(strong, effects, handle);
    if (reply.error == ERR_BUSY) {
        primary_park(strong, since_us, handle, request);
    } else if (flight != NULL) {
        wait_for(strong, effects, since_us, handle, request, flight);
    } else if (reply.error == ERR_OK && is_held(&group, since_us)) {
        struct pending *pending = pendings_add(&strong->pendings, handle, request, since_us);
        list_append(&strong->turn.waiting, &pending->link);
    } else if (reply.error == ERR_OK && !is_full) {
        order_group(&group, effects, since_us, handle);
    } else {
        if (reply.error == ERR_UNAVAILABLE)
            reply = primary_unavailable(
                strong, strong_slot(strong, request->keyspace, slot_of_key(request->key)));
        else if (reply.error == ERR_OK)
            reply.error = ERR_BUSY;
        strong->answer(strong->answer_context, effects, handle, &reply);
    }
    group_release(&group);
}

// --- switching a keyspace from one primary to a primary per slot

// Returns whether the keyspace has an uncommitted transaction that spans several slots.
static bool has_wide_group(const struct strong *strong, uint32_t keyspace)
{
    for (struct flight *flight = flights_next(&strong->flights, NULL); flight != NULL;
         flight = flights_next(&strong->flights, flight))
        if (flight->keyspace == keyspace && flight->spans_slots && !flight->committed)
            return true;
    return false;
}

void legacy_wants(const struct strong *strong, struct wants *out)
{
    const struct cluster_map *map = &strong->agreement->map;
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        const struct keyspace *keyspace = &map->keyspaces[i].keyspace;
        const struct replica_set *set = &map->keyspaces[i].sets[0];
        if (!keyspace->together || keyspace_has_one_primary(keyspace) || !strong->ready ||
            !strong_is_primary(strong, set))
            continue;
        struct slot_set slots;
        slot_set_clear(&slots);
        slot_set_add(&slots, 0);
        // An in-sync replica that is down may hold a multi-slot transaction that no other node has.
        // Remove that replica from the in-sync set before the slots get separate primaries.
        if ((set->in_sync & ~cluster_map_live(map)) != 0)
            wants_add_shrink(out, keyspace->id, &slots);
        else if (!has_wide_group(strong, keyspace->id))
            wants_add_part(out, keyspace->id);
    }
}
