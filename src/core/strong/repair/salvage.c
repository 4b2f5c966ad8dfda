#include "core/strong/repair/salvage.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/rule.h"
#include "core/strong/storage/damage.h"
#include "core/strong/storage/lost_notes.h"

enum {
    STEP_US = 10 * 1000, // each step takes one slot
    ROUND_FIRST_US = 250 * 1000,
    DOUBLINGS_MAX = 8,
    SEARCH_ROUNDS = 5,
    OLDER_COPIES_MAX = 12, // every subset of them is tried
    COPIES_BYTES_MAX = 64 << 20
};

void salvage_init(struct salvage *salvage, struct replication *replication)
{
    *salvage = (struct salvage){.replication = replication};
}

void salvage_restart(struct salvage *salvage)
{
    salvage->next = salvage->rounds = 0;
    salvage->due_us = 0;
    salvage->declarations = salvage->replication->storage->integrity.lost.declarations;
}

static uint64_t term_of(struct slice name, const struct record *record)
{
    return digest_term(hash64(name, 0), record->stamp);
}

// --- any member

// Returns false unless this node has a copy that a fingerprint can prove.
static bool read_copy(const struct storage *storage, struct slice name, struct readable_copy *out)
{
    if (!store_key_is_valid(name) || !lost_notes_read_copy(storage, name, out) || out->is_ambiguous)
        return false;
    progress_count_bytes(storage->local->progress, out->encoded.length);
    return true;
}

enum selection { ALL_COPIES, NEWER_COPIES };

// Encodes this node's copies of the records, and returns whether they match the fingerprint.
static bool collect_copies(const struct storage *storage, const struct message_copies_want *want,
                           enum selection selection, struct buf *out)
{
    uint64_t sum = 0;
    buf_clear(out);
    for (struct cursor in = cursor_of(want->names);
         cursor_left(&in) > 0 && out->length < COPIES_BYTES_MAX;) {
        struct slice name = cursor_counted(&in);
        struct stamp known = stamp_decode(&in);
        struct readable_copy copy;
        if (!read_copy(storage, name, &copy) ||
            (selection == NEWER_COPIES && stamp_compare(copy.record.stamp, known) <= 0))
            continue;
        sum += term_of(name, &copy.record);
        tail_encode_write(out, &(struct txn_write){.name = name}, copy.encoded);
    }
    return sum == want->fingerprint;
}

struct older_copy {
    struct slice name;
    uint64_t change; // added to the sum if this copy replaces the primary's
};

// Returns a subset whose changes add up to `missing`, as a bit mask, or 0.
static unsigned find_subset(const struct older_copy *older, unsigned count, uint64_t missing)
{
    CHECK(count <= OLDER_COPIES_MAX);
    for (unsigned subset = 1; subset < 1u << count; subset++) {
        uint64_t sum = 0;
        for (unsigned i = 0; i < count; i++)
            if ((subset >> i & 1) != 0)
                sum += older[i].change;
        if (sum == missing)
            return subset;
    }
    return 0;
}

// The newest copy may come from a write that was never committed. Encodes the older copies, if any,
// that match the fingerprint together with the primary's other copies.
static void collect_older_copies(const struct storage *storage,
                                 const struct message_copies_want *want, struct buf *out)
{
    struct older_copy older[OLDER_COPIES_MAX];
    struct readable_copy copy;
    unsigned count = 0;
    // `missing` becomes the amount by which the primary's copies miss the fingerprint. Replacing
    // one of them with an older copy changes their sum by the difference of the two terms.
    uint64_t missing = want->fingerprint;
    for (struct cursor in = cursor_of(want->names); cursor_left(&in) > 0;) {
        struct slice name = cursor_counted(&in);
        struct stamp known = stamp_decode(&in);
        uint64_t known_term = digest_term(hash64(name, 0), known);
        missing -= known_term;
        if (count < OLDER_COPIES_MAX && read_copy(storage, name, &copy) &&
            stamp_compare(copy.record.stamp, known) < 0)
            older[count++] = (struct older_copy){name, term_of(name, &copy.record) - known_term};
    }
    unsigned subset = find_subset(older, count, missing);
    for (unsigned i = 0; i < count && out->length < COPIES_BYTES_MAX; i++)
        if ((subset >> i & 1) != 0 && read_copy(storage, older[i].name, &copy))
            tail_encode_write(out, &(struct txn_write){.name = older[i].name}, copy.encoded);
}

static void on_want(struct replication *replication, struct effects *effects, node_id from,
                    const struct message_copies_want *want)
{
    const struct local_node *local = replication->local;
    struct buf *writes = replication_scratch(replication);
    if (parcels_has_kind(effects->parcels, local_peer_store(local, from), MESSAGE_COPIES))
        return;
    // Unless this node's copies are the proof by themselves, the primary needs only the newer ones.
    if (!collect_copies(replication->storage, want, ALL_COPIES, writes))
        (void)collect_copies(replication->storage, want, NEWER_COPIES, writes);
    if (writes->length == 0 && RULE(OLDER_COPY))
        collect_older_copies(replication->storage, want, writes);
    struct message answer = {.kind = MESSAGE_COPIES,
                             .copies = {want->fingerprint, buf_slice(writes)}};
    if (writes->length > 0)
        agreement_send(local->agreement, effects, from, &answer);
}

// --- the primary

static struct stamp kept_version(const struct storage *storage, struct slice name)
{
    struct readable_copy copy;
    return lost_notes_read_copy(storage, name, &copy) ? copy.record.stamp : (struct stamp){0};
}

// Returns the shard of the records, and adds their terms to `sum`. Returns NULL unless this node
// has a placeholder with the fingerprint for each.
static struct shard *verify_copies(struct replication *replication,
                                   const struct message_copies *copies, uint64_t *sum)
{
    const struct tail *tail = &replication->storage->tail;
    struct shard *shard = NULL;
    struct txn_write write;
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
        *sum += term_of(write.name, &write.record);
    }
    return shard;
}

static void restore(struct replication *replication, struct shard *shard, struct slice writes)
{
    struct storage *storage = replication->storage;
    struct txn_write write;
    unsigned slot = 0;
    CHECK(shard_takes_writes(shard) && !shard->has_down_member); // rules 18 and 42
    for (struct cursor in = cursor_of(writes); tail_decode_write(&in, &write);) {
        struct tail_entry *old = tail_find(&storage->tail, write.name);
        write.former = tail_former(&storage->tail, old, write.name);
        CHECK(!write.record.dead && shard_has(shard, write.name));
        slot = store_key_slot(write.name);
        (void)shard_add(replication, shard, old, &write, shard->applied + 1);
    }
    shard_activate(replication, shard);
    integrity_report(&storage->integrity, INTEGRITY_RECOVERED, shard->keyspace, slot);
}

static void keep_newer(struct salvage *salvage, struct effects *effects,
                       const struct message_copies *copies)
{
    struct storage *storage = salvage->replication->storage;
    struct txn_write write;
    for (struct cursor in = cursor_of(copies->writes); tail_decode_write(&in, &write);) {
        if (stamp_compare(write.record.stamp, kept_version(storage, write.name)) <= 0)
            continue;
        lost_notes_keep(storage, effects, write.name, copies->fingerprint, &write.record);
        salvage->rounds = 0;
    }
    salvage->token = effects_token(effects, EFFECT_DATA);
}

// An answer that cannot be used now comes again in the next round, which follows soon.
static void on_copies(struct salvage *salvage, struct effects *effects,
                      const struct message_copies *copies)
{
    struct replication *replication = salvage->replication;
    uint64_t sum = 0;
    struct shard *shard = verify_copies(replication, copies, &sum);
    if (shard == NULL || copies->writes.length > storage_headroom(replication->storage))
        return;
    if (sum != copies->fingerprint && RULE(PROVE_COPY)) {
        // These copies prove nothing yet, but may do so together with those of other members.
        // keep_newer compares with the stored notes, so its earlier writes must have reached the
        // store.
        if (replication->storage->durable_token >= salvage->token)
            keep_newer(salvage, effects, copies);
        return;
    }
    salvage->rounds = 0;
    if (replication_check_primary(replication, shard) == ERR_OK) {
        // Like any write, the restored records must wait until a down replica is removed (rule 42).
        if (shard->has_down_member)
            shard_want_shrink(replication, shard, shard->slot);
        else
            restore(replication, shard, copies->writes);
    }
}

// Adds this node's copies of the other records in `span` to `given`, whose records are in the same
// order. If the result matches the fingerprint, uses it and returns true.
static bool try_with_own_copies(struct salvage *salvage, struct effects *effects,
                                struct lost_span span, const struct message_copies *given)
{
    struct cursor in = cursor_of(given->writes);
    struct txn_write next;
    struct readable_copy copy;
    struct buf writes;
    uint64_t sum = 0;
    bool has_next = tail_decode_write(&in, &next);
    buf_init(&writes, MEMBER_MESSAGE_BYTES_MAX);
    buf_append_slice(&writes, given->writes);
    for (size_t i = 0; i < span.count && writes.length < COPIES_BYTES_MAX; i++) {
        struct slice name = lost_name(span.records[i]);
        if (has_next && slice_equal(next.name, name)) {
            sum += term_of(name, &next.record);
            has_next = tail_decode_write(&in, &next);
        } else if (span.records[i]->fingerprint == given->fingerprint &&
                   read_copy(salvage->replication->storage, name, &copy)) {
            sum += term_of(name, &copy.record);
            tail_encode_write(&writes, &(struct txn_write){.name = name}, copy.encoded);
        }
    }
    if (sum == given->fingerprint)
        on_copies(salvage, effects, &(struct message_copies){sum, buf_slice(&writes)});
    buf_release(&writes);
    return sum == given->fingerprint;
}

static void on_answer(struct salvage *salvage, struct effects *effects,
                      const struct message_copies *copies)
{
    struct cursor in = cursor_of(copies->writes);
    struct txn_write first;
    if (!tail_decode_write(&in, &first))
        return;
    struct lost_span span =
        lost_table_span(&salvage->replication->storage->integrity.lost,
                        store_key_keyspace(first.name), store_key_slot(first.name));
    if (!try_with_own_copies(salvage, effects, span, copies))
        on_copies(salvage, effects, copies);
}

// Asks for the records that have the fingerprint of record `first`, unless an earlier one has it.
static void ask_for_copies(struct salvage *salvage, struct effects *effects, struct lost_span span,
                           size_t first)
{
    struct replication *replication = salvage->replication;
    const struct agreement *agreement = replication->local->agreement;
    uint64_t fingerprint = span.records[first]->fingerprint;
    struct buf *names = replication_scratch(replication);
    for (size_t i = 0; i < span.count; i++) {
        if (span.records[i]->fingerprint != fingerprint)
            continue;
        // A fingerprint of 0 means that a repair may still restore the record.
        if (i < first || fingerprint == 0)
            return;
        buf_append_counted(names, lost_name(span.records[i]));
        stamp_encode(names, kept_version(replication->storage, lost_name(span.records[i])));
    }
    struct message message = {.kind = MESSAGE_COPIES_WANT,
                              .copies_want = {fingerprint, buf_slice(names)}};
    agreement_send_all(agreement, effects, cluster_map_live(&agreement->map), &message);
    (void)try_with_own_copies(salvage, effects, span,
                              &(struct message_copies){.fingerprint = fingerprint});
}

// Asks for the lost records in the slot of `name`, and returns their number.
static size_t ask_for_slot(struct salvage *salvage, struct effects *effects, struct slice name)
{
    const struct replication *replication = salvage->replication;
    uint32_t keyspace = store_key_keyspace(name);
    uint16_t slot = store_key_slot(name);
    struct lost_span span = lost_table_span(&replication->storage->integrity.lost, keyspace, slot);
    if (local_is_primary(replication->local, local_slot(replication->local, keyspace, slot)))
        for (size_t i = 0; i < span.count; i++)
            ask_for_copies(salvage, effects, span, i);
    return span.count;
}

// --- events

void salvage_continue(struct salvage *salvage, struct effects *effects)
{
    struct replication *replication = salvage->replication;
    struct lost_table *table = &replication->storage->integrity.lost;
    const struct cluster_map *map = &replication->local->agreement->map;
    if (table->count == 0 || !replication->ready)
        return;
    if (salvage->declarations != table->declarations)
        salvage_restart(salvage);
    if (effects->now_us >= salvage->due_us && salvage->next < table->count) {
        salvage->next += ask_for_slot(salvage, effects, lost_name(table->records[salvage->next]));
        salvage->due_us = effects->now_us + STEP_US;
    } else if (effects->now_us >= salvage->due_us) {
        salvage->next = 0;
        salvage->due_us = effects->now_us + ((uint64_t)ROUND_FIRST_US << salvage->rounds);
        if (salvage->rounds < DOUBLINGS_MAX)
            salvage->rounds++;
    }
    // Placeholders of system records are given up only after every member had several chances to
    // offer a copy.
    table->is_searched =
        salvage->rounds >= SEARCH_ROUNDS && cluster_map_live(map) == cluster_map_members(map);
    effects_wake(effects, salvage->due_us);
}

void salvage_on_message(struct salvage *salvage, struct effects *effects, node_id from,
                        const struct message *message)
{
    if (!salvage->replication->local->live)
        return;
    if (message->kind == MESSAGE_COPIES)
        on_answer(salvage, effects, &message->copies);
    else
        on_want(salvage->replication, effects, from, &message->copies_want);
}
