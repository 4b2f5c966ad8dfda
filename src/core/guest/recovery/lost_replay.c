#include "core/guest/recovery/lost_replay.h"

#include "base/check.h"
#include "core/gossip/pace.h"
#include "core/guest/recovery/lost_store.h"
#include "core/space/forecast.h"
#include "core/space/space_load.h"

enum { BATCH_STEPS = 512, BATCH_BYTES_MAX = 4 * FIRST_WINS_VALUE_BYTES_MAX };

void lost_replay_release(struct lost_replay *replay)
{
    lost_merge_release(&replay->merge);
    knowledge_release(&replay->written);
}

static enum err append_value(struct decision_builder *builder, const struct lost_step *step)
{
    const struct lost_decision *decision = &step->decision;
    struct versions *versions = &builder->space->versions;
    struct operation operation = {.key = decision->write.key,
                                  .dead = step->action == LOST_DELETE_VALUE};
    enum err error = space_load(builder->space, operation.key, versions);
    const struct version *final = forecast_newest_final(versions);
    if (error == ERR_OK && final != NULL)
        error = context_raise(&operation.context, final->header.dot);
    decision_builder_supersede(builder, versions, true, &operation.context);
    if (!operation.dead) {
        operation.role = OPERATION_FINAL;
        operation.version = decision->write.version;
        operation.expiry_ms = decision->expiry_ms;
        operation_set_value(&operation, decision->value);
    }
    decision_builder_append(builder, &builder->origins->main, &operation);
    return error;
}

// The retention period of an outcome starts again (rule R43).
static enum err append_replayed_record(struct decision_builder *builder,
                                       const struct lost_decision *record, bool discards)
{
    const struct space *space = builder->space;
    uint8_t room[KEY_BYTES_MAX];
    struct write_outcome outcome;
    struct buf bytes;
    if (record->kind == LOST_REJECTION)
        return decision_builder_replace(builder, outcome_key(RECORD_REJECTED, record->write, room),
                                        &record->value);
    enum err error = outcome_decode(record->value, &outcome);
    CHECK(error == ERR_OK);
    if (discards && !outcome_is_rejection(outcome.outcome))
        outcome.outcome = OUTCOME_DISCARDED;
    outcome.decided_ms = space->setting.outcome_retention_ms != 0 ? space->utc_ms : 0;
    buf_init(&bytes, 2 * sizeof outcome);
    outcome_encode(&bytes, &outcome);
    struct slice value = buf_slice(&bytes);
    error =
        decision_builder_replace(builder, outcome_key(RECORD_OUTCOME, record->write, room), &value);
    buf_release(&bytes);
    return error;
}

// Later writes get higher versions than the restored ones, unless a device has forged its clock.
static enum err append_step(struct decision_builder *builder, const struct lost_step *step,
                            bool discards)
{
    uint64_t counter = step->decision.write.version.counter;
    if (counter > builder->clock && counter < OPERATION_COUNTER_MAX &&
        counter <= builder->space->clock + SPACE_CLOCK_STEP_MAX)
        builder->clock = counter;
    return step->action == LOST_PUT_RECORD
               ? append_replayed_record(builder, &step->decision, discards)
               : append_value(builder, step);
}

// Returns ERR_RETRY for every batch but the last, which alone gets a checkpoint.
static enum err make_batch(struct lost_replay *replay, struct space *space, struct buf *out)
{
    struct decision_builder builder;
    struct lost_step step;
    enum err error = decision_builder_begin(&builder, &replay->origins, space, out);
    for (unsigned i = 0; i < BATCH_STEPS && out->length < DECISION_BATCH_BYTES && error == ERR_OK;
         i++) {
        error = replay->discards ? lost_merge_next_discarded(&replay->merge, space, &step)
                                 : lost_merge_next(&replay->merge, space, &step);
        if (error == ERR_NOT_FOUND)
            return decision_builder_finish(&builder, ERR_OK);
        if (error == ERR_OK && step.action != LOST_KEEP)
            error = append_step(&builder, &step, replay->discards);
    }
    return decision_builder_finish(&builder, error == ERR_OK ? ERR_RETRY : error);
}

static enum err write_batch(struct lost_replay *replay, const struct node_parts *node,
                            struct space *space)
{
    struct gossip *gossip = &node->peering->gossip;
    struct buf batch;
    if (deferred_is_busy(gossip) || overlay_bytes(&gossip->overlay) > BATCH_BYTES_MAX)
        return ERR_BUSY;
    buf_init(&batch, BATCH_BYTES_MAX);
    space->utc_ms = pace_utc_ms(gossip);
    enum err error = make_batch(replay, space, &batch);
    for (struct cursor in = cursor_of(buf_slice(&batch));
         (error == ERR_OK || error == ERR_RETRY) && cursor_left(&in) > 0;) {
        struct operation operation;
        enum operation_form form;
        operation_decode(&in, space->id, &operation, &form);
        if (in.failed ||
            space_apply(space, node->effects, &operation, form, SPACE_FROM_SESSION) != SPACE_NEWS)
            error = ERR_FULL;
    }
    buf_release(&batch);
    (void)overlay_token(&gossip->overlay, node->effects);
    if (error != ERR_OK)
        return error;
    replay->token = effects_barrier(node->effects);
    knowledge_copy(&replay->written, &space->known);
    return ERR_BUSY;
}

// Resuming deletes the lists, so this member must not have the only copy of their decisions.
static enum err spread(struct lost_replay *replay, const struct node_parts *node,
                       struct replica *replica)
{
    const struct cluster_map *map = &node->agreement->map;
    struct gossip *gossip = &node->peering->gossip;
    if (gossip->overlay.durable < replay->token)
        return ERR_BUSY;
    node_set left = cluster_map_live(map) & ~replay->confirmed;
    for (node_id id = node_set_first(left); id != NODE_NONE; id = node_set_after(left, id)) {
        uint64_t peer = cluster_map_node(map, id)->store_id;
        const struct replica_friend *friend = replica_find_friend(replica, peer);
        if (peer == gossip->config.self ||
            (friend != NULL && knowledge_contains(&friend->known, &replay->written)))
            replay->confirmed |= node_bit(id);
        else
            (void)sessions_exchange(gossip, node->effects, replay->space, peer, false);
    }
    return (left & ~replay->confirmed) == 0 ? ERR_OK : ERR_BUSY;
}

void lost_replay_step(void *context, const struct node_parts *parts)
{
    struct lost_replay *replay = context;
    struct replica *replica = replica_find(&parts->peering->gossip, replay->space);
    uint64_t damage = replica != NULL ? lost_store_damage(replica) : 0;
    if (replica == NULL || damage != replay->merge.damage ||
        (damage == 0 && !replica->primary.keyspace->is_paused))
        replay->status = ERR_ILLEGAL;
    else if (replica->space.damaged && damage == 0)
        replay->status = ERR_UNAVAILABLE;
    else if (!lease_is_held(&parts->agreement->lease))
        replay->status = ERR_BUSY;
    else if (replay->token == 0)
        replay->status = write_batch(replay, parts, &replica->space);
    else
        replay->status = spread(replay, parts, replica);
}
