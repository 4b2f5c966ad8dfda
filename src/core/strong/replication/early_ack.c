#include "core/strong/replication/early_ack.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/strong/replication/primary.h"

enum {
    // A disk that hangs for this long has been marked as down (rule 51), unless it is needed.
    BACKLOG_US_MAX = 5 * 1000 * 1000,
    // Longer than a proposer waits before it asks a member again that has missed a confirmation.
    PAUSE_US = 5 * 1000 * 1000
};

static bool is_note_synced(const struct storage *storage)
{
    return storage->durable_token >= storage->lag_note.token;
}

void early_ack_on_map(struct replication *replication, struct effects *effects)
{
    const struct local_node *local = replication->local;
    replication->early_ack_resume_us = 0;
    // A node that shuts down removes its note, so that it does not restart as a suspect.
    lag_note_update(&replication->storage->lag_note, effects, &local->agreement->map,
                    replication->draining ? NODE_NONE : local->self);
}

bool early_ack_pause(struct replication *replication, struct effects *effects)
{
    const struct cluster_map *map = &replication->local->agreement->map;
    struct lag_note *note = &replication->storage->lag_note;
    if (replication->local->live && note->bytes.length > 0) {
        lag_note_update(note, effects, map, NODE_NONE);
        replication->early_ack_resume_us = effects->now_us + cluster_map_paced_us(map, PAUSE_US);
    }
    // The WAL is synced in order, so a synced removal also covers every acknowledged batch. A
    // failed store keeps its note.
    return note->bytes.length == 0 && is_note_synced(replication->storage);
}

void early_ack_tick(struct replication *replication, struct effects *effects)
{
    if (replication->early_ack_resume_us != 0 && replication->local->live &&
        effects->now_us >= replication->early_ack_resume_us)
        early_ack_on_map(replication, effects);
}

static bool has_long_backlog(const struct replication *replication, const struct shard *shard,
                             uint64_t now_us)
{
    const struct local_node *local = replication->local;
    if (list_empty(&shard->unsynced))
        return false;
    const struct shard_batch *oldest = LIST_ITEM(shard->unsynced.next, struct shard_batch, link);
    uint64_t age_max_us = cluster_map_paced_us(&local->agreement->map, BACKLOG_US_MAX);
    bool is_too_old = now_us >= oldest->since_us + age_max_us;
    bool is_too_large = replication->storage->tail.bytes >= local->memory->shares[SHARE_TAIL] / 2;
    return is_too_old || is_too_large;
}

static void acknowledge_early(struct replication *replication, struct effects *effects,
                              struct shard *shard, uint64_t token)
{
    uint64_t logged = shard_last_stored(shard, token);
    if (logged <= shard->logged || logged <= shard->durable)
        return;
    CHECK(logged <= shard->applied);
    shard->logged = logged;
    struct message message = {.kind = MESSAGE_BATCH_LOGGED,
                              .batch_logged = {shard->keyspace, shard->slot, logged}};
    if (shard->is_primary)
        primary_advance(replication, effects, shard);
    else
        agreement_send(replication->local->agreement, effects, shard->set->primary, &message);
}

void early_ack_on_logged(struct replication *replication, struct effects *effects, uint64_t token)
{
    const struct storage *storage = replication->storage;
    struct list *active = &replication->shards.active;
    // Invariant 1: after a restart, only the note shows that this node may lack committed writes.
    if (storage->lag_note.bytes.length == 0 || (!is_note_synced(storage) && RULE(SYNC_LAG_NOTE)))
        return;
    for (struct list *link = active->next; link != active; link = link->next) {
        struct shard *shard = LIST_ITEM(link, struct shard, active_link);
        // A learner never acknowledges early, so it has synced every commit when it is promoted.
        if (shard->lag_limit > 0 && node_set_has(shard->set->in_sync, replication->local->self) &&
            !has_long_backlog(replication, shard, effects->now_us))
            acknowledge_early(replication, effects, shard, token);
    }
}
