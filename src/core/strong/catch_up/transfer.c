#include "core/strong/catch_up/transfer.h"

#include "base/rule.h"

enum { SYMBOLS_FEW = 512, GROWTH_DIVISOR = 3, FAR_TOO_LOW_FACTOR = 3 };

void transfer_init(struct transfer *transfer, struct sync_peer *peer)
{
    *transfer = (struct transfer){.peer = peer};
    sync_range_init(&transfer->names);
    sync_range_init(&transfer->range);
    riblt_decoder_init(&transfer->decoder, 0);
}

void transfer_release(struct transfer *transfer)
{
    sync_range_release(&transfer->names);
    sync_range_release(&transfer->range);
    riblt_decoder_release(&transfer->decoder);
    fetcher_release(&transfer->fetcher);
    transfer->phase = TRANSFER_FINISHED;
}

static struct storage *storage_of(const struct transfer *transfer)
{
    return transfer->peer->catch_up->storage;
}

// --- asking the peer

static struct message_range_open open_request(const struct transfer *transfer)
{
    const struct sync_peer *peer = transfer->peer;
    return (struct message_range_open){.session = peer->session,
                                       .salt = transfer->listing.salt,
                                       .keyspace = peer->keyspace,
                                       .join_epoch = peer->join_epoch,
                                       .count = transfer->range.count,
                                       .expected = transfer->expected,
                                       .first = store_key_slice(&transfer->next),
                                       .end = store_key_slice(&transfer->range.end),
                                       .slots = sync_peer_encode_slots(peer)};
}

// If the estimate of the differences was missing or far too low, the number of coded symbols
// doubles at first. Otherwise it grows by a third, because unneeded symbols are wasted.
static struct message_range_more more_request(const struct transfer *transfer)
{
    uint32_t received = transfer->decoder.received;
    bool doubles = received < SYMBOLS_FEW && received >= FAR_TOO_LOW_FACTOR * transfer->expected;
    uint32_t count = doubles ? received : received / GROWTH_DIVISOR;
    return (struct message_range_more){
        .session = transfer->peer->session,
        .first = received,
        .count = count < RIBLT_BATCH_SYMBOLS_MAX ? count : RIBLT_BATCH_SYMBOLS_MAX};
}

static void ask(struct transfer *transfer, struct effects *effects, enum transfer_phase phase)
{
    struct sync_peer *peer = transfer->peer;
    struct message message;
    // For its own journal, this node needs only a session, so it asks beyond the end of the peer's.
    uint64_t position = transfer->mode == FETCH_JOURNALED ? transfer->position : UINT32_MAX;
    transfer->phase = phase;
    if (phase == TRANSFER_OPENING)
        message =
            (struct message){.kind = MESSAGE_RANGE_OPEN, .range_open = open_request(transfer)};
    else if (phase == TRANSFER_DECODING)
        message =
            (struct message){.kind = MESSAGE_RANGE_MORE, .range_more = more_request(transfer)};
    else
        message = (struct message){.kind = MESSAGE_JOURNAL_WANT,
                                   .journal_want = {.session = peer->session,
                                                    .keyspace = peer->keyspace,
                                                    .join_epoch = peer->join_epoch,
                                                    .position = position,
                                                    .slots = sync_peer_encode_slots(peer)}};
    sync_peer_send(peer, effects, &message);
}

void transfer_restart(struct transfer *transfer, struct effects *effects)
{
    transfer_release(transfer);
    sync_peer_begin(transfer->peer);
    // The listing reads only the store, so it waits until the queued writes have arrived there.
    if (fetch_mode_reconciles(transfer->mode)) {
        transfer->phase = TRANSFER_SETTLING;
        transfer->token = effects_token(effects, EFFECT_DATA);
        return;
    }
    ask(transfer, effects, TRANSFER_ASKING_JOURNAL);
}

void transfer_begin(struct transfer *transfer, struct effects *effects, enum fetch_mode mode)
{
    transfer->mode = mode;
    transfer->expected = 0;
    transfer->position = 0;
    store_key_make(&transfer->next, transfer->peer->keyspace, 0, slice_of(NULL, 0));
    transfer_restart(transfer, effects);
}

static void fetch_names(struct transfer *transfer, enum transfer_phase phase)
{
    const struct fetch_list list = {transfer->mode, transfer->names.count,
                                    .names = &transfer->names};
    fetcher_begin(&transfer->fetcher, transfer->peer, &list);
    transfer->phase = phase;
}

// --- the journal

static void on_journal(struct transfer *transfer, const struct message_journal *journal)
{
    const struct sync_peer *peer = transfer->peer;
    struct cursor in = cursor_of(journal->entries);
    while (cursor_left(&in) > 0 && transfer->names.count < SYNC_RANGE_ITEMS) {
        struct slice name = cursor_counted(&in);
        struct stamp version = stamp_decode(&in);
        if (!in.failed && store_key_is_valid(name))
            (void)sync_range_add(&transfer->names, name, version);
    }
    transfer->next_position = journal->next;
    if (transfer->mode == FETCH_UNCOMMITTED)
        transfer->next_position = sync_range_list_journal(
            &transfer->names, &peer->catch_up->replication->journal, transfer->position,
            peer->catch_up->local->self, peer->keyspace, &peer->slots);
    transfer->phase = TRANSFER_PREFETCHING;
}

static void finish_journal_part(struct transfer *transfer, struct effects *effects)
{
    // The next position is 0 at the end of the journal.
    transfer->position = transfer->next_position;
    if (transfer->position != 0)
        transfer_restart(transfer, effects);
    else
        transfer_release(transfer);
}

// --- set reconciliation

static void begin_listing(struct transfer *transfer)
{
    struct catch_up *catch_up = transfer->peer->catch_up;
    transfer->listing = (struct range_listing){.items_max = sync_items_max(catch_up, true),
                                               .salt = rng_u64(&catch_up->rng) >> 1};
    record_scan_begin(&transfer->listing.scan, transfer->peer->keyspace, RECORD_KIND_COUNT - 1);
    table_scan_seek(&transfer->listing.scan.scan, store_key_slice(&transfer->next));
    riblt_decoder_init(&transfer->decoder, transfer->listing.salt);
    transfer->phase = TRANSFER_LISTING;
}

// Each slot is known to differ if the digests have said so. A changed record counts twice: the old
// version and the new one.
static void open_range(struct transfer *transfer, struct effects *effects)
{
    size_t least = 2 * sync_range_slot_count(&transfer->range);
    if (transfer->expected < least)
        transfer->expected = least;
    ask(transfer, effects, TRANSFER_OPENING);
}

// Cuts the local range at the peer's end key, and adds the local records to the decoder. Returns
// false if the answer is malformed.
static bool begin_decoding(struct transfer *transfer, const struct message_range_symbols *symbols)
{
    struct sync_range *range = &transfer->range;
    bool is_in_range = slice_compare(symbols->end, store_key_slice(&transfer->next)) > 0 &&
                       slice_compare(symbols->end, store_key_slice(&range->end)) <= 0;
    bool is_store_key = symbols->end.length >= STORE_KEY_PREFIX_BYTES &&
                        symbols->end.length <= STORE_KEY_PREFIX_BYTES + LONG_NAME_BYTES;
    if (!is_in_range || !is_store_key || symbols->count > SYNC_RANGE_ITEMS)
        return false;
    sync_range_cut(range, symbols->end);
    for (size_t i = 0; i < range->count; i++)
        if (riblt_decoder_add(&transfer->decoder, range->items[i].hash) != ERR_OK)
            return false;
    sync_range_sort(range);
    return true;
}

static enum err decode(struct riblt_decoder *decoder, struct slice bytes)
{
    struct riblt_symbols batch = {0};
    enum err error = riblt_symbols_decode(bytes, &batch);
    if (error == ERR_OK)
        error = riblt_decoder_take(decoder, &batch);
    riblt_symbols_release(&batch);
    // Symbols that begin after a gap are not taken, and the next request asks for the missing ones.
    return error == ERR_MISMATCH && decoder->received > 0 ? ERR_OK : error;
}

static void on_symbols(struct transfer *transfer, struct effects *effects,
                       const struct message_range_symbols *symbols)
{
    struct riblt_decoder *decoder = &transfer->decoder;
    bool is_first = transfer->phase == TRANSFER_OPENING;
    // A learner ignores the answer until it has applied the primary's newest batch. A record that
    // is equal on both nodes is not fetched, but it may be uncommitted, which only its batch shows.
    if (is_first && transfer->peer->purpose == PURPOSE_CATCH_UP &&
        sync_peer_shard(transfer->peer)->applied < symbols->batch && RULE(SYNC_IN_STEP))
        return;
    transfer->peer->resends = 0;
    // A node without records in the range decodes nothing, and fetches all of the peer's.
    if ((is_first && !begin_decoding(transfer, symbols)) ||
        (transfer->range.count > 0 && decode(decoder, symbols->symbols) != ERR_OK)) {
        transfer_restart(transfer, effects);
    } else if (transfer->range.count == 0 || riblt_decoder_done(decoder)) {
        const struct fetch_list list = {
            .mode = transfer->mode,
            .count = transfer->range.count == 0 ? symbols->count : decoder->remote_only.count,
            .hashes = decoder->remote_only.items};
        fetcher_begin(&transfer->fetcher, transfer->peer, &list);
        transfer->sifted = 0;
        transfer->phase = TRANSFER_FETCHING_REMOTE;
    } else {
        ask(transfer, effects, TRANSFER_DECODING);
    }
}

// The peer need not be asked about a local record that replication or a fetch has replaced.
static bool sift(struct transfer *transfer)
{
    const struct riblt_items *own = &transfer->decoder.local_only;
    const struct tail *tail = &storage_of(transfer)->tail;
    struct budget budget = budget_begin(storage_of(transfer)->local->progress);
    // FETCH_NEWER deletes nothing, so the records that only this node has do not matter.
    while (transfer->mode != FETCH_NEWER && transfer->sifted < own->count) {
        if (budget_is_spent(&budget))
            return false;
        const struct range_item *item =
            sync_range_find(&transfer->range, own->items[transfer->sifted++]);
        struct slice name = sync_range_name(&transfer->range, item);
        if (stamp_compare(tail_former(tail, tail_find(tail, name), name).stamp, item->stamp) == 0)
            (void)sync_range_add(&transfer->names, name, item->stamp);
        budget_charge(&budget, name.length);
    }
    return true;
}

static void finish_range(struct transfer *transfer, struct effects *effects)
{
    transfer->next = transfer->range.end;
    // Keys are spread by their hashes, so the next range probably differs about as much.
    transfer->expected = transfer->decoder.remote_only.count + transfer->decoder.local_only.count;
    if (slice_equal(store_key_slice(&transfer->next), store_key_slice(&transfer->listing.scan.end)))
        transfer_release(transfer);
    else
        transfer_restart(transfer, effects);
}

// --- events

void transfer_on_message(struct transfer *transfer, struct effects *effects, node_id from,
                         const struct message *message)
{
    enum transfer_phase phase = transfer->phase;
    const struct sync_peer *peer = transfer->peer;
    if (phase == TRANSFER_ASKING_JOURNAL) {
        if (message->kind == MESSAGE_JOURNAL &&
            sync_peer_is_answer(peer, from, message->journal.session))
            on_journal(transfer, &message->journal);
    } else if (phase == TRANSFER_OPENING || phase == TRANSFER_DECODING) {
        if (message->kind == MESSAGE_RANGE_SYMBOLS &&
            sync_peer_is_answer(peer, from, message->range_symbols.session))
            on_symbols(transfer, effects, &message->range_symbols);
    } else if (phase == TRANSFER_FETCHING_REMOTE || phase == TRANSFER_FETCHING_LOCAL ||
               phase == TRANSFER_FETCHING_JOURNAL) {
        if (message->kind == MESSAGE_RANGE_RECORDS &&
            sync_peer_is_answer(peer, from, message->range_records.session) &&
            !fetcher_on_records(&transfer->fetcher, effects, &message->range_records))
            transfer_restart(transfer, effects);
    }
}

static bool wake_unless(struct effects *effects, bool is_finished)
{
    if (!is_finished)
        effects_wake(effects, effects->now_us);
    return is_finished;
}

static void step(struct transfer *transfer, struct effects *effects)
{
    struct storage *storage = storage_of(transfer);
    switch (transfer->phase) {
    case TRANSFER_FINISHED:
        break;
    case TRANSFER_SETTLING:
        if (storage->durable_token >= transfer->token)
            begin_listing(transfer);
        break;
    case TRANSFER_LISTING:
        if (wake_unless(effects, sync_range_list(&transfer->range, &transfer->listing, storage,
                                                 &transfer->peer->slots)))
            open_range(transfer, effects);
        break;
    case TRANSFER_OPENING:
    case TRANSFER_DECODING:
    case TRANSFER_ASKING_JOURNAL:
        if (sync_peer_is_overdue(transfer->peer, effects))
            ask(transfer, effects, transfer->phase);
        break;
    case TRANSFER_FETCHING_REMOTE:
        if (fetcher_continue(&transfer->fetcher, effects))
            transfer->phase = TRANSFER_SIFTING;
        break;
    case TRANSFER_SIFTING:
        if (wake_unless(effects, sift(transfer)))
            fetch_names(transfer, TRANSFER_FETCHING_LOCAL);
        break;
    case TRANSFER_FETCHING_LOCAL:
        if (fetcher_continue(&transfer->fetcher, effects))
            finish_range(transfer, effects);
        break;
    case TRANSFER_PREFETCHING:
        if (wake_unless(effects, sync_range_prefetch(&transfer->names, &storage->background)))
            fetch_names(transfer, TRANSFER_FETCHING_JOURNAL);
        break;
    case TRANSFER_FETCHING_JOURNAL:
        if (fetcher_continue(&transfer->fetcher, effects))
            finish_journal_part(transfer, effects);
        break;
    }
}

bool transfer_continue(struct transfer *transfer, struct effects *effects)
{
    enum transfer_phase before;
    do {
        before = transfer->phase;
        step(transfer, effects);
    } while (transfer->phase != before);
    return transfer->phase == TRANSFER_FINISHED;
}
