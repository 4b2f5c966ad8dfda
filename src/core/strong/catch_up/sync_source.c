#include "core/strong/catch_up/sync_source.h"

#include "core/strong/catch_up/source_check.h"
#include "core/strong/catch_up/source_fetch.h"

// Set reconciliation needs about 1.4 coded symbols for each record that differs between two nodes.
enum { SYMBOLS_SPARE = 8, SYMBOLS_PER_TEN_ITEMS = 14 };

static void on_journal_want(struct catch_up *catch_up, struct effects *effects, node_id from,
                            const struct message_journal_want *want)
{
    const struct session_request request =
        session_request_of(want->session, want->keyspace, want->join_epoch, want->slots);
    struct sync_session *session = sync_session_find(catch_up, from, want->session);
    struct sync_range part;
    if (session == NULL)
        session = sync_session_begin(catch_up, from, &request);
    if (session == NULL)
        return;
    struct buf *entries = replication_scratch(catch_up->replication);
    struct message message = {.kind = MESSAGE_JOURNAL, .journal.session = session->id};
    sync_range_init(&part);
    message.journal.next =
        sync_range_list_journal(&part, &catch_up->replication->journal, want->position, from,
                                session->keyspace, &session->slots);
    for (size_t i = 0; i < part.count; i++) {
        buf_append_counted(entries, sync_range_name(&part, &part.items[i]));
        stamp_encode(entries, part.items[i].stamp);
    }
    sync_range_release(&part);
    message.journal.entries = buf_slice(entries);
    sync_send_once(catch_up, effects, from, &message);
}

// --- set reconciliation

static void send_symbols(struct catch_up *catch_up, struct effects *effects,
                         struct sync_session *session, uint32_t first, uint32_t count)
{
    struct buf *symbols = replication_scratch(catch_up->replication);
    if (riblt_encoder_encode(&session->encoder, first, count, symbols) != ERR_OK)
        return;
    if (first + count > session->symbols_sent)
        session->symbols_sent = first + count;
    struct message message = {.kind = MESSAGE_RANGE_SYMBOLS,
                              .range_symbols = {.session = session->id,
                                                .batch = session->shard->applied,
                                                .count = session->range.count,
                                                .newest = sync_newest_version(catch_up),
                                                .end = store_key_slice(&session->range.end),
                                                .symbols = buf_slice(symbols)}};
    sync_send_once(catch_up, effects, session->client, &message);
}

// Estimates how many coded symbols the client needs. The difference between the two record counts
// is a lower bound on the differing records, unless this node's range has ended early.
static uint32_t first_symbol_count(const struct sync_session *session)
{
    uint64_t own = session->range.count;
    uint64_t other = session->client_count;
    uint64_t differing = own > other ? own - other : other - own;
    bool is_cut = !slice_equal(store_key_slice(&session->range.end),
                               store_key_slice(&session->listing.scan.end));
    if (other == 0)
        differing = 0; // the client fetches everything, and decodes nothing
    else if (differing < session->expected || is_cut)
        differing = session->expected;
    if (differing >= RIBLT_BATCH_SYMBOLS_MAX / 2)
        return RIBLT_BATCH_SYMBOLS_MAX;
    return (uint32_t)differing * SYMBOLS_PER_TEN_ITEMS / 10 + SYMBOLS_SPARE;
}

static bool is_bound(struct slice key, uint64_t keyspace)
{
    return key.length >= STORE_KEY_PREFIX_BYTES &&
           key.length <= STORE_KEY_PREFIX_BYTES + LONG_NAME_BYTES &&
           store_key_keyspace(key) == keyspace;
}

static void on_open(struct catch_up *catch_up, node_id from, const struct message_range_open *open)
{
    const struct session_request request =
        session_request_of(open->session, open->keyspace, open->join_epoch, open->slots);
    struct sync_session *session = sync_session_find(catch_up, from, open->session);
    // A repeated request means that the first symbols were lost.
    if (session != NULL && session->task == SESSION_IDLE)
        session->task = SESSION_OPENING;
    if (session != NULL || !is_bound(open->first, open->keyspace) ||
        !is_bound(open->end, open->keyspace))
        return;
    session = sync_session_begin(catch_up, from, &request);
    if (session == NULL)
        return;
    session->task = SESSION_LISTING;
    session->client_count = open->count;
    session->expected = open->expected;
    session->listing.items_max = sync_items_max(catch_up, open->count > 0);
    session->listing.salt = open->salt;
    record_scan_begin_range(&session->listing.scan, open->first, open->end);
    riblt_encoder_init(&session->encoder, open->salt);
}

// A client without records decodes nothing, and fetches the range in the order of its keys.
static bool finish_listing(struct sync_session *session)
{
    session->task = SESSION_OPENING;
    if (session->client_count == 0)
        return true;
    for (size_t i = 0; i < session->range.count; i++)
        if (riblt_encoder_add(&session->encoder, session->range.items[i].hash) != ERR_OK)
            return false;
    sync_range_sort(&session->range);
    return true;
}

static void on_more(struct catch_up *catch_up, struct effects *effects, node_id from,
                    const struct message_range_more *more)
{
    struct sync_session *session = sync_session_find(catch_up, from, more->session);
    // An empty answer tells the client that the session is gone, so that it starts over.
    struct message unknown = {.kind = MESSAGE_RANGE_SYMBOLS,
                              .range_symbols.session = more->session};
    if (session == NULL)
        agreement_send(catch_up->local->agreement, effects, from, &unknown);
    // Coded symbols must be requested without gaps, because the encoder's memory grows with the
    // highest index requested.
    else if (session->task == SESSION_IDLE && more->first <= session->symbols_sent &&
             more->count <= RIBLT_BATCH_SYMBOLS_MAX &&
             sync_session_prepare_answer(catch_up, effects, session))
        send_symbols(catch_up, effects, session, (uint32_t)more->first, (uint32_t)more->count);
}

static void on_fetch(struct catch_up *catch_up, struct effects *effects, node_id from,
                     const struct message_range_fetch *fetch)
{
    struct sync_session *session = sync_session_find(catch_up, from, fetch->session);
    // An empty answer tells the client that the session is gone, so that it starts over.
    struct message unknown = {
        .kind = MESSAGE_RANGE_RECORDS,
        .range_records = {.session = fetch->session, .number = fetch->number}};
    if (session == NULL)
        agreement_send(catch_up->local->agreement, effects, from, &unknown);
    else
        source_fetch_add(catch_up, effects, session, fetch);
}

// --- events

static void continue_session(struct catch_up *catch_up, struct effects *effects,
                             struct sync_session *session)
{
    // Until the takeover is complete, this node may lack records that are about to commit.
    if (session->task == SESSION_LISTING && catch_up->replication->ready) {
        if (!sync_range_list(&session->range, &session->listing, catch_up->storage,
                             &session->slots)) {
            effects_wake(effects, effects->now_us);
        } else if (!finish_listing(session)) {
            sync_session_end(session);
            return;
        }
    }
    if (session->task == SESSION_OPENING &&
        sync_session_prepare_answer(catch_up, effects, session)) {
        send_symbols(catch_up, effects, session, 0, first_symbol_count(session));
        session->task = SESSION_IDLE;
    }
    source_check_continue(catch_up, effects, session);
    source_fetch_continue(catch_up, effects, session);
}

void sync_source_continue(struct catch_up *catch_up, struct effects *effects)
{
    struct sync_session *next;
    for (struct sync_session *session = sync_session_next(catch_up, NULL); session != NULL;
         session = next) {
        next = sync_session_next(catch_up, session);
        continue_session(catch_up, effects, session);
    }
}

// Several requests can arrive in one turn of the event loop, so they share its time.
void sync_source_on_message(struct catch_up *catch_up, struct effects *effects, node_id from,
                            const struct message *message)
{
    if (message->kind == MESSAGE_JOURNAL_WANT)
        on_journal_want(catch_up, effects, from, &message->journal_want);
    else if (message->kind == MESSAGE_RANGE_OPEN)
        on_open(catch_up, from, &message->range_open);
    else if (message->kind == MESSAGE_RANGE_MORE)
        on_more(catch_up, effects, from, &message->range_more);
    else if (message->kind == MESSAGE_RANGE_FETCH)
        on_fetch(catch_up, effects, from, &message->range_fetch);
    else if (message->kind == MESSAGE_CHECK_WANT)
        source_check_on_want(catch_up, effects, from, &message->check_want);
    else if (message->kind == MESSAGE_SWEEP_WANT)
        source_check_on_sweep_want(catch_up, from, &message->sweep_want);
    else if (message->kind == MESSAGE_DIGESTS_WANT)
        source_check_on_digests_want(catch_up, from, &message->digests_want);
    if (progress_has_used_share(catch_up->local->progress))
        effects_wake(effects, effects->now_us);
    else
        sync_source_continue(catch_up, effects);
}
