// Takeover: in every new map a primary collects what is in flight, re-sends the greatest record of
// each key with its old stamp, takes it itself, and only then orders.
//
// It asks every live replica of the slots whose primary it is; a node answers only in the same
// epoch, and takes no INV of an older one from then on, so what it tells is all there will ever be
// of earlier epochs. Records come in order of (keyspace, slot, key), a bounded message at a time; a
// lost one is asked for again. Of a large record only the stamp is told at first: the new primary
// mostly has it.

#include "base/check.h"
#include "base/rule.h"
#include "core/strong/legacy/order.h"

#include <stdlib.h>

enum { TAKEOVER_BYTES = 4u << 20, ASK_AGAIN_US = 30 * 1000 };

static bool is_mine(const struct strong *strong, const struct flight *flight)
{
    const struct replica_set *set = strong_slot(strong, flight->keyspace, flight->slot);
    return set != NULL && strong_is_primary(strong, set);
}

static void ask(struct strong *strong, struct effects *effects, node_id peer)
{
    struct message message = {.kind = MESSAGE_TAKEOVER_WANT,
                              .takeover_want = {.whole = node_set_has(strong->takeover_whole, peer),
                                                .after = buf_slice(&strong->takeover_after[peer])}};
    agreement_send(strong->agreement, effects, peer, &message);
}

// Sends some of what is left again: a step has a budget. Meanwhile new requests queue behind a
// flight that waits.
static void send_again(struct strong *strong, struct effects *effects)
{
    struct list *link;
    while (!effects_over_budget(effects) &&
           (link = list_take_first(&strong->takeover_left)) != NULL) {
        struct flight *flight = LIST_ITEM(link, struct flight, age_link);
        list_append(&strong->flights.by_age, &flight->age_link);
        if (RULE(TAKEOVER))
            primary_adopt(strong, effects, flight);
    }
    if (!list_empty(&strong->takeover_left))
        effects_wake(effects, effects->now_us);
}

static int compare_stamps(const void *left, const void *right)
{
    return stamp_compare((*(struct flight *const *)left)->record.stamp,
                         (*(struct flight *const *)right)->record.stamp);
}

// Everything is collected: what is in flight in this node's slots goes out again. The keys that its
// transactions read are unknown here, so every such record is a barrier (rule 46).
static void finish(struct strong *strong, struct effects *effects)
{
    struct flight **adopted = memory_new((strong->flights.table.count + 1) * sizeof *adopted);
    size_t count = 0;
    strong->ready = true;
    strong->wants_changed = true;
    // Committing can end flights and begin others: first all are put in a row.
    for (struct flight *flight = flights_next(&strong->flights, NULL); flight != NULL;
         flight = flights_next(&strong->flights, flight))
        if (!flight->kept && !flight->committed && is_mine(strong, flight))
            adopted[count++] = flight;
    qsort(adopted, count, sizeof(struct flight *), compare_stamps);
    for (size_t i = 0; i < count; i++) {
        adopted[i]->spans_slots = true;
        primary_add_barrier(strong, adopted[i]);
        list_remove(&adopted[i]->age_link);
        list_append(&strong->takeover_left, &adopted[i]->age_link);
    }
    free(adopted);
    send_again(strong, effects);
    strong->look_at_parked = true;
}

void takeover_begin(struct strong *strong, struct effects *effects)
{
    strong->ready = false;
    strong->takeover_us = effects->now_us;
    list_move_all(&strong->flights.by_age, &strong->takeover_left);
    strong->takeover_whole = 0;
    strong->takeover_wanted = strong->live && RULE(TAKEOVER) ? strong_peers(strong) : 0;
    for (unsigned id = 0; id <= NODES_MAX; id++)
        buf_clear(&strong->takeover_after[id]);
    if (!strong->live)
        return;
    strong->takeover_sent_us = 0;
    if (strong->takeover_wanted == 0)
        finish(strong, effects);
    else
        takeover_tick(strong, effects);
}

void takeover_tick(struct strong *strong, struct effects *effects)
{
    send_again(strong, effects);
    if (strong->takeover_wanted == 0)
        return;
    if (strong->takeover_sent_us == 0 ||
        effects->now_us >= strong->takeover_sent_us + ASK_AGAIN_US) {
        node_set wanted = strong->takeover_wanted;
        for (node_id id = node_set_first(wanted); id != NODE_NONE; id = node_set_after(wanted, id))
            ask(strong, effects, id);
        strong->takeover_sent_us = effects->now_us;
    }
    effects_wake(effects, strong->takeover_sent_us + ASK_AGAIN_US);
}

static int compare_flights(const void *left, const void *right)
{
    const struct flight *a = *(struct flight *const *)left;
    const struct flight *b = *(struct flight *const *)right;
    struct store_key x;
    struct store_key y;
    store_key_make(&x, a->keyspace, a->slot, flight_key(a));
    store_key_make(&y, b->keyspace, b->slot, flight_key(b));
    return slice_compare(store_key_slice(&x), store_key_slice(&y));
}

// A joiner tells only what came by INV since its join: what it had before loses to everything.
static bool may_tell(const struct strong *strong, const struct flight *flight, node_id primary)
{
    const struct replica_set *set = strong_slot(strong, flight->keyspace, flight->slot);
    if (flight->kept || flight->committed || set == NULL || set->primary != primary)
        return false;
    return node_set_has(set->in_sync, strong->self) ||
           (node_set_has(set->joining, strong->self) && flight->epoch >= set->join_epoch);
}

// The flights for `primary` whose store keys come after `after`, in order; gives an array to be
// freed.
static struct flight **flights_to_tell(const struct strong *strong, node_id primary,
                                       struct slice after, size_t *count)
{
    struct flight **told = memory_new((strong->flights.table.count + 1) * sizeof *told);
    *count = 0;
    for (struct flight *flight = flights_next(&strong->flights, NULL); flight != NULL;
         flight = flights_next(&strong->flights, flight)) {
        struct store_key name;
        store_key_make(&name, flight->keyspace, flight->slot, flight_key(flight));
        if (may_tell(strong, flight, primary) && slice_compare(store_key_slice(&name), after) > 0)
            told[(*count)++] = flight;
    }
    qsort(told, *count, sizeof(struct flight *), compare_flights);
    return told;
}

static void append_told(struct buf *out, const struct flight *flight, bool whole)
{
    struct store_key name;
    store_key_make(&name, flight->keyspace, flight->slot, flight_key(flight));
    buf_append_counted(out, store_key_slice(&name));
    stamp_encode(out, flight->record.stamp);
    buf_append_counted(out, slice_of(flight->record_bytes, whole ? flight->record_length : 0));
}

// Whether no other record of its group was told up to `after`.
static bool comes_first(const struct flight *flight, struct slice after)
{
    struct flight *at = flight_next_of_group(flight);
    for (; at != flight; at = flight_next_of_group(at)) {
        struct store_key name;
        store_key_make(&name, at->keyspace, at->slot, flight_key(at));
        if (slice_compare(store_key_slice(&name), after) <= 0)
            return false;
    }
    return true;
}

// Tells a record; the first one of a group, or one that is wanted whole, after all others of it.
static void tell(const struct strong *strong, struct buf *out, struct flight *flight,
                 const struct message_takeover_want *want, bool wanted_whole)
{
    bool with_group = flight_has_group(flight) && flight->told_in != strong->told_count &&
                      RULE(WHOLE_GROUPS) && (wanted_whole || comes_first(flight, want->after));
    struct flight *at = flight_next_of_group(flight);
    for (; at != flight && flight->told_in != strong->told_count; at = flight_next_of_group(at)) {
        at->told_in = strong->told_count;
        if (with_group && !at->committed)
            append_told(out, at, true);
    }
    append_told(out, flight,
                wanted_whole || with_group || flight->record_length < RECORD_LARGE_BYTES);
}

void takeover_on_want(struct strong *strong, struct effects *effects, node_id from,
                      const struct message_takeover_want *want)
{
    if (!strong->live ||
        parcels_has_kind(effects->parcels, strong_store(strong, from), MESSAGE_TAKEOVER))
        return;
    size_t count;
    struct flight **told = flights_to_tell(strong, from, want->after, &count);
    struct buf records;
    buf_init(&records, MESSAGE_RECORDS_BYTES_MAX);
    size_t i = 0;
    strong->told_count++;
    for (; i < count && (i <= want->whole || records.length < TAKEOVER_BYTES); i++) {
        size_t length = records.length;
        tell(strong, &records, told[i], want, i == 0 && want->whole);
        if (records.overflown) {
            // One record or transaction always fits. This one starts the next message.
            CHECK(i > 0);
            records.length = length;
            break;
        }
    }
    struct message message = {.kind = MESSAGE_TAKEOVER,
                              .takeover = {.after = want->after,
                                           .whole = want->whole,
                                           .done = i == count,
                                           .records = buf_slice(&records)}};
    agreement_send(strong->agreement, effects, from, &message);
    buf_release(&records);
    free(told);
}

bool takeover_read_told(struct cursor *in, struct told_record *told)
{
    told->name = cursor_counted(in);
    told->stamp = stamp_decode(in);
    struct slice record = cursor_counted(in);
    told->whole = record.length > 0;
    told->record = (struct record){.stamp = told->stamp};
    return !in->failed && store_key_parse(told->name, &told->keyspace, &told->slot, &told->key) &&
           (!told->whole || record_decode(record, &told->record) == ERR_OK);
}

static bool is_for_me(const struct strong *strong, const struct told_record *told)
{
    const struct replica_set *set = strong_slot(strong, told->keyspace, told->slot);
    return slot_of_key(told->key) == told->slot && set != NULL && strong_is_primary(strong, set);
}

// Whether it is greater than what this node has of the key.
static bool is_news(const struct strong *strong, const struct told_record *told,
                    const struct flight *flight)
{
    struct record own = {0};
    if (flight != NULL)
        own = flight->record;
    else if (record_store_get(strong->data, told->keyspace, told->slot, told->key, &own) != ERR_OK)
        own = (struct record){0};
    return stamp_compare(told->stamp, own.stamp) > 0 &&
           (RULE(GREATEST_RECORD) || stamp_is_zero(own.stamp));
}

static void collect(struct strong *strong, struct effects *effects, const struct told_record *told,
                    struct flight *flight)
{
    uint64_t former_ms = strong_expiry(strong, told->keyspace, told->slot, told->key, flight);
    if (flight != NULL && (flight->kept || flight->committed)) {
        abandon_flight(strong, effects, flight);
        flight = NULL;
    }
    if (flight == NULL)
        flight =
            flights_add(&strong->flights, told->keyspace, told->slot, told->key, effects->now_us);
    abandon_writers(strong, effects, flight);
    strong_write(strong, effects, flight, former_ms, &told->record);
    flight->epoch = strong_epoch(strong);
}

void takeover_on_records(struct strong *strong, struct effects *effects, node_id from,
                         const struct message_takeover *takeover)
{
    struct buf *after = &strong->takeover_after[from];
    if (!node_set_has(strong->takeover_wanted, from) ||
        node_set_has(strong->takeover_whole, from) != takeover->whole ||
        !slice_equal(takeover->after, buf_slice(after)))
        return;
    struct cursor in = cursor_of(takeover->records);
    struct slice last = {0};
    bool lacks = false; // the next one, which was not told whole
    struct flight *before = NULL;
    while (cursor_left(&in) > 0 && !lacks) {
        struct told_record told;
        if (!takeover_read_told(&in, &told))
            return;
        struct flight *flight = flights_find(&strong->flights, told.keyspace, told.key);
        bool news = is_for_me(strong, &told) && is_news(strong, &told, flight);
        lacks = news && !told.whole;
        if (news && told.whole)
            collect(strong, effects, &told, flight);
        if (!lacks)
            last = told.name;
        flight = flights_find(&strong->flights, told.keyspace, told.key);
        if (flight != NULL && before != NULL)
            flight_join(before, flight);
        // Others could end meanwhile.
        before = flight != NULL && !flight->kept && !flight->committed ? flight : before;
    }
    strong->takeover_whole &= ~node_bit(from);
    strong->takeover_whole |= lacks ? node_bit(from) : 0;
    if (last.length > 0) {
        buf_clear(after);
        buf_append_slice(after, last);
    }
    if (takeover->done && !lacks) {
        strong->takeover_wanted &= ~node_bit(from);
        if (strong->takeover_wanted == 0)
            finish(strong, effects);
    } else if (lacks || last.length > 0) {
        ask(strong, effects, from);
    }
}
