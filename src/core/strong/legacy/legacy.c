#include "core/strong/legacy/legacy.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/strong/legacy/legacy_parts.h"

#include <stdlib.h>

enum {
    RESEND_US = 60 * 1000,
    PENDING_AGE_MAX_US = 6 * 1000 * 1000,
    RESENDS_PER_TICK_MAX = 512,
    MARKS_BYTES_MAX = 256 << 20
};

// --- start

static bool load_mark(void *context, struct slice name, struct slice value)
{
    (void)value;
    buf_append_counted(context, name);
    return true;
}

// Restores an in-flight write at startup from its write intent (a "mark"). As before the restart,
// the record is durable but not known to be committed.
static void load_flight(struct strong *strong, struct slice name, uint64_t now_us)
{
    uint32_t keyspace;
    uint16_t slot;
    struct slice key;
    struct record record;
    if (!store_key_parse(name, &keyspace, &slot, &key) ||
        record_store_get(strong->data, keyspace, slot, key, &record) != ERR_OK)
        return;
    struct flight *flight = flights_add(&strong->flights, keyspace, slot, key, now_us);
    flight_restore(&strong->flights, flight, &record);
}

static enum err load_marks(struct strong *strong, uint64_t now_us)
{
    struct buf names;
    buf_init(&names, MARKS_BYTES_MAX);
    enum err error = strong->data->ops->scan(strong->data->self, STORE_MARKS, slice_of(NULL, 0),
                                             slice_of(NULL, 0), load_mark, &names);
    struct cursor in = cursor_of(buf_slice(&names));
    while (RULE(KEEP_MARKS) && error == ERR_OK && cursor_left(&in) > 0)
        load_flight(strong, cursor_counted(&in), now_us);
    flights_find_groups(&strong->flights);
    if (names.overflown)
        error = ERR_CORRUPT;
    buf_release(&names);
    return error;
}

enum err legacy_init(struct strong *strong, uint64_t now_us)
{
    flights_init(&strong->flights);
    pendings_init(&strong->pendings);
    list_init(&strong->parked);
    turn_init(&strong->turn);
    list_init(&strong->commit_queue);
    list_init(&strong->takeover_left);
    for (unsigned id = 0; id <= NODES_MAX; id++)
        buf_init(&strong->takeover_after[id], STORE_KEY_BYTES_MAX);
    strong->joiner = joiner_new();
    strong->authorities = authorities_new();
    return load_marks(strong, now_us);
}

void legacy_release(struct strong *strong)
{
    struct pending *pending;
    while ((pending = pendings_oldest(&strong->pendings)) != NULL)
        pendings_remove(&strong->pendings, pending);
    turn_release(&strong->turn);
    flights_release(&strong->flights);
    for (unsigned id = 0; id <= NODES_MAX; id++)
        buf_release(&strong->takeover_after[id]);
    joiner_free(strong->joiner);
    authorities_free(strong->authorities);
}

// --- handling a new cluster map

static void give_back_writes(struct strong *strong, struct effects *effects, struct flight *flight)
{
    struct list kept;
    struct list *link;
    list_init(&kept);
    while ((link = list_take_first(&flight->waiting)) != NULL) {
        struct pending *pending = LIST_ITEM(link, struct pending, link);
        if (strong->live && pending->request.kind == REQUEST_READ)
            list_append(&kept, &pending->link);
        else
            strong_answer_error(strong, effects, pending, ERR_RETRY);
    }
    list_move_all(&flight->waiting, &kept);
}

static void revise_flight(struct strong *strong, struct effects *effects, struct flight *flight)
{
    const struct replica_set *set = strong_slot(strong, flight->keyspace, flight->slot);
    node_set holders = set != NULL ? set->in_sync | set->joining : 0;
    bool joining = set != NULL && node_set_has(set->joining, strong->self);
    strong->ordered_count -= flight->ordered;
    flight->ordered = false;
    flight->ack_owed = false;
    list_remove(&flight->commit_link);
    if (flight->kept) {
        // This entry only remembers that the key was replicated during a catch-up. It is obsolete
        // once that catch-up has ended or a new one has begun.
        if (!joining || flight->epoch < set->join_epoch)
            flight_end(&strong->flights, effects, flight);
        return;
    }
    if (!strong->live) {
        // A node that is down keeps its in-flight records. It reports them when it is up again, or
        // drops them if it rejoins as a learner.
        abandon_writers(strong, effects, flight);
        give_back_writes(strong, effects, flight);
        return;
    }
    if (!node_set_has(holders, strong->self) || (joining && flight->epoch < set->join_epoch)) {
        // This node has left the slot or is rejoining it, so it stops tracking the write. The
        // record stays in the store, and a later catch-up keeps it only if the primary has it too.
        if (set != NULL && flight->record.dead)
            sweep_add_tombstone(strong, effects, flight->keyspace, flight->slot);
        abandon_flight(strong, effects, flight);
        return;
    }
    if (set->primary != strong->self)
        give_back_writes(strong, effects, flight);
}

void legacy_revise(struct strong *strong, struct effects *effects)
{
    struct flight *next;
    strong->settle_wanted = 0;
    for (struct flight *flight = flights_next(&strong->flights, NULL); flight != NULL;
         flight = next) {
        next = flights_next(&strong->flights, flight);
        revise_flight(strong, effects, flight);
    }
}

static void look_at_parked(struct strong *strong, struct effects *effects);

void legacy_begin_epoch(struct strong *strong, struct effects *effects)
{
    authorities_on_map(strong);
    joiner_on_map(strong, effects);
    takeover_begin(strong, effects);
    look_at_parked(strong, effects);
}

// --- requests

static void read_in_flight(struct strong *strong, struct effects *effects, uint64_t since_us,
                           uint64_t handle, const struct request *request, struct flight *flight)
{
    if (!flight->committed || strong_is_due(strong, flight->record.expiry_ms)) {
        struct pending *pending = pendings_add(&strong->pendings, handle, request, since_us);
        list_append(&flight->waiting, &pending->link);
        return;
    }
    struct reply reply = strong_reply_of(&flight->record);
    strong_add_watermark(strong, request, &reply);
    strong->answer(strong->answer_context, effects, handle, &reply);
}

// Handles a read of a key that has expired by this node's clock. Only the primary may delete the
// key, and the read then waits for that delete to commit. Other nodes reply ERR_RETRY.
static void read_due(struct strong *strong, struct effects *effects, uint64_t since_us,
                     uint64_t handle, const struct request *request)
{
    enum err error = primary_end_due(strong, effects, request->keyspace, slot_of_key(request->key),
                                     request->key);
    struct flight *flight = flights_find(&strong->flights, request->keyspace, request->key);
    if (error == ERR_OK && flight != NULL) {
        read_in_flight(strong, effects, since_us, handle, request, flight);
    } else if (error == ERR_BUSY) {
        struct pending *pending = pendings_add(&strong->pendings, handle, request, since_us);
        list_append(&strong->parked, &pending->link);
    } else {
        strong->answer(strong->answer_context, effects, handle,
                       &(struct reply){.error = ERR_RETRY});
    }
}

static void read_request(struct strong *strong, struct effects *effects, uint64_t since_us,
                         uint64_t handle, const struct request *request)
{
    struct reply reply;
    uint16_t slot = slot_of_key(request->key);
    if (strong_read_now(strong, request, &reply)) {
        strong->answer(strong->answer_context, effects, handle, &reply);
    } else if (!strong_serves(strong, request->keyspace, slot)) {
        strong->answer(strong->answer_context, effects, handle,
                       &(struct reply){.error = ERR_RETRY});
    } else {
        struct flight *flight = flights_find(&strong->flights, request->keyspace, request->key);
        if (flight == NULL || flight->kept)
            read_due(strong, effects, since_us, handle, request);
        else
            read_in_flight(strong, effects, since_us, handle, request, flight);
    }
}

static void dispatch(struct strong *strong, struct effects *effects, uint64_t since_us,
                     uint64_t handle, const struct request *request)
{
    if (strong->pendings.count >= PENDINGS_MAX || strong->pendings.bytes >= PENDINGS_BYTES_MAX) {
        strong->answer(strong->answer_context, effects, handle, &(struct reply){.error = ERR_BUSY});
        strong_end_turn(strong, effects, handle);
    } else if (request->kind != REQUEST_LIST && !key_is_valid(request->key)) {
        // This protocol does not support the key, so the node that forwarded the request must have
        // a newer cluster map. It retries until this node has that map too.
        strong->answer(strong->answer_context, effects, handle,
                       &(struct reply){.error = ERR_RETRY});
    } else if (request->kind == REQUEST_READ) {
        read_request(strong, effects, since_us, handle, request);
    } else if (request->kind == REQUEST_LIST) {
        listing_request(strong, effects, since_us, handle, request);
    } else if (request->kind == REQUEST_GROUP) {
        group_request(strong, effects, since_us, handle, request);
    } else {
        primary_request(strong, effects, since_us, handle, request);
    }
}

static void look_at_parked(struct strong *strong, struct effects *effects)
{
    struct list parked;
    struct list *link;
    list_init(&parked);
    list_move_all(&parked, &strong->parked);
    strong->look_at_parked = false;
    while (!effects_over_budget(effects) && (link = list_take_first(&parked)) != NULL) {
        struct pending *pending = LIST_ITEM(link, struct pending, link);
        pendings_detach(&strong->pendings, pending);
        dispatch(strong, effects, pending->since_us, pending->handle, &pending->request);
        free(pending);
    }
    if (!list_empty(&parked)) {
        list_move_all(&strong->parked, &parked);
        strong->look_at_parked = true;
        effects_wake(effects, 0);
    }
}

void legacy_request(struct strong *strong, struct effects *effects, uint64_t handle,
                    const struct request *request)
{
    dispatch(strong, effects, effects->now_us, handle, request);
    if (strong->look_at_parked)
        look_at_parked(strong, effects);
}

void legacy_give_back(struct strong *strong, struct effects *effects)
{
    struct list *end = &strong->pendings.by_age;
    struct list *next;
    for (struct list *link = end->next; link != end; link = next) {
        struct pending *pending = LIST_ITEM(link, struct pending, age_link);
        next = link->next;
        if (!pending->decided)
            strong_answer_error(strong, effects, pending, ERR_RETRY);
    }
}

// --- messages, completed store writes and timers

static void route(struct strong *strong, struct effects *effects, node_id from,
                  const struct message *message)
{
    switch (message->kind) {
    case MESSAGE_INV:
        backup_on_inv(strong, effects, from, &message->inv);
        break;
    case MESSAGE_INV_GROUP:
        backup_on_inv_group(strong, effects, from, &message->inv_group);
        break;
    case MESSAGE_INV_AGAIN:
        backup_on_inv_again(strong, effects, from, &message->inv_again);
        break;
    case MESSAGE_INV_WANT:
        primary_on_inv_want(strong, effects, from, &message->inv_want);
        break;
    case MESSAGE_ACK:
        primary_on_ack(strong, effects, from, &message->ack);
        break;
    case MESSAGE_VAL:
        backup_on_val(strong, effects, from, &message->val);
        break;
    case MESSAGE_CHECK:
        primary_on_check(strong, effects, from, &message->check);
        break;
    case MESSAGE_TAKEOVER_WANT:
        takeover_on_want(strong, effects, from, &message->takeover_want);
        break;
    case MESSAGE_TAKEOVER:
        if (strong->ready && node_set_has(strong->settle_wanted, from))
            settle_on_records(strong, effects, from, &message->takeover);
        takeover_on_records(strong, effects, from, &message->takeover);
        break;
    case MESSAGE_SYNC_OPEN:
        authority_on_open(strong, effects, from, &message->sync_open);
        break;
    case MESSAGE_SYNC_SYMBOLS:
        joiner_on_symbols(strong, effects, &message->sync_symbols);
        break;
    case MESSAGE_SYNC_MORE:
        authority_on_more(strong, effects, from, &message->sync_more);
        break;
    case MESSAGE_SYNC_FETCH:
        authority_on_fetch(strong, effects, from, &message->sync_fetch);
        break;
    case MESSAGE_SYNC_RECORDS:
        joiner_on_records(strong, effects, &message->sync_records);
        break;
    default:
        break;
    }
}

void legacy_on_message(struct strong *strong, struct effects *effects, node_id from,
                       const struct message *message)
{
    route(strong, effects, from, message);
    if (strong->look_at_parked)
        look_at_parked(strong, effects);
    effects_wake(effects, effects->now_us + RESEND_US);
}

void legacy_on_durable(struct strong *strong, struct effects *effects, uint64_t token)
{
    struct flight *flight;
    while ((flight = flights_next_persisted(&strong->flights, token)) != NULL)
        persisted_flight(strong, effects, flight);
    joiner_on_durable(strong, effects, token);
    if (strong->look_at_parked)
        look_at_parked(strong, effects);
}

static void resend(struct strong *strong, struct effects *effects)
{
    for (unsigned i = 0; i < RESENDS_PER_TICK_MAX && !list_empty(&strong->flights.by_age); i++) {
        struct flight *flight = LIST_ITEM(strong->flights.by_age.next, struct flight, age_link);
        if (effects->now_us < flight->touched_us + RESEND_US) {
            effects_wake(effects, flight->touched_us + RESEND_US);
            return;
        }
        if (effects_over_budget(effects))
            break;
        stuck_look_at_flight(strong, effects, flight, effects->now_us);
        if (flight->ordered)
            primary_send_again(strong, effects, flight);
        else
            backup_send_check(strong, effects, flight);
    }
    effects_wake(effects, list_empty(&strong->flights.by_age) ? UINT64_MAX : effects->now_us);
}

static void expire(struct strong *strong, struct effects *effects)
{
    struct pending *pending;
    uint64_t moved_us = effects->parcels != NULL ? effects->parcels->moved_us : 0;
    while ((pending = pendings_oldest(&strong->pendings)) != NULL &&
           effects->now_us >= parcels_deadline_us(pending->since_us, PENDING_AGE_MAX_US, moved_us))
        strong_answer_error(strong, effects, pending,
                            pending->decided && pending->wrote ? ERR_UNKNOWN : ERR_TIMEOUT);
    if (pending != NULL)
        effects_wake(effects, parcels_deadline_us(pending->since_us, PENDING_AGE_MAX_US, moved_us));
}

void legacy_tick(struct strong *strong, struct effects *effects)
{
    takeover_tick(strong, effects);
    resend(strong, effects);
    expire(strong, effects);
    joiner_tick(strong, effects);
    due_tick(strong, effects);
    if (strong->look_at_parked)
        look_at_parked(strong, effects);
}

bool legacy_is_in_flight(const struct strong *strong, uint32_t keyspace, struct slice key)
{
    const struct flight *flight = flights_find(&strong->flights, keyspace, key);
    return flight != NULL && !flight->kept;
}

void legacy_invariants(const struct strong *strong)
{
    flights_invariants(&strong->flights);
    CHECK(strong->ordered_count <= strong->flights.table.count);
    CHECK(strong->ordered_count == 0 || strong->ready);
}
