// Sends in-flight writes from the primary to its replicas (INV messages). A small write is resent
// until it is acknowledged. A large write or a transaction is resent only to replicas that report
// that they lack it.

#include "base/check.h"
#include "base/rule.h"
#include "core/strong/legacy/legacy_parts.h"

node_set primary_owing(const struct strong *strong, const struct flight *flight)
{
    const struct replica_set *set = strong_slot(strong, flight->keyspace, flight->slot);
    node_set live = cluster_map_live(&strong->agreement->map);
    return (set->in_sync | set->joining) & live & ~flight->acked & ~node_bit(strong->self);
}

static void send_one(struct strong *strong, struct effects *effects, const struct flight *flight,
                     node_set to)
{
    struct message message = {
        .kind = MESSAGE_INV,
        .inv = {.keyspace = flight->keyspace,
                .key = flight_key(flight),
                .record = slice_of(flight->record_bytes, flight->record_length)}};
    agreement_send_all(strong->agreement, effects, to, &message);
}

// Sends all uncommitted records of the transaction that `flight` belongs to in one message.
static void send_group(struct strong *strong, struct effects *effects, const struct flight *flight,
                       node_set to)
{
    struct buf records;
    const struct flight *at = flight;
    buf_init(&records, MESSAGE_RECORDS_BYTES_MAX);
    do {
        if (!RULE(WHOLE_GROUPS)) {
            send_one(strong, effects, at, to);
        } else if (!at->committed) {
            buf_append_counted(&records, flight_key(at));
            buf_append_counted(&records, slice_of(at->record_bytes, at->record_length));
        }
        at = flight_next_of_group(at);
    } while (at != flight);
    CHECK(!records.overflown);
    struct message message = {
        .kind = MESSAGE_INV_GROUP,
        .inv_group = {.keyspace = flight->keyspace, .records = buf_slice(&records)}};
    if (records.length > 0)
        agreement_send_all(strong->agreement, effects, to, &message);
    buf_release(&records);
}

void primary_send_inv(struct strong *strong, struct effects *effects, struct flight *flight,
                      node_set to)
{
    struct flight *at = flight;
    if (flight_has_group(flight))
        send_group(strong, effects, flight, to);
    else
        send_one(strong, effects, flight, to);
    do {
        at->sequence = effects->sequence;
        at->served |= to;
        at = flight_next_of_group(at);
    } while (at != flight);
}

// Returns the members of `nodes` to which the in-flight record is still being transferred.
static node_set on_their_way(const struct strong *strong, const struct effects *effects,
                             const struct flight *flight, node_set nodes)
{
    node_set found = 0;
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        if (parcels_has(effects->parcels, strong_store(strong, id), flight->sequence))
            found |= node_bit(id);
    return found;
}

void primary_send_again(struct strong *strong, struct effects *effects, struct flight *flight)
{
    node_set to = primary_owing(strong, flight);
    node_set coming = on_their_way(strong, effects, flight, to);
    flight_touch(&strong->flights, flight, effects->now_us);
    if (coming != 0)
        flight->way_us = effects->now_us;
    to &= ~coming;
    if (to == 0)
        return;
    if (flight->record_length < RECORD_LARGE_BYTES && !flight_has_group(flight)) {
        primary_send_inv(strong, effects, flight, to);
        return;
    }
    // Ask the replicas whether they need the record, instead of resending it. If two copies were in
    // transit, a replica could apply the second after the record had committed. A copy is therefore
    // sent only in response to the primary's latest question (`round`), when no other copy is in
    // transit.
    flight->round++;
    flight->served = 0;
    struct message message = {.kind = MESSAGE_INV_AGAIN,
                              .inv_again = {.keyspace = flight->keyspace,
                                            .stamp = flight->record.stamp,
                                            .round = flight->round,
                                            .key = flight_key(flight)}};
    agreement_send_all(strong->agreement, effects, to, &message);
}

void primary_on_inv_want(struct strong *strong, struct effects *effects, node_id from,
                         const struct message_inv_want *want)
{
    struct flight *flight = flights_find(&strong->flights, (uint32_t)want->keyspace, want->key);
    if (flight == NULL || !flight->ordered || flight->round != want->round ||
        stamp_compare(flight->record.stamp, want->stamp) != 0 ||
        !node_set_has(primary_owing(strong, flight) & ~flight->served, from))
        return;
    primary_send_inv(strong, effects, flight, node_bit(from));
}
