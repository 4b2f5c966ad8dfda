#include "core/strong/catch_up/learner.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/map/next_slots.h"
#include "core/strong/storage/local_write.h"
#include "core/strong/storage/prefix.h"
#include "core/strong/catch_up/sync_range.h"

#include <stdlib.h>

enum {
    RESEND_FIRST_US = 20 * 1000, // the first retry timeout; it doubles with each retry
    RESENDS_MAX = 5,
    FETCH_ITEMS_MAX = 2048,
    SYMBOLS_FEW = 512,
    // Fetching pauses while this many bytes of records wait for the disk or for a commit.
    UNFLUSHED_BYTES_MAX = 32 << 20,
    // It also pauses while the store has less headroom than this. The rest of the store's reserve
    // takes a last large value.
    HEADROOM_BYTES_MIN = 2 << 20
};

enum phase { IDLE, SETTLING, OPENING, DECODING, FETCHING, PACING, PERSISTING };

struct learner {
    enum phase phase;
    uint32_t keyspace;
    struct slot_set slots; // the slots being copied; they all have the same replica set
    uint64_t join_epoch;
    node_id source;
    uint64_t source_incarnation;
    struct store_key next; // the first store key of the range that is being copied
    struct stamp newest;   // the primary's newest version when it last answered

    size_t expected; // an estimate of the number of differences in the range

    uint64_t session;
    uint64_t salt;
    struct sync_range range;
    struct riblt_decoder decoder;
    bool wants_all;      // this node has no records in the range, so it fetches all of them
    size_t remote_count; // the number of records that only the primary has
    // Progress through the differences: first the primary's records, then the local ones.
    size_t fetched;
    size_t asked;          // the number of records that the current fetch request asks for
    uint64_t fetch_number; // identifies the current fetch

    uint64_t token;
    uint64_t sent_us;
    unsigned resends;
};

struct learner *learner_new(void)
{
    struct learner *learner = memory_zeroed(1, sizeof *learner);
    sync_range_init(&learner->range);
    riblt_decoder_init(&learner->decoder, 0);
    return learner;
}

static void forget_range(struct learner *learner)
{
    sync_range_release(&learner->range);
    riblt_decoder_release(&learner->decoder);
}

void learner_free(struct learner *learner)
{
    if (learner != NULL)
        forget_range(learner);
    free(learner);
}

static const struct shard *shard_of_session(struct catch_up *catch_up)
{
    return shard_of(catch_up->replication, catch_up->learner->keyspace,
                    slot_set_next(&catch_up->learner->slots, 0));
}

// Waits until all earlier writes are durable, and then continues in learner_on_durable.
static void wait_for_store(struct learner *learner, struct effects *effects, enum phase phase)
{
    forget_range(learner);
    learner->phase = phase;
    learner->token = effects_token(effects, EFFECT_DATA);
}

// --- choosing the slots

static uint64_t incarnation_of(const struct catch_up *catch_up, node_id id)
{
    return cluster_map_node(&catch_up->local->agreement->map, id)->incarnation;
}

// Reduces the learner's slots to those that still need catch-up and have the same replica set as
// the first such slot. Returns that replica set, or NULL if no slot remains.
static const struct replica_set *narrow_slots(struct catch_up *catch_up)
{
    struct learner *learner = catch_up->learner;
    const struct replica_set *chosen = NULL;
    for (unsigned slot = slot_set_next(&learner->slots, 0); slot < SLOTS;
         slot = slot_set_next(&learner->slots, slot + 1)) {
        const struct replica_set *set =
            local_slot(catch_up->local, learner->keyspace, (uint16_t)slot);
        if ((chosen == NULL || set == chosen) &&
            promotion_is_pending(catch_up, learner->keyspace, (uint16_t)slot))
            chosen = set;
        else
            slot_set_remove(&learner->slots, slot);
    }
    return chosen;
}

static void begin_slots(struct catch_up *catch_up, struct effects *effects)
{
    const struct cluster_map *map = &catch_up->local->agreement->map;
    struct learner *learner = catch_up->learner;
    const struct replica_set *set = NULL;
    forget_range(learner);
    learner->phase = IDLE;
    for (unsigned i = 0; catch_up->promotions.is_learner && set == NULL && i < map->keyspace_count;
         i++) {
        learner->keyspace = map->keyspaces[i].keyspace.id;
        memset(&learner->slots, 0xff, sizeof learner->slots);
        set = narrow_slots(catch_up);
    }
    if (set == NULL)
        return;
    learner->join_epoch = set->join_epoch;
    learner->expected = 0;
    learner->source = set->primary;
    learner->source_incarnation = incarnation_of(catch_up, set->primary);
    store_key_make(&learner->next, learner->keyspace, 0, slice_of(NULL, 0));
    wait_for_store(learner, effects, SETTLING);
}

void learner_on_map(struct catch_up *catch_up, struct effects *effects)
{
    struct learner *learner = catch_up->learner;
    unsigned slot_count = slot_set_count(&learner->slots);
    const struct replica_set *set = learner->phase != IDLE ? narrow_slots(catch_up) : NULL;
    if (set == NULL || set->join_epoch != learner->join_epoch || set->primary != learner->source ||
        incarnation_of(catch_up, set->primary) != learner->source_incarnation)
        begin_slots(catch_up, effects);
    else if (learner->phase != PERSISTING && slot_set_count(&learner->slots) != slot_count)
        wait_for_store(learner, effects, SETTLING);
    learner->resends = 0;
    effects_wake(effects, effects->now_us + RESEND_FIRST_US);
}

// --- asking the primary

static void send_open(struct catch_up *catch_up, struct effects *effects)
{
    const struct learner *learner = catch_up->learner;
    struct buf *slots = replication_scratch(catch_up->replication);
    slot_set_encode(slots, &learner->slots);
    struct message message = {.kind = MESSAGE_RANGE_OPEN,
                              .range_open = {.session = learner->session,
                                             .salt = learner->salt,
                                             .keyspace = learner->keyspace,
                                             .join_epoch = learner->join_epoch,
                                             .count = learner->range.count,
                                             .expected = learner->expected,
                                             .first = store_key_slice(&learner->next),
                                             .end = store_key_slice(&learner->range.end),
                                             .slots = buf_slice(slots)}};
    agreement_send(catch_up->local->agreement, effects, learner->source, &message);
}

static void send_more(struct catch_up *catch_up, struct effects *effects)
{
    const struct learner *learner = catch_up->learner;
    uint32_t received = learner->decoder.received;
    // Choose how many more coded symbols of the set reconciliation to request. If the estimate of
    // the differences was missing or far too low, the total doubles at first. Otherwise it grows by
    // a third, because symbols beyond those needed for decoding are wasted.
    uint32_t count =
        received < SYMBOLS_FEW && received >= 3 * learner->expected ? received : received / 3;
    struct message message = {
        .kind = MESSAGE_RANGE_MORE,
        .range_more = {.session = learner->session,
                       .first = received,
                       .count = count < RIBLT_BATCH_SYMBOLS_MAX ? count : RIBLT_BATCH_SYMBOLS_MAX}};
    agreement_send(catch_up->local->agreement, effects, learner->source, &message);
}

static const struct range_item *own_item(const struct learner *learner, size_t position)
{
    return sync_range_find(&learner->range,
                           learner->decoder.local_only.items[position - learner->remote_count]);
}

// Returns whether the local record still has the version that it had when the range was listed. If
// not, replication or an earlier fetch has replaced it, and the primary need not be asked about it.
static bool is_unchanged(const struct catch_up *catch_up, const struct range_item *item)
{
    if (item == NULL)
        return false;
    struct slice name = sync_range_name(&catch_up->learner->range, item);
    struct txn_former now =
        tail_former(&catch_up->storage->tail, tail_find(&catch_up->storage->tail, name), name);
    return stamp_compare(now.stamp, item->stamp) == 0;
}

static size_t difference_count(const struct learner *learner)
{
    return learner->remote_count + learner->decoder.local_only.count;
}

static void send_fetch(struct catch_up *catch_up, struct effects *effects)
{
    const struct learner *learner = catch_up->learner;
    struct buf *bytes = replication_scratch(catch_up->replication);
    bool is_remote = learner->fetched < learner->remote_count;
    for (size_t i = learner->fetched; !learner->wants_all && i < learner->fetched + learner->asked;
         i++) {
        const struct range_item *item = is_remote ? NULL : own_item(learner, i);
        if (is_remote)
            riblt_item_encode(bytes, learner->decoder.remote_only.items[i]);
        else
            buf_append_counted(bytes, is_unchanged(catch_up, item)
                                          ? sync_range_name(&learner->range, item)
                                          : slice_of(NULL, 0));
    }
    struct message message = {.kind = MESSAGE_RANGE_FETCH,
                              .range_fetch = {.session = learner->session,
                                              .number = learner->fetch_number,
                                              .wants_all = learner->wants_all,
                                              .first = learner->fetched}};
    *(is_remote ? &message.range_fetch.hashes : &message.range_fetch.names) = buf_slice(bytes);
    agreement_send(catch_up->local->agreement, effects, learner->source, &message);
}

// Returns when to resend the current request to the primary. The timeout restarts while a large
// message to or from the primary is in transit, up to a limit.
static uint64_t resend_at_us(const struct catch_up *catch_up, const struct effects *effects)
{
    const struct learner *learner = catch_up->learner;
    uint64_t peer = local_peer_store(catch_up->local, learner->source);
    uint64_t timeout_us = (uint64_t)RESEND_FIRST_US << learner->resends;
    uint64_t latest = learner->sent_us + ((uint64_t)RESEND_FIRST_US << RESENDS_MAX);
    uint64_t moved_us = latest_us(learner->sent_us, parcels_sent_us(effects->parcels, peer),
                                  parcels_heard_us(effects->parcels, peer));
    return moved_us + timeout_us < latest ? moved_us + timeout_us : latest;
}

static void ask(struct catch_up *catch_up, struct effects *effects, enum phase phase)
{
    struct learner *learner = catch_up->learner;
    learner->phase = phase;
    learner->sent_us = effects->now_us;
    effects_wake(effects, resend_at_us(catch_up, effects));
    if (phase == OPENING)
        send_open(catch_up, effects);
    else if (phase == DECODING)
        send_more(catch_up, effects);
    else
        send_fetch(catch_up, effects);
}

static void keyspace_end(const struct learner *learner, struct store_key *out)
{
    store_key_of(out, learner->keyspace, RECORD_KIND_COUNT - 1, SLOTS, slice_of(NULL, 0));
}

static void open_range(struct catch_up *catch_up, struct effects *effects)
{
    struct learner *learner = catch_up->learner;
    struct store_key end;
    keyspace_end(learner, &end);
    learner->session = rng_u64(&catch_up->rng) >> 1;
    learner->salt = rng_u64(&catch_up->rng) >> 1;
    learner->resends = 0;
    riblt_decoder_init(&learner->decoder, learner->salt);
    const struct range_bounds bounds = {
        .slots = &learner->slots,
        .first = store_key_slice(&learner->next),
        .end = store_key_slice(&end),
        .items_max = catch_up->sync_range_items,
        .salt = learner->salt,
        .hashes_values = sync_range_needs_values(&catch_up->local->agreement->map)};
    if (sync_range_list(&learner->range, catch_up->storage->data, &bounds) != ERR_OK) {
        learner->phase = IDLE; // the read error stops the node
        return;
    }
    // Estimate the number of differences. Up to SHRINK_ONE_BY_ONE slots, a node that is down is
    // removed only from slots that are written (rule 17), so each slot has a changed record. A
    // changed record counts as two differences: the old version and the new one.
    if (slot_set_count(&learner->slots) <= SHRINK_ONE_BY_ONE)
        learner->expected = 2 * sync_range_slot_count(&learner->range);
    ask(catch_up, effects, OPENING);
}

// Stores the primary's newest version for each slot that has caught up. This node now has all
// writes up to that version, including deletes, which leave no record. After a power loss, the
// stored version is used to find the most complete replica (rule 28).
static void note_progress(struct catch_up *catch_up, struct effects *effects)
{
    const struct learner *learner = catch_up->learner;
    for (unsigned slot = slot_set_next(&learner->slots, 0); slot < SLOTS;
         slot = slot_set_next(&learner->slots, slot + 1))
        prefix_on_swept(catch_up->storage, effects, learner->keyspace, (uint16_t)slot,
                        learner->newest);
}

static void finish_range(struct catch_up *catch_up, struct effects *effects)
{
    struct learner *learner = catch_up->learner;
    struct store_key end;
    keyspace_end(learner, &end);
    learner->next = learner->range.end;
    learner->expected = learner->wants_all ? 0 : difference_count(learner);
    bool is_last = slice_equal(store_key_slice(&learner->next), store_key_slice(&end));
    if (is_last)
        note_progress(catch_up, effects);
    wait_for_store(learner, effects, is_last ? PERSISTING : SETTLING);
}

static void fetch_next(struct catch_up *catch_up, struct effects *effects)
{
    struct learner *learner = catch_up->learner;
    size_t total = difference_count(learner);
    while (learner->fetched >= learner->remote_count && learner->fetched < total &&
           !is_unchanged(catch_up, own_item(learner, learner->fetched)))
        learner->fetched++;
    if (learner->fetched == total) {
        finish_range(catch_up, effects);
    } else if (storage_headroom(catch_up->storage) < HEADROOM_BYTES_MIN) {
        learner->phase = PACING;
        effects_wake(effects, effects->now_us + STORE_ROOM_STALE_MS * UINT64_C(1000));
    } else if (effects->now_us < catch_up->promotions.paced_us ||
               (catch_up->storage->tail.bytes >= UNFLUSHED_BYTES_MAX &&
                !list_empty(&catch_up->storage->tail.flushing))) {
        learner->phase = PACING;
        effects_wake(effects, latest_us(catch_up->promotions.paced_us, effects->now_us, 0));
    } else {
        size_t end = learner->fetched < learner->remote_count ? learner->remote_count : total;
        learner->asked = end - learner->fetched;
        if (!learner->wants_all && learner->asked > FETCH_ITEMS_MAX)
            learner->asked = FETCH_ITEMS_MAX;
        learner->fetch_number++;
        ask(catch_up, effects, FETCHING);
    }
}

// --- the primary's answers

// Handles the primary's first answer for a range of keys: cuts the local range at the primary's end
// key, and adds the local records to the decoder. Returns false if the answer is malformed.
static bool begin_decoding(struct learner *learner, const struct message_range_symbols *symbols)
{
    struct sync_range *range = &learner->range;
    if (slice_compare(symbols->end, store_key_slice(&learner->next)) <= 0 ||
        slice_compare(symbols->end, store_key_slice(&range->end)) > 0 ||
        symbols->end.length > STORE_KEY_PREFIX_BYTES + LONG_NAME_BYTES ||
        symbols->end.length < STORE_KEY_PREFIX_BYTES || symbols->count > SYNC_RANGE_ITEMS)
        return false;
    sync_range_cut(range, symbols->end);
    learner->newest = symbols->newest;
    learner->wants_all = range->count == 0;
    learner->remote_count = symbols->count;
    for (size_t i = 0; i < range->count; i++)
        if (riblt_decoder_add(&learner->decoder, range->items[i].hash) != ERR_OK)
            return false;
    sync_range_sort(range);
    return true;
}

static enum err decode(struct learner *learner, struct slice bytes)
{
    struct riblt_symbols batch = {0};
    enum err error = riblt_symbols_decode(bytes, &batch);
    if (error == ERR_OK)
        error = riblt_decoder_take(&learner->decoder, &batch);
    riblt_symbols_release(&batch);
    learner->remote_count = learner->decoder.remote_only.count;
    return error == ERR_MISMATCH && learner->decoder.received > 0 ? ERR_OK : error;
}

void learner_on_symbols(struct catch_up *catch_up, struct effects *effects, node_id from,
                        const struct message_range_symbols *symbols)
{
    struct learner *learner = catch_up->learner;
    bool is_first = learner->phase == OPENING;
    if ((!is_first && learner->phase != DECODING) || from != learner->source ||
        symbols->session != learner->session)
        return;
    // Ignore the answer until this node has applied the primary's newest batch. A record that is
    // equal on both nodes is not fetched, but it may be uncommitted, which only its batch shows.
    if (is_first && shard_of_session(catch_up)->applied < symbols->batch && RULE(SYNC_IN_STEP))
        return;
    learner->resends = 0;
    learner->fetched = 0;
    if ((is_first && !begin_decoding(learner, symbols)) ||
        (!learner->wants_all && decode(learner, symbols->symbols) != ERR_OK))
        wait_for_store(learner, effects, SETTLING);
    else if (learner->wants_all || riblt_decoder_done(&learner->decoder))
        fetch_next(catch_up, effects);
    else
        ask(catch_up, effects, DECODING);
}

static bool apply_records(struct catch_up *catch_up, struct effects *effects, struct slice writes)
{
    const struct learner *learner = catch_up->learner;
    struct cursor in = cursor_of(writes);
    struct txn_write write;
    while (cursor_left(&in) > 0 && tail_decode_write(&in, &write)) {
        const struct tail_entry *entry = tail_find(&catch_up->storage->tail, write.name);
        if (store_key_keyspace(write.name) != learner->keyspace ||
            !slot_set_has(&learner->slots, store_key_slot(write.name)) ||
            (entry != NULL && !entry->is_committed))
            continue;
        local_write_committed(catch_up->storage, effects, write.name, &write.record);
        catch_up->sync_records += !write.record.dead;
        catch_up->sync_bytes += write.name.length + write.record.value.length;
    }
    (void)effects_token(effects, EFFECT_DATA);
    return !in.failed;
}

void learner_on_records(struct catch_up *catch_up, struct effects *effects, node_id from,
                        const struct message_range_records *records)
{
    struct learner *learner = catch_up->learner;
    if (learner->phase != FETCHING || from != learner->source ||
        records->session != learner->session || records->number != learner->fetch_number ||
        (records->fetched > 0 && shard_of_session(catch_up)->applied != records->batch &&
         RULE(SYNC_IN_STEP)))
        return;
    if (records->fetched == 0 || records->fetched > learner->asked ||
        !apply_records(catch_up, effects, records->writes)) {
        wait_for_store(learner, effects, SETTLING);
        return;
    }
    promotion_pace(catch_up, effects->now_us, records->writes.length);
    learner->resends = 0;
    learner->fetched += records->fetched;
    fetch_next(catch_up, effects);
}

void learner_on_durable(struct catch_up *catch_up, struct effects *effects)
{
    struct learner *learner = catch_up->learner;
    if (learner->phase == PACING) {
        fetch_next(catch_up, effects);
    } else if (learner->phase == SETTLING && catch_up->storage->durable_token >= learner->token) {
        open_range(catch_up, effects);
    } else if (learner->phase == PERSISTING && catch_up->storage->durable_token >= learner->token) {
        promotion_on_synced(catch_up, learner->keyspace, &learner->slots, learner->join_epoch);
        begin_slots(catch_up, effects);
    }
}

void learner_tick(struct catch_up *catch_up, struct effects *effects)
{
    struct learner *learner = catch_up->learner;
    if (learner->phase == PACING) {
        fetch_next(catch_up, effects);
    } else if (learner->phase == OPENING || learner->phase == DECODING ||
               learner->phase == FETCHING) {
        if (effects->now_us < resend_at_us(catch_up, effects)) {
            effects_wake(effects, resend_at_us(catch_up, effects));
            return;
        }
        learner->resends += learner->resends < RESENDS_MAX;
        ask(catch_up, effects, learner->phase);
    }
}
