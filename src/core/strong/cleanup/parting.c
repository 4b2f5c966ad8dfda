#include "core/strong/cleanup/parting.h"

#include "base/rule.h"
#include "core/strong/cleanup/housekeeping.h"

enum { AGAIN_US = 2000, BLOCKED_AGAIN_US = 100 * 1000 };

static bool is_parting(const struct keyspace *keyspace)
{
    return keyspace->together && !keyspace_has_one_primary(keyspace);
}

// Returns whether this node has synced the shard's batches up to `batch`, which is committed.
static bool sync_locally(const struct storage *storage, struct effects *effects,
                         struct shard *shard, uint64_t batch)
{
    // The primary repeats its request, and only the first one for a batch starts a sync.
    if (shard->barrier.batch < batch)
        shard->barrier = (struct shard_barrier){.batch = batch, .token = effects_barrier(effects)};
    return storage->durable_token >= shard->barrier.token;
}

static bool sync_replicas(const struct cleanup *cleanup, struct effects *effects,
                          struct shard *shard)
{
    const struct agreement *agreement = cleanup->local->agreement;
    bool is_synced = sync_locally(cleanup->storage, effects, shard, shard->spanned);
    node_set awaited = shard->followers & ~shard->barrier.synced;
    struct message message = {.kind = MESSAGE_BARRIER_WANT,
                              .barrier_want = {shard->keyspace, shard->spanned}};
    agreement_send_all(agreement, effects, awaited, &message);
    return is_synced && awaited == 0;
}

void parting_on_message(struct cleanup *cleanup, struct effects *effects, node_id from,
                        const struct message *message)
{
    if (message->kind == MESSAGE_BARRIER) {
        struct shard *shard = shard_of_message(cleanup->replication, message->barrier.keyspace, 0);
        // An answer for an earlier batch says nothing about the transactions since.
        if (shard != NULL && shard->barrier.batch == message->barrier.batch)
            shard->barrier.synced |= node_bit(from);
        return;
    }
    const struct message_barrier_want *want = &message->barrier_want;
    struct shard *shard = shard_of_message(cleanup->replication, want->keyspace, 0);
    struct message answer = {.kind = MESSAGE_BARRIER, .barrier = {want->keyspace, want->batch}};
    if (shard != NULL && shard->set->primary == from &&
        sync_locally(cleanup->storage, effects, shard, want->batch))
        agreement_send(cleanup->local->agreement, effects, from, &answer);
}

static void prepare_parting(struct cleanup *cleanup, struct effects *effects, struct shard *shard)
{
    static const uint8_t tag = SYSTEM_SPANS;
    struct store_key first;
    struct store_key end;
    struct store_key found = {.length = 0};
    if (!shard->is_primary || shard->may_part || shard->has_down_member)
        return;
    // The slots form one shard, whose slot 0 lists the unfinished tasks that span slots.
    store_key_of(&first, shard->keyspace, RECORD_SYSTEM, 0, slice_of(&tag, 1));
    store_key_of(&end, shard->keyspace, RECORD_SYSTEM, 1, slice_of(NULL, 0));
    if (tail_scan(&cleanup->storage->tail, store_key_slice(&first), store_key_slice(&end),
                  txn_copy_first_name, &found, STORE_PLAIN) != ERR_OK)
        return;
    bool is_blocked = false;
    if (found.length > 0) {
        is_blocked = !housekeeping_run_task(cleanup, shard, store_key_slice(&found));
        // The task's own writes span slots, so they must be committed and synced too.
        shard->spanned = shard_newest_batch(shard);
    } else if (shard->committed >= shard->spanned &&
               (!RULE(SYNC_PARTING) || sync_replicas(cleanup, effects, shard))) {
        shard->may_part = true;
        cleanup->replication->wants_changed = true;
    }
    effects_wake(effects, effects->now_us + (is_blocked ? BLOCKED_AGAIN_US : AGAIN_US));
}

void parting_wants(const struct cleanup *cleanup, struct wants *out)
{
    const struct cluster_map *map = &cleanup->local->agreement->map;
    for (unsigned i = 0; i < map->keyspace_count && cleanup->replication->ready; i++) {
        const struct keyspace *keyspace = &map->keyspaces[i].keyspace;
        const struct shard *shard = shard_find(cleanup->replication, keyspace->id, 0);
        struct slot_set slots;
        if (!is_parting(keyspace) || shard == NULL || !shard->is_primary)
            continue;
        // A replica that is down may hold a multi-slot transaction that no other node has. Request
        // its removal from the in-sync set before the slots get separate primaries.
        if (shard->has_down_member) {
            slot_set_clear(&slots);
            slot_set_add(&slots, 0);
            wants_add_shrink(out, keyspace->id, &slots);
        } else if (shard->may_part) {
            wants_add_part(out, keyspace->id);
        }
    }
}

void parting_tick(struct cleanup *cleanup, struct effects *effects)
{
    const struct cluster_map *map = &cleanup->local->agreement->map;
    for (unsigned i = 0; i < map->keyspace_count && cleanup->replication->ready; i++)
        if (is_parting(&map->keyspaces[i].keyspace))
            prepare_parting(cleanup, effects,
                            shard_of(cleanup->replication, map->keyspaces[i].keyspace.id, 0));
}
