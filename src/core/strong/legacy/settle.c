// Drains a primary before a planned stop, so that no replica still regards a committed write as in
// flight (uncommitted).
//
// The next primary would commit such a write again, and to do so it would first remove all down
// nodes from the slot's in-sync set. If nodes are stopped or failed one after another, a single
// delayed commit notification (VAL) could thus leave the last node as the only in-sync replica.
//
// The primary stops accepting writes and waits for its own in-flight writes to commit. It then asks
// its replicas for their in-flight writes, as a new primary does. It sends VAL for each write
// reported, and repeats the question until none are left.

#include "core/strong/legacy/legacy_parts.h"

static void ask_peers(struct strong *strong, struct effects *effects)
{
    node_set wanted = strong->settle_wanted;
    struct message message = {.kind = MESSAGE_TAKEOVER_WANT};
    agreement_send_all(strong->agreement, effects, wanted, &message);
    // Ask the other primaries whether the in-flight writes that they sent to this node have
    // committed.
    for (struct flight *flight = flights_next(&strong->flights, NULL);
         flight != NULL && !effects_over_budget(effects);
         flight = flights_next(&strong->flights, flight))
        if (!flight->kept && !flight->committed && !flight->ordered)
            backup_send_check(strong, effects, flight);
}

bool legacy_is_drained(struct strong *strong, struct effects *effects, bool may_ask)
{
    if (!strong->ready || strong->ordered_count > 0)
        return false;
    bool is_quiet = strong->flights.table.count == strong->flights.kept_count;
    if (is_quiet && strong->settle_wanted == 0)
        return true;
    if (may_ask)
        ask_peers(strong, effects);
    return false;
}

void settle_on_records(struct strong *strong, struct effects *effects, node_id from,
                       const struct message_takeover *takeover)
{
    struct cursor in = cursor_of(takeover->records);
    if (takeover->done && cursor_left(&in) == 0)
        strong->settle_wanted &= ~node_bit(from);
    while (cursor_left(&in) > 0) {
        struct told_record told;
        if (!takeover_read_told(&in, &told))
            return;
        struct message_check check = {.keyspace = told.keyspace,
                                      .stamp = told.stamp,
                                      .dead = told.record.dead,
                                      .key = told.key};
        primary_on_check(strong, effects, from, &check);
    }
}
