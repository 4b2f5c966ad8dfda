#include "core/strong/catch_up/sync_session.h"

#include "base/check.h"
#include "core/strong/replication/primary.h"

#include <stdlib.h>

struct sync_session *sync_session_next(const struct catch_up *catch_up,
                                       const struct sync_session *session)
{
    struct list *link = session != NULL ? session->link.next : catch_up->sessions.next;
    return link != &catch_up->sessions ? LIST_ITEM(link, struct sync_session, link) : NULL;
}

struct sync_session *sync_session_find(const struct catch_up *catch_up, node_id client, uint64_t id)
{
    struct sync_session *session = sync_session_next(catch_up, NULL);
    while (session != NULL && (session->client != client || session->id != id))
        session = sync_session_next(catch_up, session);
    return session;
}

void sync_session_end(struct sync_session *session)
{
    list_remove(&session->link);
    sync_range_release(&session->range);
    riblt_encoder_release(&session->encoder);
    for (size_t i = 0; i < FETCH_WINDOW_MAX; i++)
        sync_range_release(&session->fetches[i].names);
    free(session);
}

// Sets the session's shard, and returns whether the invariant of sync_session.h holds for it.
static bool find_shard(struct catch_up *catch_up, struct sync_session *session)
{
    struct shard *shard = shard_of_slots(catch_up->replication, session->keyspace, &session->slots);
    session->shard = shard;
    if (shard == NULL)
        return false;
    if (session->purpose == PURPOSE_SWEEP)
        return shard->is_primary;
    if (session->purpose == PURPOSE_REPAIR)
        return node_set_has(shard->set->in_sync, catch_up->local->self) &&
               node_set_has(shard->set->in_sync & shard->followers, session->client);
    return shard->is_primary && shard->set->join_epoch == session->join_epoch &&
           node_set_has(shard->set->joining & shard->followers, session->client);
}

// Ends the client's previous session of the same purpose. Each step of a catch-up has its own
// session, so the new one inherits what the earlier steps have established.
static void replace_former(const struct catch_up *catch_up, struct sync_session *session)
{
    for (struct sync_session *former = NULL;
         (former = sync_session_next(catch_up, former)) != NULL;) {
        if (former->client != session->client || former->purpose != session->purpose)
            continue;
        if (former->keyspace == session->keyspace)
            session->doubted = former->doubted;
        if (former->keyspace == session->keyspace && former->join_epoch == session->join_epoch)
            session->given_up = former->given_up;
        sync_session_end(former);
        return;
    }
}

struct sync_session *sync_session_begin(struct catch_up *catch_up, node_id client,
                                        const struct session_request *request)
{
    struct sync_session *session = memory_zeroed(1, sizeof *session);
    struct cursor in = cursor_of(request->slots);
    session->client = client;
    session->id = request->id;
    session->keyspace = (uint32_t)request->keyspace;
    session->purpose = request->purpose;
    session->join_epoch = request->join_epoch;
    slot_set_decode(&in, &session->slots);
    if (in.failed || !find_shard(catch_up, session)) {
        free(session);
        return NULL;
    }
    sync_range_init(&session->range);
    riblt_encoder_init(&session->encoder, 0);
    for (size_t i = 0; i < FETCH_WINDOW_MAX; i++)
        sync_range_init(&session->fetches[i].names);
    replace_former(catch_up, session);
    list_append(&catch_up->sessions, &session->link);
    return session;
}

void sync_sessions_on_map(struct catch_up *catch_up)
{
    struct sync_session *next;
    for (struct sync_session *session = sync_session_next(catch_up, NULL); session != NULL;
         session = next) {
        next = sync_session_next(catch_up, session);
        // A new map starts every repair over, so its session would never be used again.
        if (session->purpose == PURPOSE_REPAIR || !find_shard(catch_up, session))
            sync_session_end(session);
    }
}

bool sync_session_prepare_answer(struct catch_up *catch_up, struct effects *effects,
                                 const struct sync_session *session)
{
    if (catch_up->replication->ready && session->shard->is_primary)
        primary_update(catch_up->replication, effects, session->shard, session->client);
    return catch_up->replication->ready;
}
