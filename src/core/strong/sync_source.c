#include "core/strong/sync_source.h"

#include "base/check.h"
#include "core/strong/primary.h"
#include "core/strong/strong_parts.h"
#include "core/strong/sync_range.h"

#include <stdlib.h>

// Reconciliation needs about 1.4 symbols for each item that differs.
enum { SYMBOLS_SPARE = 8, SYMBOLS_PER_TEN_ITEMS = 14, RECORDS_BYTES = 1 << 20 };

struct sync_session {
    uint64_t id;
    struct shard *shard;
    struct sync_range range;
    struct riblt_encoder encoder;
    uint32_t first_count; // the number of symbols in the first answer
    uint32_t symbols_sent;
};

static void end_session(struct strong *strong, node_id learner)
{
    struct sync_session *session = strong->sync_sessions[learner];
    if (session == NULL)
        return;
    sync_range_release(&session->range);
    riblt_encoder_release(&session->encoder);
    free(session);
    strong->sync_sessions[learner] = NULL;
}

void sync_source_reset(struct strong *strong)
{
    for (unsigned id = 0; id <= NODES_MAX; id++)
        end_session(strong, (node_id)id);
}

// Returns the learner's session, unless an earlier answer is still in transit. Also sends the
// learner the batches that it lacks, so that it can apply the answer.
static struct sync_session *prepare_answer(struct strong *strong, struct effects *effects,
                                           node_id learner, uint64_t id, uint64_t applied)
{
    struct sync_session *session = strong->sync_sessions[learner];
    uint64_t peer = strong_store(strong, learner);
    if (session == NULL || session->id != id ||
        parcels_has_kind(effects->parcels, peer, MESSAGE_RANGE_SYMBOLS) ||
        parcels_has_kind(effects->parcels, peer, MESSAGE_RANGE_RECORDS))
        return NULL;
    if (applied == 0 && session->shard->progress[learner].sent > 0)
        primary_probe(strong, effects, session->shard, node_bit(learner));
    else
        primary_send(strong, effects, session->shard, node_bit(learner));
    return session;
}

static void send_symbols(struct strong *strong, struct effects *effects, node_id to,
                         struct sync_session *session, uint32_t first, uint32_t count)
{
    struct buf *symbols = strong_scratch(strong);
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
                              stamp_make(strong_epoch(strong), strong->sequence, strong->self),
                          .end = store_key_slice(&session->range.end),
                          .symbols = buf_slice(symbols)}};
    agreement_send(strong->agreement, effects, to, &message);
}

// Returns the shard of the slots, if they all belong to one in which `learner` has this join.
static struct shard *shard_to_sync(struct strong *strong, node_id learner,
                                   const struct message_range_open *open,
                                   const struct slot_set *slots)
{
    struct shard *shard = strong_message_shard(strong, open->keyspace, slot_set_next(slots, 0));
    if (shard == NULL || !shard->is_primary ||
        !node_set_has(shard->set->joining & shard->followers, learner) ||
        shard->set->join_epoch != open->join_epoch)
        return NULL;
    for (unsigned slot = slot_set_next(slots, 0); slot < SLOTS;
         slot = slot_set_next(slots, slot + 1))
        if (map_keyspace_slot(shard->placement, (uint16_t)slot) != shard->set)
            return NULL;
    return shard;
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

static void begin_session(struct strong *strong, node_id learner,
                          const struct message_range_open *open)
{
    struct cursor in = cursor_of(open->slots);
    struct slot_set slots;
    slot_set_decode(&in, &slots);
    struct shard *shard = in.failed ? NULL : shard_to_sync(strong, learner, open, &slots);
    end_session(strong, learner);
    if (shard == NULL || !is_bound(open->first, shard->keyspace) ||
        !is_bound(open->end, shard->keyspace))
        return;
    struct sync_session *session = memory_zeroed(1, sizeof *session);
    const struct range_bounds bounds = {.slots = &slots,
                                        .first = open->first,
                                        .end = open->end,
                                        .items_max = strong->sync_range_items,
                                        .salt = open->salt};
    strong->sync_sessions[learner] = session;
    session->id = open->session;
    session->shard = shard;
    sync_range_init(&session->range);
    riblt_encoder_init(&session->encoder, open->salt);
    enum err error = sync_range_list(&session->range, strong->data, &bounds);
    for (size_t i = 0; i < session->range.count && error == ERR_OK; i++)
        error = riblt_encoder_add(&session->encoder, session->range.items[i].hash);
    sync_range_sort(&session->range);
    session->first_count = first_symbol_count(&session->range, open);
    if (error != ERR_OK)
        end_session(strong, learner);
}

void sync_source_on_open(struct strong *strong, struct effects *effects, node_id from,
                         const struct message_range_open *open)
{
    const struct sync_session *current = strong->sync_sessions[from];
    if (!strong->ready)
        return;
    if (current == NULL || current->id != open->session)
        begin_session(strong, from, open);
    struct sync_session *session =
        prepare_answer(strong, effects, from, open->session, open->applied);
    if (session != NULL)
        send_symbols(strong, effects, from, session, 0, session->first_count);
}

void sync_source_on_more(struct strong *strong, struct effects *effects, node_id from,
                         const struct message_range_more *more)
{
    struct sync_session *session = prepare_answer(strong, effects, from, more->session, 1);
    // Symbols are served in order, because the encoder's memory grows with the highest index.
    if (session != NULL && more->first <= session->symbols_sent &&
        more->count <= RIBLT_BATCH_SYMBOLS_MAX)
        send_symbols(strong, effects, from, session, (uint32_t)more->first, (uint32_t)more->count);
}

// Appends the committed record of a name, or a dead record if there is none. A name in the tail is
// skipped, because the learner gets it with the batches.
static void append_record(const struct strong *strong, struct slice name, struct buf *out)
{
    static const uint8_t absent[] = {1, 0, 0}; // a dead record with the version zero
    const struct tail_entry *entry = tail_find(&strong->tail, name);
    struct slice record = entry != NULL ? entry->encoded : slice_of(NULL, 0);
    if (entry != NULL && !entry->is_committed)
        return;
    if (entry == NULL &&
        strong->data->ops->get(strong->data->self, STORE_RECORDS, name, &record) != ERR_OK)
        record = slice_of(absent, sizeof absent);
    tail_encode_write(out, &(struct txn_write){.name = name}, record);
}

// Appends the records that the fetch asks for, up to the size limit, and returns their number.
static uint64_t append_records(const struct strong *strong, const struct sync_session *session,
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
            append_record(strong, name, out);
    }
    return count;
}

void sync_source_on_fetch(struct strong *strong, struct effects *effects, node_id from,
                          const struct message_range_fetch *fetch)
{
    struct sync_session *session = prepare_answer(strong, effects, from, fetch->session, 1);
    if (session == NULL)
        return;
    struct buf *writes = strong_scratch(strong);
    struct message message = {
        .kind = MESSAGE_RANGE_RECORDS,
        .range_records = {.session = fetch->session,
                          .number = fetch->number,
                          .batch = session->shard->applied,
                          .fetched = append_records(strong, session, fetch, writes)}};
    message.range_records.writes = buf_slice(writes);
    agreement_send(strong->agreement, effects, from, &message);
}
