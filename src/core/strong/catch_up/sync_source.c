#include "core/strong/catch_up/sync_source.h"

#include "base/check.h"
#include "core/strong/replication/primary.h"
#include "core/strong/catch_up/sync_range.h"

#include <stdlib.h>

// Set reconciliation needs about 1.4 coded symbols for each record that differs between two nodes.
enum { SYMBOLS_SPARE = 8, SYMBOLS_PER_TEN_ITEMS = 14, RECORDS_BYTES = 1 << 20 };

struct sync_session {
    uint64_t id;
    uint32_t keyspace;
    uint64_t join_epoch;
    struct slot_set slots;
    struct shard *shard; // the shard of `slots`; looked up again for each new cluster map
    struct sync_range range;
    struct riblt_encoder encoder;
    uint32_t first_count; // the number of coded symbols in the first answer to the replica
    uint32_t symbols_sent;
};

static void end_session(struct catch_up *catch_up, node_id learner)
{
    struct sync_session *session = catch_up->sync_sessions[learner];
    if (session == NULL)
        return;
    sync_range_release(&session->range);
    riblt_encoder_release(&session->encoder);
    free(session);
    catch_up->sync_sessions[learner] = NULL;
}

void sync_source_release(struct catch_up *catch_up)
{
    for (unsigned id = 0; id <= NODES_MAX; id++)
        end_session(catch_up, (node_id)id);
}

static struct sync_session *session_of(const struct catch_up *catch_up, node_id learner,
                                       uint64_t id)
{
    struct sync_session *session = catch_up->sync_sessions[learner];
    return session != NULL && session->id == id ? session : NULL;
}

// Sends a replica that is catching up (the learner) all replication batches that must precede the
// next catch-up answer. Returns false if no answer may be sent now, because failover is not
// finished or an earlier answer is still in transit.
static bool prepare_answer(struct catch_up *catch_up, struct effects *effects, node_id learner,
                           struct shard *shard)
{
    uint64_t peer = local_peer_store(catch_up->local, learner);
    if (!catch_up->replication->ready ||
        parcels_has_kind(effects->parcels, peer, MESSAGE_RANGE_SYMBOLS) ||
        parcels_has_kind(effects->parcels, peer, MESSAGE_RANGE_RECORDS))
        return false;
    // The learner has not confirmed any batch, so ask for its progress. An empty batch 1 is
    // committed without acknowledgments, so its loss would otherwise go unnoticed.
    if (shard->progress[learner].applied == 0 && shard->progress[learner].sent > 0)
        primary_probe(catch_up->replication, effects, shard, node_bit(learner));
    else
        primary_send(catch_up->replication, effects, shard, node_bit(learner));
    return true;
}

static void send_symbols(struct catch_up *catch_up, struct effects *effects, node_id to,
                         struct sync_session *session, uint32_t first, uint32_t count)
{
    struct buf *symbols = replication_scratch(catch_up->replication);
    if (riblt_encoder_encode(&session->encoder, first, count, symbols) != ERR_OK)
        return;
    if (first + count > session->symbols_sent)
        session->symbols_sent = first + count;
    struct message message = {
        .kind = MESSAGE_RANGE_SYMBOLS,
        .range_symbols = {.session = session->id,
                          .batch = session->shard->applied,
                          .count = session->range.count,
                          .newest =
                              stamp_make(local_epoch(catch_up->local),
                                         catch_up->replication->sequence, catch_up->local->self),
                          .end = store_key_slice(&session->range.end),
                          .symbols = buf_slice(symbols)}};
    agreement_send(catch_up->local->agreement, effects, to, &message);
}

// Returns the shard that a catch-up session copies, or NULL if the session is invalid. All of its
// slots must be in one shard, this node must be the primary, and `learner` must still be in the
// catch-up that began in the session's join epoch.
static struct shard *shard_to_sync(struct catch_up *catch_up, node_id learner,
                                   const struct sync_session *session)
{
    const struct slot_set *slots = &session->slots;
    struct shard *shard =
        shard_of_message(catch_up->replication, session->keyspace, slot_set_next(slots, 0));
    if (shard == NULL || !shard->is_primary ||
        !node_set_has(shard->set->joining & shard->followers, learner) ||
        shard->set->join_epoch != session->join_epoch)
        return NULL;
    for (unsigned slot = slot_set_next(slots, 0); slot < SLOTS;
         slot = slot_set_next(slots, slot + 1))
        if (map_keyspace_slot(shard->placement, (uint16_t)slot) != shard->set)
            return NULL;
    return shard;
}

void sync_source_on_map(struct catch_up *catch_up)
{
    for (node_id id = 1; id <= NODES_MAX; id++) {
        struct sync_session *session = catch_up->sync_sessions[id];
        if (session != NULL && (session->shard = shard_to_sync(catch_up, id, session)) == NULL)
            end_session(catch_up, id);
    }
}

static bool is_bound(struct slice key, uint32_t keyspace)
{
    return key.length >= STORE_KEY_PREFIX_BYTES &&
           key.length <= STORE_KEY_PREFIX_BYTES + LONG_NAME_BYTES &&
           store_key_keyspace(key) == keyspace;
}

static uint32_t first_symbol_count(const struct sync_range *range,
                                   const struct message_range_open *open)
{
    uint64_t own = range->count;
    uint64_t differing = own > open->count ? own - open->count : open->count - own;
    if (open->count == 0)
        differing = 0;
    else if (differing < open->expected || !slice_equal(store_key_slice(&range->end), open->end))
        differing = open->expected;
    if (differing >= RIBLT_BATCH_SYMBOLS_MAX / 2)
        return RIBLT_BATCH_SYMBOLS_MAX;
    return (uint32_t)differing * SYMBOLS_PER_TEN_ITEMS / 10 + SYMBOLS_SPARE;
}

static void begin_session(struct catch_up *catch_up, node_id learner,
                          const struct message_range_open *open)
{
    struct cursor in = cursor_of(open->slots);
    struct sync_session *session = memory_zeroed(1, sizeof *session);
    const struct range_bounds bounds = {
        .slots = &session->slots,
        .first = open->first,
        .end = open->end,
        .items_max = catch_up->sync_range_items,
        .salt = open->salt,
        .hashes_values = sync_range_needs_values(&catch_up->local->agreement->map)};
    end_session(catch_up, learner);
    catch_up->sync_sessions[learner] = session;
    session->id = open->session;
    session->keyspace = (uint32_t)open->keyspace;
    session->join_epoch = open->join_epoch;
    slot_set_decode(&in, &session->slots);
    sync_range_init(&session->range);
    riblt_encoder_init(&session->encoder, open->salt);
    session->shard = in.failed ? NULL : shard_to_sync(catch_up, learner, session);
    bool is_valid = session->shard != NULL && is_bound(open->first, session->keyspace) &&
                    is_bound(open->end, session->keyspace);
    enum err error =
        is_valid ? sync_range_list(&session->range, catch_up->storage->data, &bounds) : ERR_INVALID;
    for (size_t i = 0; i < session->range.count && error == ERR_OK; i++)
        error = riblt_encoder_add(&session->encoder, session->range.items[i].hash);
    sync_range_sort(&session->range);
    session->first_count = first_symbol_count(&session->range, open);
    if (error != ERR_OK)
        end_session(catch_up, learner);
}

void sync_source_on_open(struct catch_up *catch_up, struct effects *effects, node_id from,
                         const struct message_range_open *open)
{
    if (catch_up->replication->ready && session_of(catch_up, from, open->session) == NULL)
        begin_session(catch_up, from, open);
    struct sync_session *session = session_of(catch_up, from, open->session);
    if (session != NULL && prepare_answer(catch_up, effects, from, session->shard))
        send_symbols(catch_up, effects, from, session, 0, session->first_count);
}

void sync_source_on_more(struct catch_up *catch_up, struct effects *effects, node_id from,
                         const struct message_range_more *more)
{
    struct sync_session *session = session_of(catch_up, from, more->session);
    struct message unknown = {.kind = MESSAGE_RANGE_SYMBOLS,
                              .range_symbols.session = more->session};
    if (session == NULL)
        agreement_send(catch_up->local->agreement, effects, from, &unknown);
    // Coded symbols must be requested without gaps, because the encoder's memory grows with the
    // highest index requested.
    else if (more->first <= session->symbols_sent && more->count <= RIBLT_BATCH_SYMBOLS_MAX &&
             prepare_answer(catch_up, effects, from, session->shard))
        send_symbols(catch_up, effects, from, session, (uint32_t)more->first,
                     (uint32_t)more->count);
}

// Appends the committed record of the store key `name` to a catch-up answer, or a tombstone if
// there is none. A key with an uncommitted write is skipped, because normal replication delivers
// it.
static void append_record(const struct catch_up *catch_up, struct slice name, struct buf *out)
{
    static const uint8_t absent[] = {1, 0, 0}; // an encoded tombstone with the version zero
    const struct tail_entry *entry = tail_find(&catch_up->storage->tail, name);
    struct slice record = entry != NULL ? entry->encoded.slice : slice_of(NULL, 0);
    if (entry != NULL && !entry->is_committed)
        return;
    if (entry == NULL && catch_up->storage->data->ops->get(catch_up->storage->data->self,
                                                           STORE_RECORDS, name, &record) != ERR_OK)
        record = slice_of(absent, sizeof absent);
    tail_encode_write(out, &(struct txn_write){.name = name}, record);
}

// Appends the records that the fetch asks for, up to the size limit, and returns their number.
static uint64_t append_records(const struct catch_up *catch_up, const struct sync_session *session,
                               const struct message_range_fetch *fetch, struct buf *out)
{
    const struct sync_range *range = &session->range;
    struct cursor hashes = cursor_of(fetch->hashes);
    struct cursor names = cursor_of(fetch->names);
    uint64_t count = 0;
    for (; out->length < RECORDS_BYTES; count++) {
        const struct range_item *item = NULL;
        struct slice name = slice_of(NULL, 0);
        if (fetch->wants_all && fetch->first < range->count && count < range->count - fetch->first)
            item = &range->items[fetch->first + count];
        else if (cursor_left(&hashes) >= RIBLT_ITEM_BYTES)
            item = sync_range_find(range, riblt_item_decode(&hashes));
        else if (cursor_left(&names) > 0)
            name = cursor_counted(&names);
        else
            break;
        name = item != NULL ? sync_range_name(range, item) : name;
        if (store_key_is_valid(name) && shard_has(session->shard, name))
            append_record(catch_up, name, out);
    }
    return count;
}

void sync_source_on_fetch(struct catch_up *catch_up, struct effects *effects, node_id from,
                          const struct message_range_fetch *fetch)
{
    struct sync_session *session = session_of(catch_up, from, fetch->session);
    struct message message = {
        .kind = MESSAGE_RANGE_RECORDS,
        .range_records = {.session = fetch->session, .number = fetch->number}};
    if (session != NULL) {
        if (!prepare_answer(catch_up, effects, from, session->shard))
            return;
        struct buf *writes = replication_scratch(catch_up->replication);
        message.range_records.batch = session->shard->applied;
        message.range_records.fetched = append_records(catch_up, session, fetch, writes);
        message.range_records.writes = buf_slice(writes);
    }
    agreement_send(catch_up->local->agreement, effects, from, &message);
}
