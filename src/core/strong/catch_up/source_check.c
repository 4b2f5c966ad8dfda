#include "core/strong/catch_up/source_check.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/strong/storage/damage.h"
#include "core/strong/storage/slot_check.h"

enum { BARRIER_POLL_US = 5000 };

void source_check_on_want(struct catch_up *catch_up, struct effects *effects, node_id from,
                          const struct message_check_want *want)
{
    const struct session_request request =
        session_request_of(want->session, want->keyspace, want->join_epoch, want->slots);
    struct sync_session *known = sync_session_find(catch_up, from, want->session);
    struct sync_session *session =
        known != NULL ? known : sync_session_begin(catch_up, from, &request);
    struct digests *digests =
        session != NULL ? digests_find(catch_up->storage, session->keyspace) : NULL;
    if (digests == NULL)
        return;
    session->task = SESSION_CHECKING;
    // A repeated request does not start the check again, which could keep it from ever ending.
    if (known != NULL || !RULE(CHECK_SOURCE))
        return;
    if (want->gives_up)
        session->given_up = session->slots;
    // A stalled repair may have waited only for this learner's copy. Marking the slot as damaged
    // again restarts the repair, which now finds `given_up` and can accept the loss (repair.c).
    for (unsigned slot = 0; want->gives_up && slot_set_find(&session->slots, &slot); slot++)
        if (slot_health_of(&digests->health, slot) == SLOT_STALLED)
            damage_mark(catch_up->storage, digests, slot);
    slot_set_unite(&digests->to_check, &session->slots);
    slot_checks_run(catch_up->storage, effects);
}

// Adds the slots that a former replica's copy could still improve.
static void add_incomplete(const struct storage *storage, const struct digests *digests,
                           struct slot_set *slots)
{
    const struct lost_table *lost = &storage->integrity.lost;
    slot_set_unite(slots, &digests->health.damaged);
    for (size_t i = 0; i < lost->count; i++)
        if (store_key_keyspace(lost_name(lost->records[i])) == digests->keyspace)
            slot_set_add(slots, store_key_slot(lost_name(lost->records[i])));
}

// The client keeps asking about incomplete slots, so those are refused without a check.
void source_check_on_sweep_want(struct catch_up *catch_up, node_id from,
                                const struct message_sweep_want *want)
{
    const struct session_request request = {want->session, want->keyspace, .slots = want->slots,
                                            .purpose = PURPOSE_SWEEP};
    struct sync_session *session = sync_session_find(catch_up, from, want->session);
    if (session == NULL) {
        session = sync_session_begin(catch_up, from, &request);
        if (session == NULL)
            return;
        struct digests *digests = digests_find(catch_up->storage, session->keyspace);
        // A session begins only on a live node, which has the digests of every keyspace in its map.
        CHECK(digests != NULL);
        struct slot_set slots = session->slots;
        slot_set_clear(&session->doubted);
        add_incomplete(catch_up->storage, digests, &session->doubted);
        slot_set_subtract(&slots, &session->doubted);
        slot_set_unite(&digests->to_check, &slots);
        catch_up->storage->needs_tick = true;
    }
    session->task = SESSION_CHECKING;
}

// The barrier covers only what was complete when it was requested.
static bool is_source_synced(const struct storage *storage, struct effects *effects,
                             const struct digests *digests, struct sync_session *session)
{
    add_incomplete(storage, digests, &session->doubted);
    if (session->barrier_token == 0)
        session->barrier_token = effects_barrier(effects);
    effects_wake(effects, effects->now_us + BARRIER_POLL_US);
    return storage->durable_token >= session->barrier_token;
}

node_set source_check_given_up(const struct catch_up *catch_up, uint32_t keyspace, unsigned slot)
{
    node_set learners = 0;
    for (struct sync_session *session = NULL;
         (session = sync_session_next(catch_up, session)) != NULL;)
        if (session->keyspace == keyspace && slot_set_has(&session->given_up, slot))
            learners |= node_bit(session->client);
    return learners;
}

// A learner waits until the in-sync replicas have repaired and confirmed what they can. Another
// in-sync replica waits only for the check, because this node's repair may need its answer.
static bool is_ready(const struct catch_up *catch_up, const struct digests *digests,
                     const struct sync_session *session)
{
    const struct shard *shard = session->shard;
    if (session->purpose != PURPOSE_CATCH_UP)
        return !damage_awaits_check(catch_up->storage, digests, &session->slots);
    struct slot_set unconfirmed = digests->unconfirmed;
    // No comparison confirms a damaged slot, so the learner would wait for ever for a stalled one.
    // The answer reports such a slot as not intact instead.
    slot_set_subtract(&unconfirmed, &digests->health.damaged);
    // No comparison can confirm a digest while this node is the only live in-sync replica.
    bool can_confirm = (shard->set->in_sync & shard->followers) != 0;
    bool awaits_confirmation = can_confirm && slot_set_overlaps(&unconfirmed, &session->slots);
    return !damage_is_unsettled(catch_up->storage, digests, &session->slots) &&
           !awaits_confirmation;
}

static void send_check(struct catch_up *catch_up, struct effects *effects,
                       const struct digests *digests, struct sync_session *session)
{
    struct buf *bytes = replication_scratch(catch_up->replication);
    struct slot_set intact = session->slots;
    node_set live = cluster_map_live(&catch_up->local->agreement->map);
    if (session->purpose != PURPOSE_SWEEP)
        session->doubted = digests->health.damaged;
    // A repair overwrites an in-sync copy, so its source needs a confirmed digest.
    if (session->purpose == PURPOSE_REPAIR)
        slot_set_unite(&session->doubted, &digests->unconfirmed);
    if (RULE(CHECK_SOURCE))
        slot_set_subtract(&intact, &session->doubted);
    slot_set_encode(bytes, &intact);
    // A replica that is down may return with the records that are missing here. Until then, the
    // learner keeps its own copies of them, and does not give up (rule 64).
    bool awaits_replica = (session->shard->absent & ~live) != 0;
    struct message message = {.kind = MESSAGE_CHECK,
                              .check = {.session = session->id,
                                        .awaits_replica = awaits_replica,
                                        .intact = buf_slice(bytes)}};
    agreement_send(catch_up->local->agreement, effects, session->client, &message);
    session->task = SESSION_IDLE;
}

void source_check_on_digests_want(struct catch_up *catch_up, node_id from,
                                  const struct message_digests_want *want)
{
    const struct session_request request =
        session_request_of(want->session, want->keyspace, want->join_epoch, want->slots);
    struct sync_session *session =
        want->width > 0 ? sync_session_begin(catch_up, from, &request) : NULL;
    if (session == NULL)
        return;
    session->task = SESSION_COMPARING;
    session->width = want->width;
}

static void send_digests(struct catch_up *catch_up, struct effects *effects,
                         const struct digests *digests, struct sync_session *session)
{
    struct buf *sums = replication_scratch(catch_up->replication);
    digests_encode_groups(digests, &session->slots, session->width, sums);
    struct message message = {.kind = MESSAGE_DIGESTS,
                              .digests = {.session = session->id,
                                          .batch = session->shard->applied,
                                          .newest = sync_newest_version(catch_up),
                                          .sums = buf_slice(sums)}};
    sync_send_once(catch_up, effects, session->client, &message);
    session->task = SESSION_IDLE;
}

void source_check_continue(struct catch_up *catch_up, struct effects *effects,
                           struct sync_session *session)
{
    const struct digests *digests = digests_find(catch_up->storage, session->keyspace);
    if (digests == NULL)
        return;
    if (session->task == SESSION_CHECKING && is_ready(catch_up, digests, session) &&
        (session->purpose != PURPOSE_SWEEP ||
         is_source_synced(catch_up->storage, effects, digests, session)))
        send_check(catch_up, effects, digests, session);
    else if (session->task == SESSION_COMPARING && digests->built == SLOTS &&
             sync_session_prepare_answer(catch_up, effects, session))
        send_digests(catch_up, effects, digests, session);
}
