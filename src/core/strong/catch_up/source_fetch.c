#include "core/strong/catch_up/source_fetch.h"

#include "base/limit.h"
#include "base/rule.h"
#include "core/strong/storage/damage.h"

enum { LINK_POLL_US = 2000 };

static void add_name(const struct sync_session *session, struct sync_range *names,
                     struct slice name)
{
    bool is_valid = store_key_is_valid(name) && shard_has(session->shard, name);
    (void)sync_range_add(names, is_valid ? name : slice_of_text("?"), (struct stamp){0});
}

// Lists the records that a request asks for. An unknown one gets a name that no record has.
static void resolve(const struct sync_session *session, const struct message_range_fetch *request,
                    struct sync_range *out)
{
    const struct sync_range *range = &session->range;
    // A request names a run of the session's range, or items of it by their hashes, or store keys.
    // For a run, the field `hashes` holds the length. A request with hashes has no names, so an
    // unknown hash reads an empty name, which add_name replaces.
    struct cursor hashes = cursor_of(request->hashes);
    struct cursor names = cursor_of(request->names);
    uint64_t count =
        request->wants_all && cursor_left(&hashes) > 0 ? cursor_varint(&hashes) : FETCH_ITEMS_MAX;
    while (out->count < count && out->count < FETCH_ITEMS_MAX) {
        const struct range_item *item = NULL;
        if (request->wants_all && request->first < range->count &&
            out->count < range->count - request->first)
            item = &range->items[request->first + out->count];
        else if (cursor_left(&hashes) >= RIBLT_ITEM_BYTES)
            item = sync_range_find(range, riblt_item_decode(&hashes));
        else if (cursor_left(&names) == 0)
            break;
        add_name(session, out,
                 item != NULL ? sync_range_name(range, item) : cursor_counted(&names));
    }
    if (request->names.length == 0) // the listing has just read these records
        out->prefetched = out->count;
}

void source_fetch_add(const struct catch_up *catch_up, const struct effects *effects,
                      struct sync_session *session, const struct message_range_fetch *request)
{
    struct served_fetch *place = NULL;
    for (size_t i = 0; i < FETCH_WINDOW_MAX; i++) {
        struct served_fetch *fetch = &session->fetches[i];
        bool is_queued = fetch->names.count > 0;
        // The client repeats a request under the number of the part that it lacks. A lower number
        // wraps around, and is no match.
        bool is_repetition = request->number - fetch->number <= fetch->answered;
        // A repetition needs no new answer while the first one is queued or in transit. Otherwise
        // the request takes the free place whose answer was sent longest ago.
        if (is_repetition &&
            (is_queued ||
             parcels_has(effects->parcels, local_peer_store(catch_up->local, session->client),
                         fetch->sequence)))
            return;
        if (!is_queued && (place == NULL || fetch->sequence < place->sequence))
            place = fetch;
    }
    if (place == NULL)
        return;
    place->number = request->number;
    place->answered = place->bytes = 0;
    resolve(session, request, &place->names);
}

// A client that does not know of a slot's damage would take a missing record for a delete.
static bool is_withheld(const struct storage *storage, const struct sync_session *session,
                        unsigned slot)
{
    if (storage->integrity.damaged_slots == 0 || !RULE(CHECK_SOURCE))
        return false;
    const struct digests *digests = digests_find(storage, session->keyspace);
    return digests != NULL && slot_set_has(&digests->health.damaged, slot) &&
           !slot_set_has(&session->doubted, slot);
}

// Appends the record `name`, or a tombstone if there is none. A learner needs no uncommitted
// record, because replication delivers it. A replica that repairs may already have committed it.
static void append_record(struct storage *storage, const struct sync_session *session,
                          struct slice name, struct buf *out)
{
    static const uint8_t absent[] = {1, 0, 0}; // an encoded tombstone with the version zero
    const struct tail_entry *entry = tail_find(&storage->tail, name);
    struct slice record = entry != NULL ? entry->encoded.slice : slice_of(NULL, 0);
    if (!store_key_is_valid(name) || is_withheld(storage, session, store_key_slot(name)) ||
        (entry != NULL && !entry->is_committed && session->purpose == PURPOSE_CATCH_UP))
        return;
    enum err error = entry != NULL ? ERR_OK
                                   : storage->data->ops->get(storage->data->self, STORE_RECORDS,
                                                             name, &record, STORE_PLAIN);
    if (error == ERR_NOT_FOUND)
        record = slice_of(absent, sizeof absent);
    // An unreadable record is left out, because a tombstone would make the client delete its copy.
    if (error == ERR_OK || error == ERR_NOT_FOUND)
        tail_encode_write(out, &(struct txn_write){.name = name}, record);
    else
        damage_note(storage, name);
}

static void answer(struct catch_up *catch_up, struct effects *effects,
                   const struct sync_session *session, struct served_fetch *fetch)
{
    struct buf *writes = replication_scratch(catch_up->replication);
    struct budget budget = budget_begin(catch_up->local->progress);
    const struct sync_range *names = &fetch->names;
    size_t end = fetch->answered;
    do {
        size_t before = writes->length;
        append_record(catch_up->storage, session, sync_range_name(names, &names->items[end]),
                      writes);
        budget_charge(&budget, writes->length - before);
    } while (++end < names->count &&
             !LIMIT_REACHED(FETCH_BYTES, fetch->bytes + writes->length, FETCH_BYTES) &&
             !budget_is_spent(&budget));
    // The records are those as of `batch`, so the client applies them at that point of the
    // replication stream.
    struct message message = {.kind = MESSAGE_RANGE_RECORDS,
                              .range_records = {.session = session->id,
                                                .number = fetch->number + fetch->answered,
                                                .batch = session->shard->applied,
                                                .fetched = end - fetch->answered,
                                                .writes = buf_slice(writes)}};
    agreement_send(catch_up->local->agreement, effects, session->client, &message);
    fetch->sequence = effects->sequence;
    fetch->bytes += writes->length;
    // An answer at the size limit ends the fetch, and the client asks for the rest.
    if (end < names->count && fetch->bytes < LIMIT(FETCH_BYTES, FETCH_BYTES))
        fetch->answered = end;
    else
        sync_range_release(&fetch->names);
}

static struct served_fetch *oldest_queued(struct sync_session *session)
{
    struct served_fetch *oldest = NULL;
    for (size_t i = 0; i < FETCH_WINDOW_MAX; i++) {
        struct served_fetch *fetch = &session->fetches[i];
        if (fetch->names.count > 0 && (oldest == NULL || fetch->number < oldest->number))
            oldest = fetch;
    }
    return oldest;
}

// Batches queue behind answers, so at most one answer may wait for a slow link.
void source_fetch_continue(struct catch_up *catch_up, struct effects *effects,
                           struct sync_session *session)
{
    struct served_fetch *fetch = oldest_queued(session);
    if (fetch == NULL || !catch_up->replication->ready)
        return;
    if (parcels_has_unsent(effects->parcels, local_peer_store(catch_up->local, session->client),
                           MESSAGE_RANGE_RECORDS)) {
        effects_wake(effects, effects->now_us + LINK_POLL_US);
        return;
    }
    if (sync_range_prefetch(&fetch->names, &catch_up->storage->background) &&
        sync_session_prepare_answer(catch_up, effects, session))
        answer(catch_up, effects, session, fetch);
    if (oldest_queued(session) != NULL)
        effects_wake(effects, effects->now_us);
}
