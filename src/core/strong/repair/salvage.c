#include "core/strong/repair/salvage.h"

#include "base/hash.h"
#include "base/rule.h"
#include "core/strong/storage/damage.h"
#include "core/strong/storage/lost_notes.h"
#include "core/strong/storage/lost_record.h"

enum {
    STEP_US = 10 * 1000, // each step takes one slot
    ROUND_FIRST_US = 250 * 1000,
    DOUBLINGS_MAX = 8,
    COPIES_BYTES_MAX = 64 << 20
};

void salvage_init(struct salvage *salvage, struct replication *replication)
{
    *salvage = (struct salvage){.replication = replication};
}

void salvage_restart(struct salvage *salvage)
{
    salvage_init(salvage, salvage->replication);
    salvage->declarations = salvage->replication->storage->integrity.lost.declarations;
}

static uint64_t term_of(struct slice name, const struct record *record)
{
    return digest_term(hash64(name, 0), record->stamp);
}

// --- any member

// Encodes this node's copies of the records, and returns whether they match the fingerprint.
static bool collect_copies(const struct storage *storage, const struct message_copies_want *want,
                           struct buf *out)
{
    uint64_t sum = 0;
    for (struct cursor in = cursor_of(want->names); cursor_left(&in) > 0;) {
        struct slice name = cursor_counted(&in);
        struct readable_copy copy;
        if (!store_key_is_valid(name) || !lost_notes_read_copy(storage, name, &copy) ||
            copy.is_ambiguous)
            return false;
        progress_count_bytes(storage->local->progress, copy.encoded.length);
        sum += term_of(name, &copy.record);
        tail_encode_write(out, &(struct txn_write){.name = name}, copy.encoded);
    }
    return (sum == want->fingerprint || !RULE(PROVE_COPY)) && !out->overflown;
}

// A former replica fetches no placeholders, so it learns here which copies an operator may need.
static void keep_unproven(struct storage *storage, struct effects *effects,
                          const struct message_copies_want *want)
{
    for (struct cursor in = cursor_of(want->names); cursor_left(&in) > 0;) {
        struct slice name = cursor_counted(&in);
        struct readable_copy copy;
        if (store_key_is_valid(name) &&
            !local_holds(storage->local, store_key_keyspace(name), store_key_slot(name)) &&
            lost_notes_read_copy(storage, name, &copy) && !copy.is_kept)
            lost_record_adopt(storage, effects, name, want->fingerprint);
    }
}

// --- the primary

// Returns the shard of the records, or NULL if they are not exactly those that this node has lost.
static struct shard *verify_copies(struct replication *replication,
                                   const struct message_copies *copies)
{
    const struct tail *tail = &replication->storage->tail;
    struct shard *shard = NULL;
    struct txn_write write;
    uint64_t sum = 0;
    for (struct cursor in = cursor_of(copies->writes); cursor_left(&in) > 0;) {
        if (!tail_decode_write(&in, &write) || write.record.dead)
            return NULL;
        if (shard == NULL)
            shard =
                shard_of(replication, store_key_keyspace(write.name), store_key_slot(write.name));
        struct stamp own = tail_former(tail, tail_find(tail, write.name), write.name).stamp;
        if (shard == NULL || !shard_has(shard, write.name) ||
            stamp_compare(own, lost_version(copies->fingerprint)) != 0 ||
            damage_admit(replication->storage, write.name) != ERR_OK)
            return NULL;
        sum += term_of(write.name, &write.record);
    }
    return sum == copies->fingerprint || !RULE(PROVE_COPY) ? shard : NULL;
}

static void on_copies(struct replication *replication, const struct message_copies *copies)
{
    struct storage *storage = replication->storage;
    struct shard *shard = verify_copies(replication, copies);
    if (shard == NULL || replication_check_primary(replication, shard) != ERR_OK ||
        copies->writes.length > storage_headroom(storage))
        return;
    if (shard->has_down_member) {
        shard_want_shrink(replication, shard, shard->slot);
        return;
    }
    struct txn_write write;
    unsigned slot = 0;
    for (struct cursor in = cursor_of(copies->writes); tail_decode_write(&in, &write);) {
        struct tail_entry *old = tail_find(&storage->tail, write.name);
        write.former = tail_former(&storage->tail, old, write.name);
        slot = store_key_slot(write.name);
        (void)shard_add(replication, shard, old, &write, shard->applied + 1);
    }
    shard_activate(replication, shard);
    integrity_report(&storage->integrity, INTEGRITY_RECOVERED, shard->keyspace, slot);
}

// `from` may be this node.
static void on_want(struct replication *replication, struct effects *effects, node_id from,
                    const struct message_copies_want *want)
{
    const struct local_node *local = replication->local;
    struct buf writes;
    buf_init(&writes, COPIES_BYTES_MAX);
    bool is_proven = collect_copies(replication->storage, want, &writes);
    struct message answer = {.kind = MESSAGE_COPIES,
                             .copies = {want->fingerprint, buf_slice(&writes)}};
    if (!is_proven)
        keep_unproven(replication->storage, effects, want);
    else if (from == local->self)
        on_copies(replication, &answer.copies);
    else if (!parcels_has_kind(effects->parcels, local_peer_store(local, from), MESSAGE_COPIES))
        agreement_send(local->agreement, effects, from, &answer);
    buf_release(&writes);
}

// Asks for the records that have the fingerprint of record `first`, unless an earlier one has it.
static void ask(struct replication *replication, struct effects *effects, struct lost_span span,
                size_t first)
{
    const struct agreement *agreement = replication->local->agreement;
    uint64_t fingerprint = span.records[first]->fingerprint;
    struct buf *names = replication_scratch(replication);
    for (size_t i = 0; i < span.count; i++) {
        if (span.records[i]->fingerprint != fingerprint)
            continue;
        if (i < first || fingerprint == 0)
            return;
        buf_append_counted(names, lost_name(span.records[i]));
    }
    struct message message = {.kind = MESSAGE_COPIES_WANT,
                              .copies_want = {fingerprint, buf_slice(names)}};
    agreement_send_all(agreement, effects, cluster_map_live(&agreement->map), &message);
    on_want(replication, effects, replication->local->self, &message.copies_want);
}

// Asks for the lost records in the slot of `name`, and returns their number.
static size_t ask_for_slot(struct replication *replication, struct effects *effects,
                           struct slice name)
{
    uint32_t keyspace = store_key_keyspace(name);
    uint16_t slot = store_key_slot(name);
    struct lost_span span = lost_table_span(&replication->storage->integrity.lost, keyspace, slot);
    if (local_is_primary(replication->local, local_slot(replication->local, keyspace, slot)))
        for (size_t i = 0; i < span.count; i++)
            ask(replication, effects, span, i);
    return span.count;
}

// --- events

void salvage_continue(struct salvage *salvage, struct effects *effects)
{
    struct replication *replication = salvage->replication;
    const struct lost_table *table = &replication->storage->integrity.lost;
    if (table->count == 0 || !replication->ready)
        return;
    if (salvage->declarations != table->declarations)
        salvage_restart(salvage);
    if (effects->now_us >= salvage->due_us && salvage->next < table->count) {
        salvage->next +=
            ask_for_slot(replication, effects, lost_name(table->records[salvage->next]));
        salvage->due_us = effects->now_us + STEP_US;
    } else if (effects->now_us >= salvage->due_us) {
        salvage->next = 0;
        salvage->due_us = effects->now_us + ((uint64_t)ROUND_FIRST_US << salvage->rounds);
        salvage->rounds += salvage->rounds < DOUBLINGS_MAX;
    }
    effects_wake(effects, salvage->due_us);
}

// A restored record leaves the table and shifts the others, so the next round follows soon.
void salvage_on_message(struct salvage *salvage, struct effects *effects, node_id from,
                        const struct message *message)
{
    const uint64_t *recovered =
        &salvage->replication->storage->integrity.counts[INTEGRITY_RECOVERED];
    uint64_t before = *recovered;
    if (!salvage->replication->local->live)
        return;
    if (message->kind == MESSAGE_COPIES)
        on_copies(salvage->replication, &message->copies);
    else
        on_want(salvage->replication, effects, from, &message->copies_want);
    if (*recovered != before)
        salvage->rounds = 0;
}
