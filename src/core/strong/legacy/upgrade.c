// Hands an in-flight write of the legacy protocol over to the current protocol, by adding it to the
// tail (the table of uncommitted records). The primary then replicates the record in the first
// batch of the new epoch, and the write's reply waits for that batch.

#include "core/strong/legacy/legacy_parts.h"

static void move_to_tail(struct strong *strong, const struct flight *flight)
{
    struct store_key name;
    store_key_make(&name, flight->keyspace, flight->slot, flight_key(flight));
    // If the record is already committed, name its own version as the one that it replaces. The
    // change feed skips such a write, and thus does not report the record twice.
    struct txn_write write = {.name = store_key_slice(&name),
                              .record = flight->record,
                              .former.stamp =
                                  flight->committed ? flight->record.stamp : flight->former};
    struct tail_entry *entry =
        tail_put(&strong->tail, tail_find(&strong->tail, write.name), &write);
    entry->epoch = flight->epoch;
    entry->token = flight->token;
    entry->is_stored_tombstone = flight->record.dead;
    buf_append_counted(&strong->intents.stale, write.name);
}

static void hold_writers(struct strong *strong, struct effects *effects, struct flight *flight)
{
    const struct dependency first_batch = {shard_of(strong, flight->keyspace, flight->slot), 1};
    const struct shard *shard = first_batch.shard;
    struct list *link;
    if (!strong->live || shard == NULL || !node_set_has(shard->set->in_sync, strong->self) ||
        !shard->has_min_in_sync)
        abandon_writers(strong, effects, flight);
    while ((link = list_take_first(&flight->writers)) != NULL) {
        struct pending *pending = LIST_ITEM(link, struct pending, link);
        waiting_hold(strong, effects, pending->handle, &pending->reply, &first_batch, 1);
        pendings_remove(&strong->pendings, pending);
    }
}

void legacy_upgrade(struct strong *strong, struct effects *effects)
{
    const struct flights *flights = &strong->flights;
    struct pending *pending;
    for (struct flight *flight = flights_next(flights, NULL); flight != NULL;
         flight = flights_next(flights, flight))
        if (!flight->kept)
            move_to_tail(strong, flight);
    strong->is_sharded = true;
    shards_place(strong, effects);
    for (struct flight *flight = flights_next(flights, NULL); flight != NULL;
         flight = flights_next(flights, flight))
        hold_writers(strong, effects, flight);
    while ((pending = pendings_oldest(&strong->pendings)) != NULL)
        strong_answer_error(strong, effects, pending, ERR_RETRY);
    legacy_release(strong);
}
