#include "core/gossip/publishing.h"

#include "base/check.h"
#include "core/causal/baseline_codec.h"

#include <stdlib.h>

// Told at once of a new record; the others hear of it with their next session.
enum { TOLD_AT_ONCE = 3 };

static void record_name(struct buf *out, const struct replica *replica)
{
    buf_init(out, STORE_KEY_BYTES_MAX);
    buf_append_slice(out, slice_of_text("stability/"));
    buf_append_u64_be(out, replica->space.id);
}

static void remember(struct replica *replica, struct slice bytes, struct stamp number)
{
    buf_clear(&replica->stability);
    buf_append_slice(&replica->stability, bytes);
    replica->stability_number = number;
}

static bool decode_own(const struct replica *replica, struct stability_record *out)
{
    return stability_decode(buf_slice(&replica->stability), replica->space.baseline, out) == ERR_OK;
}

static void store_record(struct gossip *gossip, struct effects *effects,
                         const struct replica *replica, struct slice bytes)
{
    struct buf name;
    record_name(&name, replica);
    overlay_put(&gossip->overlay, effects, STORE_META, buf_slice(&name), bytes);
    buf_release(&name);
}

void publishing_load(struct gossip *gossip, struct replica *replica)
{
    struct buf name;
    struct slice bytes;
    struct stability_record record = {0};
    buf_init(&replica->stability, STABILITY_BYTES_MAX);
    buf_init(&replica->unpublished, STABILITY_BYTES_MAX);
    record_name(&name, replica);
    // A record that is lost or damaged comes again from others.
    // So does that of a space that is being removed: what it says was removed with it.
    if (!replica->space.forgetting &&
        overlay_get(&gossip->overlay, STORE_META, buf_slice(&name), &bytes) == ERR_OK &&
        stability_decode(bytes, replica->space.baseline, &record) == ERR_OK) {
        remember(replica, bytes, record.number);
        replica->stability_unread = true;
    }
    replica->next_stability_us = gossip->now_us;
    stability_release(&record);
    buf_release(&name);
}

void publishing_forget(struct gossip *gossip, struct effects *effects,
                       const struct replica *replica)
{
    struct buf name;
    record_name(&name, replica);
    overlay_remove(&gossip->overlay, effects, STORE_META, buf_slice(&name));
    buf_release(&name);
}

static void stop_making(struct replica *replica)
{
    if (replica->maker != NULL)
        stability_maker_release(replica->maker);
    free(replica->maker);
    replica->maker = NULL;
    replica->durable_awaited = false;
    buf_clear(&replica->unpublished);
}

void publishing_release(struct replica *replica)
{
    stop_making(replica);
    knowledge_release(&replica->durable);
    buf_release(&replica->stability);
    buf_release(&replica->unpublished);
}

static void begin_making(struct replica *replica)
{
    struct stability_record newest = {0};
    replica->maker_since = replica->primary.keyspace->primary_epoch;
    bool has = decode_own(replica, &newest);
    replica->maker = memory_zeroed(1, sizeof *replica->maker);
    stability_maker_init(replica->maker, replica->primary.self, replica->setting.retention_ms,
                         has ? &newest : NULL);
    stability_release(&newest);
}

// Whether the map names this peer, with a lease or without, and has since the maker began.
static bool goes_on_making(const struct replica *replica)
{
    const struct replica_primary *primary = &replica->primary;
    return primary->keyspace != NULL && primary->self != NODE_NONE &&
           primary->keyspace->primary == primary->self &&
           primary->keyspace->primary_epoch == replica->maker_since;
}

// The maker outlives a lease that is lost for a while: it signs nothing then, but what it remembers
// of the retention stays true.
void publishing_set_primary(struct gossip *gossip, uint64_t id,
                            const struct replica_primary *primary)
{
    struct replica *replica = replica_find(gossip, id);
    if (replica == NULL)
        return;
    replica->primary = *primary;
    // The decision log follows a change of the voters at once.
    if (replica->decisions != NULL && replica->decisions->map_epoch != primary->map->epoch) {
        replica->decisions->map_epoch = primary->map->epoch;
        replica->decisions->wake_us = gossip->now_us;
        if (gossip->floor.epoch != 0)
            replica->decisions->reminder_us = gossip->now_us + 1;
        if (primary->keyspace->primary != primary->self)
            replica->decisions->ticks_without_progress = 0;
    }
    if (replica->maker != NULL && !goes_on_making(replica))
        stop_making(replica);
    if (primary->is_self && replica->maker == NULL)
        begin_making(replica);
    replica_wake_for(gossip, replica);
}

static void send_record(struct gossip *gossip, struct effects *effects,
                        const struct replica *replica, uint64_t peer, const struct buf *record)
{
    struct message message = {
        .kind = MESSAGE_STABILITY,
        .stability = {.space = replica->space.id, .record = buf_slice(record)}};
    pace_send(gossip, effects, peer, &message);
}

void publishing_help(struct gossip *gossip, struct effects *effects, struct replica *replica,
                     uint64_t peer, struct stamp number)
{
    if (replica->stability.length > 0 && stamp_compare(number, replica->stability_number) < 0)
        send_record(gossip, effects, replica, peer, &replica->stability);
}

static bool must_countersign(const struct replica *replica, uint64_t epoch)
{
    return epoch != 0 && epoch < replica->stability_number.counter &&
           replica->primary.self != NODE_NONE;
}

// The copy includes the baselines that follow `shared`.
static void send_countersigned(struct gossip *gossip, struct effects *effects,
                               const struct replica *replica, uint64_t peer,
                               const struct baseline *shared)
{
    struct baseline *chain = replica->space.baseline;
    struct stability_record record = {0};
    if (!decode_own(replica, &record))
        return;
    // No keyspace had a primary in the first epoch, so any member may sign for it (rule R15).
    record.number = (struct stamp){.counter = 1, .id = 1};
    record.node = replica->primary.self;
    knowledge_rebase(&record.stable, chain);
    if (stability_sign(&record, replica->primary.secret) == ERR_OK) {
        buf_clear(&gossip->scratch);
        stability_encode_baselines(&gossip->scratch, chain, shared);
        stability_encode(&gossip->scratch, &record);
        send_record(gossip, effects, replica, peer, &gossip->scratch);
    }
    stability_release(&record);
}

void publishing_countersign(struct gossip *gossip, struct effects *effects,
                            const struct replica *replica, uint64_t peer,
                            const struct message *message)
{
    if (must_countersign(replica, message->epoch))
        send_countersigned(gossip, effects, replica, peer, replica->space.baseline);
}

void publishing_fetch(struct gossip *gossip, struct effects *effects, const struct replica *replica,
                      uint64_t peer)
{
    buf_clear(&gossip->scratch);
    baseline_locator_encode(&gossip->scratch, replica->space.baseline);
    struct message message = {
        .kind = MESSAGE_BASELINE_FETCH,
        .baseline_fetch = {.space = replica->space.id, .locator = buf_slice(&gossip->scratch)}};
    pace_send(gossip, effects, peer, &message);
}

void publishing_on_fetch(struct gossip *gossip, struct effects *effects,
                         const struct replica *replica, uint64_t peer,
                         const struct message *message)
{
    struct cursor in = cursor_of(message->baseline_fetch.locator);
    struct baseline *chain = replica->space.baseline;
    const struct baseline *shared = baseline_locator_decode(&in, chain);
    // A reply without baselines could only cause the same request again.
    if (cursor_finish(&in) != ERR_OK || shared == chain)
        return;
    if (must_countersign(replica, message->epoch)) {
        send_countersigned(gossip, effects, replica, peer, shared);
        return;
    }
    struct buf record = stability_with_baselines(buf_slice(&replica->stability), chain, shared);
    send_record(gossip, effects, replica, peer, &record);
    buf_release(&record);
}

static void stabilise(struct effects *effects, struct replica *replica,
                      const struct stability_record *record)
{
    // Past the bounds of knowledge S stays as it is: less is called stable than could be.
    enum err error = space_stabilise(&replica->space, effects, &record->stable, &record->horizon);
    (void)error;
}

void publishing_retry(struct effects *effects, struct replica *replica)
{
    struct stability_record record = {0};
    if (decode_own(replica, &record) &&
        (!knowledge_contains(&replica->space.horizon, &record.horizon) ||
         !knowledge_contains(&replica->space.stable, &record.stable)))
        stabilise(effects, replica, &record);
    stability_release(&record);
}

// --- making

static void make(struct gossip *gossip, struct effects *effects, struct replica *replica)
{
    const struct stability_record *record = NULL;
    struct stability_moment moment = {.epoch = replica->primary.map->epoch,
                                      .now_us = gossip->now_us,
                                      .lease_held = replica->primary.is_self,
                                      .clean_audit_us = replica->clean_audit_us,
                                      .secret = replica->primary.secret};
    // Guests exchange the records of signed keyspaces with each other, without baselines.
    if (!replica->space.setting.is_signed)
        moment.baseline_origins = replica->setting.baseline_origins;
    replica->durable_awaited = false;
    // Only the record with the highest number spreads, and a former primary's can lack what this
    // primary has confirmed.
    if (stamp_compare(replica->stability_number, replica->maker->newest.number) > 0)
        replica->maker->changed = true;
    if (stability_make(replica->maker, &replica->space, &replica->durable, &moment, &record) !=
        ERR_OK)
        return;
    buf_clear(&replica->unpublished);
    stability_encode(&replica->unpublished, record);
    replica->unpublished_number = record->number;
    space_adopt_baseline(&replica->space, effects, record->stable.baseline);
    store_record(gossip, effects, replica, buf_slice(&replica->unpublished));
    replica->unpublished_token = overlay_token(&gossip->overlay, effects);
}

// A client may present its cursor to any member, so all of them need a new baseline at once.
static void tell_members(struct gossip *gossip, struct effects *effects,
                         const struct replica *replica)
{
    const struct cluster_map *map = replica->primary.map;
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].id != replica->primary.self)
            send_record(gossip, effects, replica, map->nodes[i].store_id, &replica->stability);
}

static void publish(struct gossip *gossip, struct effects *effects, struct replica *replica)
{
    const struct stability_record *record = &replica->maker->newest;
    bool has_new_baseline =
        !baseline_equal(replica->space.stable.baseline, record->stable.baseline);
    remember(replica, buf_slice(&replica->unpublished), replica->unpublished_number);
    buf_clear(&replica->unpublished);
    // Another primary's record may have replaced the chain since this one was made.
    space_adopt_baseline(&replica->space, effects, record->stable.baseline);
    stabilise(effects, replica, record);
    if (has_new_baseline)
        tell_members(gossip, effects, replica);
    for (unsigned i = 0; i < TOLD_AT_ONCE; i++) {
        const struct peer *peer = peers_choose(&gossip->peers, replica->space.id, gossip->now_us);
        if (peer != NULL)
            send_record(gossip, effects, replica, peer->store_id, &replica->stability);
    }
}

void publishing_tick(struct gossip *gossip, struct effects *effects, struct replica *replica)
{
    if (!replica_stability_is_due(replica) || gossip->now_us < replica->next_stability_us)
        return;
    // An earlier run may have ended between the record and what it does to the space.
    if (replica->stability_unread)
        publishing_retry(effects, replica);
    replica->stability_unread = false;
    if (!replica_stability_is_due(replica))
        return;
    replica->next_stability_us = pace_jittered_us(gossip, replica->setting.stability_ms);
    knowledge_copy(&replica->durable, replica->decisions != NULL
                                          ? &replica->decisions->proposer.settled
                                          : &replica->space.known);
    replica->durable_token = overlay_token(&gossip->overlay, effects);
    replica->durable_awaited = true;
    publishing_on_durable(gossip, effects, replica, gossip->overlay.durable);
}

void publishing_on_durable(struct gossip *gossip, struct effects *effects, struct replica *replica,
                           uint64_t token)
{
    if (replica->maker == NULL)
        return;
    if (replica->unpublished.length > 0 && replica->unpublished_token <= token)
        publish(gossip, effects, replica);
    else if (replica->durable_awaited && replica->durable_token <= token)
        make(gossip, effects, replica);
    replica_wake_for(gossip, replica);
}

// --- taking

static const struct signing_key *key_of(const void *context, node_id id)
{
    const struct map_node *node = cluster_map_node(context, id);
    return node != NULL ? (const struct signing_key *)(const void *)node->key : NULL;
}

// The newest record chooses the chain of baselines. Any other record can only extend it.
static void take_record(struct gossip *gossip, struct effects *effects, struct replica *replica,
                        const struct stability_record *record)
{
    struct baseline *own = replica->space.baseline;
    struct baseline *chain = record->stable.baseline;
    const struct baseline *common = baseline_common(own, chain);
    bool is_newest = stamp_compare(record->number, replica->stability_number) > 0;
    if (common == own || (is_newest && !baseline_equal(common, chain)))
        space_adopt_baseline(&replica->space, effects, chain);
    stabilise(effects, replica, record);
    if (!is_newest)
        return;
    buf_clear(&replica->stability);
    stability_encode(&replica->stability, record);
    replica->stability_number = record->number;
    store_record(gossip, effects, replica, buf_slice(&replica->stability));
}

bool publishing_on_record(struct gossip *gossip, struct effects *effects, struct replica *replica,
                          const struct message_stability *message)
{
    const struct replica_primary *primary = &replica->primary;
    struct stability_record record = {0};
    if (primary->map == NULL || primary->keyspace == NULL)
        return true;
    enum err error = stability_decode(message->record, replica->space.baseline, &record);
    if (error != ERR_OK)
        return error != ERR_NOT_FOUND;
    struct stability_authority authority = {.space = replica->space.id,
                                            .epoch = primary->map->epoch,
                                            .primary = primary->keyspace->primary,
                                            .since = primary->keyspace->primary_epoch,
                                            .key_of = key_of,
                                            .context = primary->map};
    if (stability_judge(&record, &authority) == STABILITY_TAKE)
        take_record(gossip, effects, replica, &record);
    stability_release(&record);
    return true;
}
