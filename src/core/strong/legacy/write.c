// One write, at the primary that orders it, at the backups that follow, and until it is committed
// everywhere.

#include "core/strong/legacy/order.h"

#include "base/check.h"
#include "base/rule.h"

// Orders what waited for one key, in turn, as one record; parks it all when this is no primary that
// may order. Takes the pendings off `queue`.
static void run_queue(struct strong *strong, struct effects *effects, struct list *queue);
// Commits the flight if it may.
static void try_commit(struct strong *strong, struct effects *effects, struct flight *flight);
static void send_ack(struct strong *strong, struct effects *effects, const struct flight *flight);

// --- how it ends, at the primary and at backups alike

static bool enough_in_sync(const struct strong *strong, const struct flight *flight)
{
    const struct map_keyspace *keyspace =
        cluster_map_keyspace(&strong->agreement->map, flight->keyspace);
    if (keyspace == NULL)
        return false;
    node_set live = cluster_map_live(&strong->agreement->map);
    node_set in_sync = map_keyspace_slot(keyspace, flight->slot)->in_sync;
    return node_set_count(in_sync & live) >= keyspace->keyspace.min_in_sync;
}

static void answer_writers(struct strong *strong, struct effects *effects, struct flight *flight)
{
    // Fewer replicas than the keyspace asks for: readers go on, but the writer is not told "safe".
    bool enough = enough_in_sync(strong, flight);
    struct list *link;
    while ((link = list_take_first(&flight->writers)) != NULL) {
        struct pending *pending = LIST_ITEM(link, struct pending, link);
        if (pending->wrote && !enough)
            strong_answer_error(strong, effects, pending, ERR_UNKNOWN);
        else
            strong_answer(strong, effects, pending, &pending->reply);
    }
}

// Reads that waited get this record; what is left, writes mostly, stays in `waiting`.
static void answer_reads(struct strong *strong, struct effects *effects, struct list *waiting,
                         const struct flight *flight)
{
    struct list others;
    struct list *link;
    list_init(&others);
    bool serves = strong_serves(strong, flight->keyspace, flight->slot);
    while ((link = list_take_first(waiting)) != NULL) {
        struct pending *pending = LIST_ITEM(link, struct pending, link);
        struct reply found = strong_reply_of(&flight->record);
        // Reads of a record that is due are looked at again: it has to end first.
        bool reads =
            pending->request.kind == REQUEST_READ && !strong_is_due(strong, found.expiry_ms);
        if (reads && serves && !effects_over_budget(effects)) {
            strong_add_watermark(strong, &pending->request, &found);
            strong_answer(strong, effects, pending, &found);
        } else if (reads) {
            list_append(&strong->parked, &pending->link);
            strong->look_at_parked = true;
        } else {
            list_append(&others, &pending->link);
        }
    }
    list_move_all(waiting, &others);
}

static bool certificate_may_go(const struct strong *strong, const struct flight *flight)
{
    const struct replica_set *set = strong_slot(strong, flight->keyspace, flight->slot);
    return flight->record.dead && set != NULL && (set->joining == 0 || !RULE(KEEP_CERTIFICATE));
}

static bool must_be_kept(const struct strong *strong, const struct flight *flight)
{
    const struct replica_set *set = strong_slot(strong, flight->keyspace, flight->slot);
    return set != NULL && node_set_has(set->joining, strong->self) &&
           stamp_epoch(flight->record.stamp) < set->join_epoch;
}

// Ends a flight that is committed and persisted.
static void retire_flight(struct strong *strong, struct effects *effects, struct flight *flight)
{
    CHECK(flight->persisted && flight->committed);
    if (flight->record.dead)
        slot_pasts_note_key_delete(&strong->pasts, flight->keyspace, flight->slot,
                                   flight_key(flight), flight->record.stamp);
    if (certificate_may_go(strong, flight)) {
        struct store_key name;
        store_key_make(&name, flight->keyspace, flight->slot, flight_key(flight));
        effects_remove(effects, EFFECT_DATA, STORE_RECORDS, store_key_slice(&name));
        prefix_on_swept(strong, effects, flight->keyspace, flight->slot, flight->record.stamp);
        repeats_on_retired(effects, flight->keyspace, flight->slot, flight_key(flight),
                           &flight->record);
    } else if (flight->record.dead) {
        sweep_add_tombstone(strong, effects, flight->keyspace, flight->slot);
    }
    if (must_be_kept(strong, flight))
        flight_keep(&strong->flights, effects, flight);
    else
        flight_end(&strong->flights, effects, flight);
}

// Answers what waited, and ends it if it is persisted.
static void finish_flight(struct strong *strong, struct effects *effects, struct flight *flight)
{
    struct list waiting;
    list_init(&waiting);
    list_move_all(&waiting, &flight->waiting);
    answer_reads(strong, effects, &waiting, flight);
    if (!flight->persisted) {
        list_move_all(&flight->waiting, &waiting);
        return;
    }
    retire_flight(strong, effects, flight);
    run_queue(strong, effects, &waiting);
}

// Answers what rested on the flight and what waited for it, and ends it once persisted.
static void commit_flight(struct strong *strong, struct effects *effects, struct flight *flight)
{
    CHECK(!flight->committed);
    flight->committed = true;
    strong->ordered_count -= flight->ordered;
    flight->ordered = false;
    follow_on_commit(strong, flight);
    answer_writers(strong, effects, flight);
    finish_flight(strong, effects, flight);
}

void persisted_flight(struct strong *strong, struct effects *effects, struct flight *flight)
{
    if (flight->ack_owed)
        send_ack(strong, effects, flight);
    flight->ack_owed = false;
    if (flight->committed)
        finish_flight(strong, effects, flight);
    else
        try_commit(strong, effects, flight);
}

void abandon_writers(struct strong *strong, struct effects *effects, struct flight *flight)
{
    struct list *link;
    while ((link = list_take_first(&flight->writers)) != NULL) {
        struct pending *pending = LIST_ITEM(link, struct pending, link);
        // What only rested on the record, a mismatch for one, had no effect.
        struct reply reply = {.error = pending->wrote ? ERR_UNDECIDED : ERR_RETRY,
                              .stamp = flight->record.stamp};
        strong_answer(strong, effects, pending, &reply);
    }
}

void abandon_flight(struct strong *strong, struct effects *effects, struct flight *flight)
{
    struct list *link;
    abandon_writers(strong, effects, flight);
    while ((link = list_take_first(&flight->waiting)) != NULL)
        strong_answer_error(strong, effects, LIST_ITEM(link, struct pending, link), ERR_RETRY);
    strong->ordered_count -= flight->ordered;
    flight_end(&strong->flights, effects, flight);
}

// --- the primary orders writes, collects ACKs, commits

void order_release(struct order *order)
{
    buf_release(&order->made);
    buf_release(&order->former);
}

enum err order_read(const struct strong *strong, uint32_t keyspace, uint16_t slot, struct slice key,
                    bool looks, struct order *order)
{
    struct record base;
    *order = (struct order){.slot = slot};
    buf_init(&order->made, VALUE_BYTES_MAX);
    buf_init(&order->former, VALUE_BYTES_MAX);
    enum err error = record_store_get(strong->data, keyspace, slot, key, &base);
    if (error == ERR_NOT_FOUND)
        return ERR_OK;
    if (error == ERR_OK) {
        order->present = !base.dead;
        order->stamp = base.stamp;
        order->operation = base.operation;
        order->replaced = base.replaced;
        order->repeatable = base.repeatable;
        order->sum = base.repeatable ? done_operation_sum(base.value) : 0;
        order->done.length = base.done.length;
        if (base.done.length > 0)
            memcpy(order->done.bytes, base.done.bytes, base.done.length);
        order->type = base.type;
        order->expiry_ms = base.expiry_ms;
        order->stored_expiry_ms = base.expiry_ms;
        // The store's own bytes stay for the next look at it only.
        if (looks && !base.dead) {
            buf_append_slice(&order->made, base.value);
            order->value = buf_slice(&order->made);
        }
    }
    return error;
}

static bool condition_holds(const struct request *request, const struct order *order)
{
    switch (request->condition) {
    case CONDITION_ABSENT:
        return !order->present;
    case CONDITION_PRESENT:
        return order->present;
    case CONDITION_STAMP:
        return order->present && stamp_compare(order->stamp, request->expected) == 0;
    case CONDITION_VALUE:
        return order->present && slice_equal(order->value, request->comparand);
    case CONDITION_OTHER:
        return !order->present || !slice_equal(order->value, request->comparand);
    case CONDITION_NONE:
    case CONDITION_COUNT:
        break;
    }
    return true;
}

bool order_is_repeated(const struct request *request, const struct order *order)
{
    return !operation_id_is_zero(request->operation) && !stamp_is_zero(order->stamp) &&
           order->present == (request->kind == REQUEST_PUT) &&
           operation_id_equal(request->operation, order->operation);
}

// The id was taken for another value: what the client wants now was never done.
static bool is_reused(const struct request *request, uint32_t sum)
{
    return request->kind == REQUEST_PUT && request->repeatable &&
           sum != done_operation_sum(request->value);
}

// It was done, and something else has happened to the key since: it is answered as it was.
static bool is_done_before(const struct strong *strong, const struct request *request,
                           const struct order *order, struct reply *reply)
{
    struct done_operation done;
    struct slice known = slice_of(order->done.bytes, order->done.length);
    bool deletes = request->kind == REQUEST_DELETE;
    if (!request->repeatable ||
        (!done_operation_find(known, request->operation, deletes, &done) &&
         !repeats_find(strong->data, request->keyspace, order->slot, request, &done)))
        return false;
    *reply = (struct reply){.existed = done.replaced, .stamp = done.stamp};
    if (is_reused(request, done.sum))
        reply->error = ERR_EXISTS;
    return true;
}

// The newest version is about to be replaced.
static void remember_done(struct order *order)
{
    const struct done_operation newest = {.id = order->operation,
                                          .stamp = order->stamp,
                                          .deleted = !order->present,
                                          .replaced = order->replaced,
                                          .sum = order->sum};
    if (order->repeatable)
        done_operations_add(&order->done, &newest);
}

// An operation that an earlier primary may have taken is done anew only if nothing can have
// happened to the key since: not if its version is as young, nor if there is none and it may have
// been deleted meanwhile, for a deleted key leaves no record.
bool order_is_past_knowing(const struct strong *strong, const struct request *request,
                           const struct order *order)
{
    uint64_t epoch = request->first_epoch;
    if (epoch == 0)
        return false;
    // A version below that of the first try: that one was never committed, and never will be, for
    // what is ordered from now on is above it.
    if (!stamp_is_zero(order->stamp) && !stamp_is_zero(request->first_stamp))
        return stamp_compare(order->stamp, request->first_stamp) >= 0;
    if (!stamp_is_zero(order->stamp))
        return stamp_epoch(order->stamp) >= epoch;
    return !slot_pasts_is_quiet(&strong->pasts, request->keyspace, order->slot, epoch);
}

// What a write is told that was done before, and whose record is the newest. The value that it
// replaced is gone.
static void tell_again(struct order *order, const struct request *request, struct reply *reply)
{
    reply->existed = order->replaced;
    reply->stamp = order->stamp;
    reply->expiry_ms = order->expiry_ms;
    if (is_reused(request, order->sum))
        reply->error = ERR_EXISTS;
    else if (request->tells_former && request->edit == EDIT_STAY)
        reply->value = order->value;
    else if (request->tells_former && order->replaced)
        reply->error = ERR_UNKNOWN;
    else if (request->edit != EDIT_NONE && !request->tells_former)
        reply->value = edit_told(request->edit, order->value, order->told);
}

// Makes the value that a put leaves, from the newest one: `order->value`, until it is ordered.
static enum err make_value(struct order *order, const struct request *request, struct slice *out)
{
    struct buf made;
    *out = request->value;
    if (request->edit == EDIT_NONE)
        return ERR_OK;
    buf_init(&made, VALUE_BYTES_MAX);
    struct slice newest = order->present ? order->value : slice_of(NULL, 0);
    enum err error = edit_make(request->edit, request->edit_at, newest, request->value, &made);
    if (error != ERR_OK) {
        buf_release(&made);
        return error;
    }
    buf_release(&order->former);
    order->former = order->made;
    order->made = made;
    *out = buf_slice(&made);
    return ERR_OK;
}

// Whether some replica of the key has no room for one more value. Deletes make room.
static bool has_no_room(const struct strong *strong, uint32_t keyspace, uint16_t slot)
{
    const struct replica_set *set = strong_slot(strong, keyspace, slot);
    node_set live = cluster_map_live(&strong->agreement->map);
    return ((set->in_sync | set->joining) & live & strong->full) != 0 || strong_is_full(strong);
}

// When what this request leaves expires. What is changed in place does so as before.
static uint64_t expiry_after(const struct strong *strong, const struct order *order,
                             const struct request *request)
{
    bool keeps =
        request->keeps_expiry || (request->edit != EDIT_NONE && request->edit != EDIT_STAY);
    if (request->kind == REQUEST_DELETE)
        return 0;
    if (keeps)
        return order->expiry_ms;
    return request->ttl_ms != 0 ? strong->utc_ms + request->ttl_ms : request->expiry_ms;
}

static bool expiry_limits_hold(const struct strong *strong, const struct order *order,
                               const struct request *request)
{
    // What has none is later than all.
    uint64_t newest = order->expiry_ms - 1;
    uint64_t next = expiry_after(strong, order, request) - 1;
    unsigned limits = request->expiry_limits;
    return ((limits & EXPIRY_LIMIT_NONE) == 0 || order->expiry_ms == 0) &&
           ((limits & EXPIRY_LIMIT_SOME) == 0 || order->expiry_ms != 0) &&
           ((limits & EXPIRY_LIMIT_LATER) == 0 || next > newest) &&
           ((limits & EXPIRY_LIMIT_EARLIER) == 0 || next < newest);
}

// Puts a version on top of `order`: what the request leaves, with this value.
static void add_version(struct strong *strong, struct order *order, const struct request *request,
                        struct slice value)
{
    bool deletes = request->kind == REQUEST_DELETE;
    struct stamp stamp = order->shared;
    if (stamp_is_zero(stamp))
        stamp = stamp_make(strong_epoch(strong), ++strong->sequence, strong->self);
    if (!RULE(EPOCH_STAMPS))
        stamp.counter = order->stamp.counter + 1;
    remember_done(order);
    order->expiry_ms = expiry_after(strong, order, request);
    order->changed = true;
    order->replaced = order->present;
    order->present = !deletes;
    order->stamp = stamp;
    order->operation = request->operation;
    order->repeatable = request->repeatable;
    order->sum = request->repeatable ? done_operation_sum(request->value) : 0;
    order->type = 0;
    order->value = value;
    order->record = (struct record){.stamp = stamp,
                                    .operation = request->operation,
                                    .expiry_ms = order->expiry_ms,
                                    .replaced = order->replaced,
                                    .dead = deletes,
                                    .repeatable = order->repeatable,
                                    .done = slice_of(order->done.bytes, order->done.length),
                                    .value = value};
    IF_MADE_UP(order->record.made_up = cluster_map_speaks(&strong->agreement->map, LEVEL_MADE_UP);)
}

void order_end_due(struct strong *strong, struct order *order)
{
    static const struct request ends = {.kind = REQUEST_DELETE};
    if (order->present && strong_is_due(strong, order->expiry_ms))
        add_version(strong, order, &ends, slice_of(NULL, 0));
}

// What a write is told of the version that it meets.
static struct reply reply_on(const struct order *order)
{
    return (struct reply){.existed = order->present,
                          .stamp = order->present ? order->stamp : (struct stamp){0}};
}

struct reply order_one(struct strong *strong, struct order *order, const struct request *request)
{
    struct reply reply = reply_on(order);
    if (RULE(DONE_ONCE) && order_is_repeated(request, order)) {
        tell_again(order, request, &reply);
        return reply;
    }
    if (is_done_before(strong, request, order, &reply))
        return reply;
    if (RULE(DONE_ONCE) && order_is_past_knowing(strong, request, order)) {
        reply.error = ERR_UNKNOWN;
        return reply;
    }
    order_end_due(strong, order);
    reply = reply_on(order);
    if (request_looks_at_value(request) && order->present && order->type != 0) {
        reply.error = ERR_TYPE;
        return reply;
    }
    if (request->tells_former && order->present)
        reply.value = order->value;
    if (!condition_holds(request, order) || !expiry_limits_hold(strong, order, request)) {
        reply.error = ERR_MISMATCH;
        return reply;
    }
    bool deletes = request->kind == REQUEST_DELETE;
    if (deletes && !order->present) {
        reply.error = ERR_NOT_FOUND;
        return reply;
    }
    struct slice value;
    reply.error = !deletes && has_no_room(strong, request->keyspace, order->slot)
                      ? ERR_FULL
                      : make_value(order, request, &value);
    if (reply.error != ERR_OK) {
        reply.value = slice_of(NULL, 0);
        return reply;
    }
    add_version(strong, order, request, deletes ? slice_of(NULL, 0) : value);
    reply.stamp = order->stamp;
    reply.expiry_ms = order->expiry_ms;
    if (request->edit != EDIT_NONE && !request->tells_former)
        reply.value = edit_told(request->edit, order->value, order->told);
    return reply;
}

static void collect_acks(struct strong *strong, struct flight *flight, uint64_t now_us)
{
    if (RULE(FRESH_ACKS))
        flight->acked = 0;
    strong->ordered_count += !flight->ordered;
    flight->ordered = true;
    flight->epoch = strong_epoch(strong);
    flight->adopted_us = now_us;
}

void primary_adopt(struct strong *strong, struct effects *effects, struct flight *flight)
{
    collect_acks(strong, flight, effects->now_us);
    flight->sequence = 0; // what was sent in an earlier epoch is not taken in this one
    primary_send_again(strong, effects, flight);
    try_commit(strong, effects, flight);
}

struct flight *primary_begin_flight(struct strong *strong, struct effects *effects,
                                    uint32_t keyspace, uint16_t slot, struct slice key,
                                    const struct order *order)
{
    struct flight *flight = flights_find(&strong->flights, keyspace, key);
    struct stamp former = follow_former(strong, keyspace, key, flight);
    if (flight != NULL)
        flight_end(&strong->flights, effects, flight); // a kept one
    flight = flights_add(&strong->flights, keyspace, slot, key, effects->now_us);
    flight->former = former;
    strong_write(strong, effects, flight, order->stored_expiry_ms, &order->record);
    collect_acks(strong, flight, effects->now_us);
    if (!list_empty(&strong->commit_queue))
        list_append(&strong->commit_queue, &flight->commit_link);
    return flight;
}

void primary_add_barrier(struct strong *strong, struct flight *flight)
{
    flight->is_barrier = RULE(COMMIT_ORDER);
    if (flight->is_barrier && list_empty(&flight->commit_link))
        list_append(&strong->commit_queue, &flight->commit_link);
}

// Writes the ordered record and sends it out; `decided` are those whose answers rest on it.
static void launch(struct strong *strong, struct effects *effects, uint32_t keyspace, uint16_t slot,
                   struct slice key, const struct order *order, struct list *decided)
{
    struct flight *flight = primary_begin_flight(strong, effects, keyspace, slot, key, order);
    list_move_all(&flight->writers, decided);
    primary_send_inv(strong, effects, flight, primary_owing(strong, flight));
    try_commit(strong, effects, flight);
}

static void order_fresh(struct strong *strong, struct effects *effects, uint64_t since_us,
                        uint64_t handle, const struct request *request, uint16_t slot)
{
    struct order order;
    struct reply reply = {.error = order_read(strong, request->keyspace, slot, request->key,
                                              request_looks_at_value(request), &order)};
    if (reply.error == ERR_OK)
        reply = order_one(strong, &order, request);
    if (!order.changed) {
        strong->answer(strong->answer_context, effects, handle, &reply);
        order_release(&order);
        return;
    }
    struct list decided;
    list_init(&decided);
    struct pending *pending =
        pendings_add_decided(&strong->pendings, handle, &reply, true, since_us);
    list_append(&decided, &pending->link);
    launch(strong, effects, request->keyspace, slot, request->key, &order, &decided);
    order_release(&order);
}

// Who is down and listed may have a group in flight that nobody else has. What is ordered meanwhile
// on one of its keys would leave half of it.
static bool misses_somebody(const struct strong *strong, const struct replica_set *set)
{
    const struct cluster_map *map = &strong->agreement->map;
    return cluster_map_speaks(map, LEVEL_TRANSACTIONS) && RULE(WHOLE_LIST) &&
           ((set->in_sync | set->joining) & ~cluster_map_live(map)) != 0;
}

enum err primary_may_order(const struct strong *strong, const struct replica_set *set,
                           uint32_t keyspace)
{
    if (set == NULL || !strong_is_primary(strong, set))
        return ERR_RETRY;
    bool leaseless = !strong->agreement->releasing && !agreement_serves(strong->agreement);
    if (leaseless || strong->draining)
        return ERR_RETRY;
    if (!strong->ready || strong->agreement->releasing || strong->settle_us != 0)
        return ERR_BUSY;
    if (strong->sequence >= STAMP_SEQUENCE_MAX - PENDINGS_MAX)
        return ERR_BUSY;
    const struct map_keyspace *map = cluster_map_keyspace(&strong->agreement->map, keyspace);
    node_set live = cluster_map_live(&strong->agreement->map);
    if (node_set_count(set->in_sync & live) < map->keyspace.min_in_sync)
        return ERR_UNAVAILABLE;
    return misses_somebody(strong, set) ? ERR_BUSY : ERR_OK;
}

// Whether so many large values are on their way to some replica that one more would be lost.
static bool is_behind_many(const struct strong *strong, const struct effects *effects,
                           const struct replica_set *set, const struct request *request)
{
    node_set to = (set->in_sync | set->joining) & cluster_map_live(&strong->agreement->map);
    if (request->value.length < PARCEL_BYTES_MIN)
        return false;
    for (node_id id = node_set_first(to); id != NODE_NONE; id = node_set_after(to, id))
        if (!parcels_have_room(effects->parcels, strong_store(strong, id), request->value.length))
            return true;
    return false;
}

struct reply primary_unavailable(const struct strong *strong, const struct replica_set *set)
{
    node_set live = cluster_map_live(&strong->agreement->map);
    return (struct reply){.error = ERR_UNAVAILABLE,
                          .awaited = (set->in_sync | set->target) & ~live};
}

static void want_shrink(struct strong *strong, uint32_t keyspace, uint16_t slot)
{
    struct slot_set slots;
    slot_set_clear(&slots);
    slot_set_add(&slots, slot);
    strong->wants_changed |= wants_add_shrink(&strong->wants, keyspace, &slots);
}

// For what cannot be ordered yet: a member that is down may be all that it waits for.
static void want_shrink_if_due(struct strong *strong, uint32_t keyspace, uint16_t slot)
{
    if (strong->ready && strong->settle_us == 0 &&
        misses_somebody(strong, strong_slot(strong, keyspace, slot)))
        want_shrink(strong, keyspace, slot);
}

void primary_park(struct strong *strong, uint64_t now_us, uint64_t handle,
                  const struct request *request)
{
    want_shrink_if_due(strong, request->keyspace, slot_of_key(request->key));
    struct pending *pending = pendings_add(&strong->pendings, handle, request, now_us);
    list_append(&strong->parked, &pending->link);
}

void primary_request(struct strong *strong, struct effects *effects, uint64_t since_us,
                     uint64_t handle, const struct request *request)
{
    uint16_t slot = slot_of_key(request->key);
    const struct replica_set *set = strong_slot(strong, request->keyspace, slot);
    enum err error = primary_may_order(strong, set, request->keyspace);
    struct reply reply = {.error = error};
    if (error == ERR_BUSY) {
        primary_park(strong, since_us, handle, request);
        return;
    }
    if (error == ERR_UNAVAILABLE)
        reply = primary_unavailable(strong, set);
    struct flight *flight = flights_find(&strong->flights, request->keyspace, request->key);
    bool queued = flight != NULL && !flight->kept && !(flight->committed && flight->persisted);
    bool is_held = since_us > turn_since(&strong->turn, request->keyspace, request->key);
    if (error == ERR_OK && (queued || is_held)) {
        struct pending *pending = pendings_add(&strong->pendings, handle, request, since_us);
        list_append(queued ? &flight->waiting : &strong->turn.waiting, &pending->link);
        return;
    }
    if (error == ERR_OK && (strong->ordered_count >= FLIGHTS_ORDERED_MAX ||
                            strong->flights.bytes >= FLIGHTS_BYTES_MAX ||
                            is_behind_many(strong, effects, set, request)))
        reply.error = ERR_BUSY;
    if (reply.error == ERR_OK)
        order_fresh(strong, effects, since_us, handle, request, slot);
    else
        strong->answer(strong->answer_context, effects, handle, &reply);
}

// Decides each in turn; answers at once what rests on nothing uncommitted.
static void order_queue(struct strong *strong, struct effects *effects, struct list *queue,
                        struct order *order, struct list *decided)
{
    struct list *link;
    while ((link = list_take_first(queue)) != NULL) {
        struct pending *pending = LIST_ITEM(link, struct pending, link);
        bool changed = order->changed;
        struct stamp before = order->stamp;
        struct reply reply = order_one(strong, order, &pending->request);
        bool wrote = stamp_compare(before, order->stamp) != 0;
        if (!changed && !wrote) {
            strong_answer(strong, effects, pending, &reply);
            continue;
        }
        pendings_decide(&strong->pendings, pending, &reply, wrote);
        list_append(decided, &pending->link);
    }
}

// Leaves the writes of one key that come first in `queue`, up to one that came after `until_us`;
// what is behind them goes to `others`.
static void take_writes(struct list *queue, struct list *others, uint64_t until_us, bool *looks)
{
    struct list writes;
    list_init(&writes);
    list_move_all(others, queue);
    while (!list_empty(others)) {
        struct pending *pending = LIST_ITEM(others->next, struct pending, link);
        if ((pending->request.kind != REQUEST_PUT && pending->request.kind != REQUEST_DELETE) ||
            pending->since_us > until_us)
            break;
        *looks |= request_looks_at_value(&pending->request);
        list_append(&writes, list_take_first(others));
    }
    list_move_all(queue, &writes);
}

static void run_queue(struct strong *strong, struct effects *effects, struct list *queue)
{
    if (list_empty(queue))
        return;
    // The first pending may be answered and gone before its key is used.
    const struct request *first = &LIST_ITEM(queue->next, struct pending, link)->request;
    uint8_t key_bytes[KEY_BYTES_MAX];
    uint32_t keyspace = first->keyspace;
    struct slice key = slice_of(key_bytes, first->key.length);
    memcpy(key_bytes, first->key.bytes, first->key.length);
    uint16_t slot = slot_of_key(key);
    struct order order = {0};
    struct list others;
    bool looks = false;
    list_init(&others);
    take_writes(queue, &others, turn_since(&strong->turn, keyspace, key), &looks);
    if (list_empty(queue) ||
        primary_may_order(strong, strong_slot(strong, keyspace, slot), keyspace) != ERR_OK ||
        flights_find(&strong->flights, keyspace, key) != NULL ||
        order_read(strong, keyspace, slot, key, looks, &order) != ERR_OK) {
        list_move_all(&strong->parked, queue);
        list_move_all(&strong->parked, &others);
        strong->look_at_parked = true;
        order_release(&order);
        return;
    }
    struct list decided;
    list_init(&decided);
    order_queue(strong, effects, queue, &order, &decided);
    if (order.changed)
        launch(strong, effects, keyspace, slot, key, &order, &decided);
    order_release(&order);
    strong->look_at_parked |= !list_empty(&others);
    list_move_all(&strong->parked, &others);
}

enum err primary_end_due(struct strong *strong, struct effects *effects, uint32_t keyspace,
                         uint16_t slot, struct slice key)
{
    struct order order = {0};
    struct list nobody;
    list_init(&nobody);
    const struct replica_set *set = strong_slot(strong, keyspace, slot);
    enum err error = primary_may_order(strong, set, keyspace);
    // No client is promised min_in_sync copies of an expiry, but rule 42 still applies to it.
    if (error == ERR_UNAVAILABLE)
        error = misses_somebody(strong, set) && RULE(EXPIRY_WHOLE_LIST) ? ERR_BUSY : ERR_OK;
    if (error == ERR_BUSY)
        want_shrink_if_due(strong, keyspace, slot);
    if (error == ERR_OK)
        error = order_read(strong, keyspace, slot, key, false, &order);
    if (error == ERR_OK)
        order_end_due(strong, &order);
    if (order.changed)
        launch(strong, effects, keyspace, slot, key, &order, &nobody);
    order_release(&order);
    return error;
}

static void send_val(struct strong *strong, struct effects *effects, const struct flight *flight)
{
    const struct replica_set *set = strong_slot(strong, flight->keyspace, flight->slot);
    node_set live = cluster_map_live(&strong->agreement->map);
    struct message message = {.kind = MESSAGE_VAL,
                              .val = {.keyspace = flight->keyspace,
                                      .stamp = flight->record.stamp,
                                      .key = flight_key(flight)}};
    agreement_send_all(strong->agreement, effects, (set->in_sync | set->joining) & live, &message);
}

// Returns whether every replica has the record durably. Requests a shrink if one of them is down.
static bool is_replicated(struct strong *strong, const struct flight *flight)
{
    if (!flight->ordered || !flight->persisted)
        return false;
    const struct replica_set *set = strong_slot(strong, flight->keyspace, flight->slot);
    node_set live = cluster_map_live(&strong->agreement->map);
    node_set held = flight->acked | node_bit(strong->self);
    node_set needed = set->in_sync | set->joining;
    if (!RULE(WHOLE_LIST))
        needed &= live;
    if ((needed & ~live) != 0)
        want_shrink(strong, flight->keyspace, flight->slot);
    return (needed & ~(held & live)) == 0;
}

static void commit_everywhere(struct strong *strong, struct effects *effects, struct flight *flight)
{
    send_val(strong, effects, flight);
    commit_flight(strong, effects, flight);
}

// Removes flights from the commit queue up to the first barrier that cannot commit yet, and commits
// those that are replicated. The others commit when their last ACK arrives.
static void drain_commit_queue(struct strong *strong, struct effects *effects)
{
    while (!list_empty(&strong->commit_queue)) {
        struct flight *first = LIST_ITEM(strong->commit_queue.next, struct flight, commit_link);
        bool replicated = is_replicated(strong, first);
        if (first->is_barrier && !replicated)
            return;
        list_remove(&first->commit_link);
        if (replicated)
            commit_everywhere(strong, effects, first);
    }
}

static void try_commit(struct strong *strong, struct effects *effects, struct flight *flight)
{
    if (!is_replicated(strong, flight))
        return;
    if (list_empty(&flight->commit_link))
        commit_everywhere(strong, effects, flight);
    else
        drain_commit_queue(strong, effects);
}

void primary_on_ack(struct strong *strong, struct effects *effects, node_id from,
                    const struct message_ack *ack)
{
    struct flight *flight = flights_find(&strong->flights, (uint32_t)ack->keyspace, ack->key);
    if (flight == NULL || !flight->ordered || stamp_compare(flight->record.stamp, ack->stamp) != 0)
        return;
    flight->acked |= node_bit(from);
    strong->acked_us[from] = effects->now_us;
    try_commit(strong, effects, flight);
}

void primary_on_check(struct strong *strong, struct effects *effects, node_id from,
                      const struct message_check *check)
{
    uint32_t keyspace = (uint32_t)check->keyspace;
    if (!key_is_valid(check->key))
        return;
    uint16_t slot = slot_of_key(check->key);
    const struct replica_set *set = strong_slot(strong, keyspace, slot);
    struct flight *flight = flights_find(&strong->flights, keyspace, check->key);
    if (set == NULL || !strong_is_primary(strong, set) || !strong->ready ||
        (flight != NULL && !flight->kept))
        return;
    // Nothing is in flight here: what a replica still holds in flight was committed, and its VAL
    // was lost. A certificate may be gone already.
    struct record record;
    enum err error = record_store_get(strong->data, keyspace, slot, check->key, &record);
    bool same = error == ERR_OK && stamp_compare(record.stamp, check->stamp) == 0;
    if (!same && !(error == ERR_NOT_FOUND && check->dead))
        return;
    struct message message = {
        .kind = MESSAGE_VAL,
        .val = {.keyspace = keyspace, .stamp = check->stamp, .key = check->key}};
    agreement_send(strong->agreement, effects, from, &message);
}

// --- a backup follows

static void send_ack(struct strong *strong, struct effects *effects, const struct flight *flight)
{
    const struct replica_set *set = strong_slot(strong, flight->keyspace, flight->slot);
    if (!strong->live || set == NULL || flight->epoch != strong_epoch(strong))
        return;
    struct message message = {.kind = MESSAGE_ACK,
                              .ack = {.keyspace = flight->keyspace,
                                      .stamp = flight->record.stamp,
                                      .key = flight_key(flight)}};
    agreement_send(strong->agreement, effects, set->primary, &message);
}

void backup_send_check(struct strong *strong, struct effects *effects, struct flight *flight)
{
    const struct replica_set *set = strong_slot(strong, flight->keyspace, flight->slot);
    flight_touch(&strong->flights, flight, effects->now_us);
    if (!strong->live || set == NULL || strong_is_primary(strong, set))
        return;
    struct message message = {.kind = MESSAGE_CHECK,
                              .check = {.keyspace = flight->keyspace,
                                        .stamp = flight->record.stamp,
                                        .dead = flight->record.dead,
                                        .key = flight_key(flight)}};
    agreement_send(strong->agreement, effects, set->primary, &message);
}

// The same record again: resent, or re-sent by a new primary.
static void take_again(struct strong *strong, struct effects *effects, struct flight *flight)
{
    flight->epoch = strong_epoch(strong);
    if (flight->persisted)
        send_ack(strong, effects, flight);
    else
        flight->ack_owed = true;
}

static void take(struct strong *strong, struct effects *effects, uint32_t keyspace, uint16_t slot,
                 struct slice key, const struct record *record, struct flight *flight)
{
    uint64_t former_ms = strong_expiry(strong, keyspace, slot, key, flight);
    bool is_uncommitted = flight != NULL && !flight->kept && !flight->committed;
    struct stamp former =
        is_uncommitted ? flight->former : follow_former(strong, keyspace, key, flight);
    if (flight != NULL && !is_uncommitted) {
        // Committed before; whoever waits there waits for the next record now.
        struct list waiting;
        list_init(&waiting);
        list_move_all(&waiting, &flight->waiting);
        flight_end(&strong->flights, effects, flight);
        flight = flights_add(&strong->flights, keyspace, slot, key, effects->now_us);
        list_move_all(&flight->waiting, &waiting);
    } else if (flight != NULL) {
        abandon_writers(strong, effects, flight);
    } else {
        flight = flights_add(&strong->flights, keyspace, slot, key, effects->now_us);
    }
    flight->former = former;
    flight->epoch = strong_epoch(strong);
    flight->ack_owed = true;
    strong_write(strong, effects, flight, former_ms, record);
}

// Whether this node holds the slot, or is to, and `from` orders its writes.
static bool follows(const struct strong *strong, uint32_t keyspace, uint16_t slot, node_id from)
{
    const struct replica_set *set = strong_slot(strong, keyspace, slot);
    return strong->live && set != NULL && set->primary == from &&
           node_set_has(set->in_sync | set->joining, strong->self);
}

// Whether `from` may tell this node of a new record of the key.
static bool may_take(const struct strong *strong, node_id from, uint32_t keyspace, struct slice key,
                     struct slice bytes, struct record *record)
{
    return key_is_valid(key) && record_decode(bytes, record) == ERR_OK &&
           follows(strong, keyspace, slot_of_key(key), from);
}

static void take_if_newer(struct strong *strong, struct effects *effects, uint32_t keyspace,
                          struct slice key, const struct record *record)
{
    struct flight *flight = flights_find(&strong->flights, keyspace, key);
    bool current = flight != NULL && !flight->kept;
    int order = current ? stamp_compare(record->stamp, flight->record.stamp) : 1;
    if (current && order == 0 && !flight->committed)
        take_again(strong, effects, flight);
    else if (!current || order > 0 || flight->epoch < strong_epoch(strong))
        take(strong, effects, keyspace, slot_of_key(key), key, record, flight);
}

void backup_on_inv(struct strong *strong, struct effects *effects, node_id from,
                   const struct message_inv *inv)
{
    uint32_t keyspace = (uint32_t)inv->keyspace;
    struct record record;
    if (may_take(strong, from, keyspace, inv->key, inv->record, &record))
        take_if_newer(strong, effects, keyspace, inv->key, &record);
}

void backup_on_inv_group(struct strong *strong, struct effects *effects, node_id from,
                         const struct message_inv_group *inv)
{
    uint32_t keyspace = (uint32_t)inv->keyspace;
    struct cursor in = cursor_of(inv->records);
    struct record record;
    while (cursor_left(&in) > 0) {
        struct slice key = cursor_counted(&in);
        if (!may_take(strong, from, keyspace, key, cursor_counted(&in), &record))
            return;
    }
    struct flight *last = NULL;
    in = cursor_of(inv->records);
    while (cursor_left(&in) > 0) {
        struct slice key = cursor_counted(&in);
        enum err error = record_decode(cursor_counted(&in), &record);
        CHECK(error == ERR_OK);
        take_if_newer(strong, effects, keyspace, key, &record);
        struct flight *flight = flights_find(&strong->flights, keyspace, key);
        if (last != NULL && flight != NULL)
            flight_join(last, flight);
        last = flight != NULL ? flight : last;
    }
}

// A record of the store's own, which the next look at the store ends.
static void take_stored(struct strong *strong, struct effects *effects, uint32_t keyspace,
                        uint16_t slot, struct slice key, const struct record *record,
                        struct flight *flight)
{
    struct buf bytes;
    struct record copy;
    buf_init(&bytes, VALUE_BYTES_MAX + RECORD_OVERHEAD_MAX);
    record_encode(&bytes, record);
    enum err error = record_decode(buf_slice(&bytes), &copy);
    CHECK(error == ERR_OK);
    take(strong, effects, keyspace, slot, key, &copy, flight);
    buf_release(&bytes);
}

void backup_on_inv_again(struct strong *strong, struct effects *effects, node_id from,
                         const struct message_inv_again *again)
{
    uint32_t keyspace = (uint32_t)again->keyspace;
    if (!key_is_valid(again->key))
        return;
    uint16_t slot = slot_of_key(again->key);
    if (!follows(strong, keyspace, slot, from))
        return;
    struct flight *flight = flights_find(&strong->flights, keyspace, again->key);
    struct record record;
    bool current = flight != NULL && !flight->kept && !flight->committed;
    if (current && stamp_compare(flight->record.stamp, again->stamp) == 0) {
        take_again(strong, effects, flight);
    } else if (record_store_get(strong->data, keyspace, slot, again->key, &record) == ERR_OK &&
               stamp_compare(record.stamp, again->stamp) == 0) {
        // Equal stamps, equal records: what was committed here before the last map, say.
        take_stored(strong, effects, keyspace, slot, again->key, &record, flight);
    } else {
        struct message want = {.kind = MESSAGE_INV_WANT,
                               .inv_want = {.keyspace = again->keyspace,
                                            .stamp = again->stamp,
                                            .round = again->round,
                                            .key = again->key}};
        agreement_send(strong->agreement, effects, from, &want);
    }
}

void backup_on_val(struct strong *strong, struct effects *effects, node_id from,
                   const struct message_val *val)
{
    struct flight *flight = flights_find(&strong->flights, (uint32_t)val->keyspace, val->key);
    if (!strong->live || flight == NULL || flight->kept || flight->committed ||
        stamp_compare(flight->record.stamp, val->stamp) != 0)
        return;
    const struct replica_set *set = strong_slot(strong, flight->keyspace, flight->slot);
    if (set != NULL && set->primary == from && !flight->ordered)
        commit_flight(strong, effects, flight);
}
