#include "core/strong/legacy/joiner.h"

#include "base/check.h"

#include <stdlib.h>

enum {
    SESSION_SLOTS_MAX = 4096,
    RESEND_FIRST_US = 10 * 1000, // doubled by each: an authority may just be taking over
    RESENDS_MAX = 5,
    FETCH_HASHES_MAX = 2048,
    SYMBOLS_FEW = 512
};

struct joiner *joiner_new(void)
{
    struct joiner *joiner = memory_zeroed(1, sizeof *joiner);
    sync_items_init(&joiner->items, 0);
    riblt_decoder_init(&joiner->decoder, 0);
    return joiner;
}

// Forgets the session under way.
static void abort_session(struct joiner *joiner)
{
    sync_items_release(&joiner->items);
    riblt_decoder_release(&joiner->decoder);
    joiner->phase = SYNC_IDLE;
}

void joiner_free(struct joiner *joiner)
{
    if (joiner == NULL)
        return;
    abort_session(joiner);
    free(joiner);
}

// Gathers the slots of the next session: all that share the first one's join id and authority.
static bool choose_slots(const struct strong *strong, const struct map_keyspace *keyspace)
{
    struct joiner *joiner = strong->joiner;
    unsigned count = 0;
    slot_set_clear(&joiner->slots);
    for (unsigned slot = 0; slot < SLOTS && count < SESSION_SLOTS_MAX; slot++) {
        const struct replica_set *set = map_keyspace_slot(keyspace, (uint16_t)slot);
        if (!promotion_is_pending(strong, keyspace->keyspace.id, (uint16_t)slot))
            continue;
        if (count == 0) {
            joiner->join_epoch = set->join_epoch;
            joiner->authority = set->primary;
        }
        if (set->join_epoch == joiner->join_epoch && set->primary == joiner->authority) {
            slot_set_add(&joiner->slots, slot);
            count++;
        }
    }
    joiner->keyspace = keyspace->keyspace.id;
    return count > 0;
}

static void send_open(struct strong *strong, struct effects *effects)
{
    struct joiner *joiner = strong->joiner;
    struct buf digests;
    buf_init(&digests, MESSAGE_RECORDS_BYTES_MAX);
    slot_set_encode(&digests, &joiner->slots);
    for (unsigned i = 0; i < joiner->items.fold_count; i++)
        buf_append_u64_be(&digests, joiner->items.folds[i]);
    struct message message = {.kind = MESSAGE_SYNC_OPEN,
                              .sync_open = {.session = joiner->session,
                                            .salt = joiner->items.salt,
                                            .keyspace = joiner->keyspace,
                                            .join_epoch = joiner->join_epoch,
                                            .digests = buf_slice(&digests)}};
    agreement_send(strong->agreement, effects, joiner->authority, &message);
    buf_release(&digests);
}

static void send_more(struct strong *strong, struct effects *effects)
{
    struct joiner *joiner = strong->joiner;
    uint32_t received = joiner->decoder.received;
    // Doubling while little was sent; then less, for the last batch is mostly more than is needed.
    uint32_t count = received < SYMBOLS_FEW ? received : received / 4;
    count = count < RIBLT_BATCH_SYMBOLS_MAX ? count : RIBLT_BATCH_SYMBOLS_MAX;
    struct message message = {.kind = MESSAGE_SYNC_MORE,
                              .sync_more = {.session = joiner->session,
                                            .first = received,
                                            .count = count > 0 ? count : 1}};
    agreement_send(strong->agreement, effects, joiner->authority, &message);
}

static void send_fetch(struct strong *strong, struct effects *effects)
{
    struct joiner *joiner = strong->joiner;
    const struct riblt_items *wanted = &joiner->decoder.remote_only;
    struct buf hashes;
    buf_init(&hashes, MESSAGE_RECORDS_BYTES_MAX);
    for (uint32_t i = joiner->fetch_next;
         i < wanted->count && i - joiner->fetch_next < FETCH_HASHES_MAX; i++) {
        riblt_item_encode(&hashes, wanted->items[i]);
    }
    struct message message = {.kind = MESSAGE_SYNC_FETCH,
                              .sync_fetch = {.session = joiner->session,
                                             .number = joiner->fetch_number,
                                             .hashes = buf_slice(&hashes)}};
    agreement_send(strong->agreement, effects, joiner->authority, &message);
    buf_release(&hashes);
}

// Not while the question, or its answer, is on its way in pieces.
static uint64_t resend_at_us(const struct strong *strong, const struct effects *effects)
{
    const struct joiner *joiner = strong->joiner;
    uint64_t authority = strong_store(strong, joiner->authority);
    uint64_t from_us = latest_us(joiner->sent_us, parcels_sent_us(effects->parcels, authority),
                                 parcels_heard_us(effects->parcels, authority));
    return from_us + ((uint64_t)RESEND_FIRST_US << joiner->resends);
}

static void send_phase(struct strong *strong, struct effects *effects)
{
    struct joiner *joiner = strong->joiner;
    joiner->sent_us = effects->now_us;
    effects_wake(effects, resend_at_us(strong, effects));
    if (joiner->phase == SYNC_OPENING)
        send_open(strong, effects);
    else if (joiner->phase == SYNC_DECODING)
        send_more(strong, effects);
    else if (joiner->phase == SYNC_FETCHING)
        send_fetch(strong, effects);
}

static void wait_for_durable(struct strong *strong, struct effects *effects, enum sync_phase phase)
{
    strong->joiner->phase = phase;
    strong->joiner->token = effects_token(effects, EFFECT_DATA);
}

static void begin(struct strong *strong, struct effects *effects)
{
    const struct cluster_map *map = &strong->agreement->map;
    unsigned i = 0;
    if (!strong->promotions.is_learner)
        return;
    while (i < map->keyspace_count && !choose_slots(strong, &map->keyspaces[i]))
        i++;
    if (i < map->keyspace_count)
        wait_for_durable(strong, effects, SYNC_SETTLING);
}

static void open_session(struct strong *strong, struct effects *effects)
{
    struct joiner *joiner = strong->joiner;
    joiner->session = rng_u64(&strong->rng) >> 1;
    joiner->resends = 0;
    sync_items_init(&joiner->items, rng_u64(&strong->rng) >> 1);
    riblt_decoder_init(&joiner->decoder, joiner->items.salt);
    slot_set_clear(&joiner->differing);
    if (sync_items_list(&joiner->items, strong->data, NULL, joiner->keyspace, &joiner->slots) !=
        ERR_OK) {
        abort_session(joiner);
        return;
    }
    joiner->phase = SYNC_OPENING;
    send_phase(strong, effects);
}

static bool is_still_wanted(const struct strong *strong)
{
    const struct joiner *joiner = strong->joiner;
    const struct slot_set *slots = &joiner->slots;
    for (unsigned slot = slot_set_next(slots, 0); slot < SLOTS;
         slot = slot_set_next(slots, slot + 1)) {
        const struct replica_set *set = strong_slot(strong, joiner->keyspace, (uint16_t)slot);
        if (!promotion_is_pending(strong, joiner->keyspace, (uint16_t)slot) ||
            set->join_epoch != joiner->join_epoch || set->primary != joiner->authority)
            return false;
    }
    return true;
}

void joiner_on_map(struct strong *strong, struct effects *effects)
{
    if (strong->joiner->phase != SYNC_IDLE && !is_still_wanted(strong))
        abort_session(strong->joiner);
    if (strong->joiner->phase == SYNC_IDLE)
        begin(strong, effects);
}

static void fetch_or_persist(struct strong *strong, struct effects *effects)
{
    struct joiner *joiner = strong->joiner;
    if (joiner->fetch_next == joiner->decoder.remote_only.count) {
        wait_for_durable(strong, effects, SYNC_PERSISTING);
        return;
    }
    joiner->fetch_number++;
    joiner->phase = effects->now_us < strong->promotions.paced_us ? SYNC_PACING : SYNC_FETCHING;
    if (joiner->phase == SYNC_FETCHING)
        send_phase(strong, effects);
    else
        effects_wake(effects, strong->promotions.paced_us);
}

// The first symbols tell what the session is about: the decoder starts from this node's items
// there.
static bool begin_decoding(struct joiner *joiner, const struct message_sync_symbols *symbols)
{
    struct cursor differing = cursor_of(symbols->differing);
    for (unsigned slot = 0; slot < SLOTS; slot++)
        if (slot >= symbols->end)
            slot_set_remove(&joiner->slots, slot);
    slot_set_decode_within(&differing, &joiner->slots, &joiner->differing);
    if (cursor_finish(&differing) != ERR_OK)
        return false;
    for (size_t i = 0; i < joiner->items.count; i++) {
        const struct sync_item *item = &joiner->items.items[i];
        if (slot_set_has(&joiner->differing, item->slot) &&
            riblt_decoder_add(&joiner->decoder, item->hash) != ERR_OK)
            return false;
    }
    sync_items_sort(&joiner->items);
    return true;
}

void joiner_on_symbols(struct strong *strong, struct effects *effects,
                       const struct message_sync_symbols *symbols)
{
    struct joiner *joiner = strong->joiner;
    struct riblt_symbols batch = {0};
    if ((joiner->phase != SYNC_OPENING && joiner->phase != SYNC_DECODING) ||
        symbols->session != joiner->session)
        return;
    enum err error = ERR_OK;
    if (joiner->phase == SYNC_OPENING && (!begin_decoding(joiner, symbols) ||
                                          !joiner_note_deletes(strong, effects, symbols->deletes)))
        error = ERR_INVALID;
    joiner->phase = SYNC_DECODING;
    bool any = slot_set_next(&joiner->differing, 0) < SLOTS;
    if (error == ERR_OK && any)
        error = riblt_symbols_decode(symbols->symbols, &batch);
    if (error == ERR_OK && any)
        error = riblt_decoder_take(&joiner->decoder, &batch);
    riblt_symbols_release(&batch);
    joiner->resends = 0;
    if (error != ERR_OK && error != ERR_MISMATCH) {
        abort_session(joiner);
    } else if (any && !riblt_decoder_done(&joiner->decoder)) {
        send_phase(strong, effects);
    } else {
        joiner_remove_extra(strong, effects);
        joiner->fetch_next = 0;
        fetch_or_persist(strong, effects);
    }
}

void joiner_on_records(struct strong *strong, struct effects *effects,
                       const struct message_sync_records *records)
{
    struct joiner *joiner = strong->joiner;
    if (joiner->phase != SYNC_FETCHING || records->session != joiner->session ||
        records->number != joiner->fetch_number)
        return;
    uint32_t left = joiner->decoder.remote_only.count - joiner->fetch_next;
    if (records->fetched > left || records->fetched == 0 ||
        !joiner_apply(strong, effects, records->records)) {
        abort_session(joiner);
        return;
    }
    promotion_pace(strong, effects->now_us, records->records.length);
    joiner->resends = 0;
    joiner->fetch_next += (uint32_t)records->fetched;
    fetch_or_persist(strong, effects);
}

static void finish_session(struct strong *strong, struct effects *effects)
{
    struct joiner *joiner = strong->joiner;
    promotion_on_synced(strong, joiner->keyspace, &joiner->slots, joiner->join_epoch);
    abort_session(joiner);
    begin(strong, effects);
}

void joiner_on_durable(struct strong *strong, struct effects *effects, uint64_t token)
{
    struct joiner *joiner = strong->joiner;
    if (token < joiner->token)
        return;
    if (joiner->phase == SYNC_SETTLING)
        open_session(strong, effects);
    else if (joiner->phase == SYNC_PERSISTING)
        finish_session(strong, effects);
}

void joiner_tick(struct strong *strong, struct effects *effects)
{
    struct joiner *joiner = strong->joiner;
    bool waits = joiner->phase == SYNC_OPENING || joiner->phase == SYNC_DECODING ||
                 joiner->phase == SYNC_FETCHING;
    if (waits && effects->now_us >= resend_at_us(strong, effects)) {
        if (++joiner->resends > RESENDS_MAX)
            abort_session(joiner);
        else
            send_phase(strong, effects);
    }
    if (joiner->phase == SYNC_PACING && effects->now_us >= strong->promotions.paced_us) {
        joiner->phase = SYNC_FETCHING;
        send_phase(strong, effects);
    }
    if (joiner->phase == SYNC_IDLE)
        begin(strong, effects);
    else if (joiner->phase == SYNC_PACING)
        effects_wake(effects, strong->promotions.paced_us);
    else if (waits)
        effects_wake(effects, resend_at_us(strong, effects));
}
