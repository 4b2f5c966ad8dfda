#include "core/strong/catch_up/learner.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/strong/catch_up/transfer.h"
#include "core/strong/storage/damage.h"
#include "core/strong/storage/local_write.h"
#include "core/strong/storage/prefix.h"
#include "core/strong/storage/slot_check.h"

#include <stdlib.h>

// After this many copies that have not ended the catch-up, each further one follows a pause.
enum { QUICK_COPIES_MAX = 7, PAUSE_US = 1000 * 1000 };
// After this many checks that wait for an absent replica, any other shard gets its turn.
enum { WAITS_PER_TURN = 10 };

enum phase {
    IDLE,
    COPYING,   // a transfer fetches records from the primary
    SETTLING,  // this node brings its own digests up to date
    COMPARING, // it waits for the primary's digests
    CHECKING,  // it waits for the primary's check of the slots that differ
    PERSISTING // the slots are complete, and wait for a sync of the store
};

struct learner {
    struct catch_up *catch_up;
    enum phase phase;
    struct sync_peer peer; // the primary, and the slots of the current step
    uint64_t source_incarnation;
    struct transfer transfer;
    struct slot_set slots;     // all slots of this catch-up; they have the same replica set
    struct slot_set remaining; // those that are not complete
    struct slot_set copied;    // those that have been reconciled with the primary
    unsigned copies;
    unsigned waits; // checks that have found the primary waiting for an absent replica
    // The next mode for the slots that are damaged on the primary. The learner's copy may be the
    // only good one, so each mode replaces more of it, until the digests match. At FETCH_EXACT, the
    // learner gives up.
    enum fetch_mode salvage;
    uint64_t width; // of the current comparison's groups
    uint64_t resume_us;
    uint64_t token;
    uint64_t first_rank;         // the search for the next shard begins here (shard_rank)
    unsigned finished_keyspaces; // this many at the start of the current map need no catch-up
};

struct learner *learner_new(struct catch_up *catch_up)
{
    struct learner *learner = memory_zeroed(1, sizeof *learner);
    learner->catch_up = learner->peer.catch_up = catch_up;
    learner->peer.purpose = PURPOSE_CATCH_UP;
    buf_init(&learner->peer.undone, MEMBER_MESSAGE_BYTES_MAX);
    transfer_init(&learner->transfer, &learner->peer);
    return learner;
}

void learner_free(struct learner *learner)
{
    transfer_release(&learner->transfer);
    buf_release(&learner->peer.undone);
    free(learner);
}

static struct digests *digests_of(const struct learner *learner)
{
    return digests_find(learner->catch_up->storage, learner->peer.keyspace);
}

// Sets the peer's slots to the remaining ones in which this node may have records. Returns whether
// there are any.
static bool select_occupied(struct learner *learner)
{
    const struct digests *digests = digests_of(learner);
    learner->peer.slots = learner->remaining;
    for (unsigned slot = 0; slot_set_find(&learner->remaining, &slot); slot++)
        if (slot < digests->built && digests->sums[slot] == 0)
            slot_set_remove(&learner->peer.slots, slot);
    return !slot_set_is_empty(&learner->peer.slots);
}

static void copy(struct learner *learner, struct effects *effects, const struct slot_set *slots,
                 enum fetch_mode mode)
{
    learner->phase = COPYING;
    learner->peer.slots = *slots;
    if (fetch_mode_reconciles(mode))
        learner->copies++;
    transfer_begin(&learner->transfer, effects, mode);
}

// Stores the primary's newest version for each slot that has caught up. This node now has all
// writes up to that version, including deletes, which leave no record. After a power loss, the
// stored version is used to find the most complete replica (rule 28).
static void persist(struct learner *learner, struct effects *effects, struct stamp newest)
{
    struct digests *digests = digests_of(learner);
    for (unsigned slot = 0; slot_set_find(&learner->slots, &slot); slot++) {
        prefix_on_swept(learner->catch_up->storage, effects, learner->peer.keyspace, (uint16_t)slot,
                        newest);
        digests_note_catch_up(digests, slot, newest);
    }
    CHECK(slot_set_is_empty(&learner->remaining) || !RULE(COMPARE_LEARNER));
    digests_confirm(digests, &learner->slots);
    learner->phase = PERSISTING;
    prefix_on_caught_up(learner->catch_up->storage, effects, learner->peer.keyspace,
                        &learner->slots);
    // The promotion is always synced. Without a barrier, a power loss could keep the promotion and
    // lose the data (rule 74).
    learner->token =
        RULE(SYNC_PROMOTION) ? effects_barrier(effects) : effects_token(effects, EFFECT_DATA);
}

// Restores the records that the learner has taken for uncommitted, in the slots where the digests
// have not confirmed that. An outdated one does no harm, because those slots are copied again.
static void restore_undone(struct learner *learner, struct effects *effects)
{
    struct storage *storage = learner->catch_up->storage;
    struct txn_write write;
    for (struct cursor in = cursor_of(buf_slice(&learner->peer.undone));
         RULE(RESTORE_UNDONE) && tail_decode_write(&in, &write);) {
        const struct tail_entry *entry = tail_find(&storage->tail, write.name);
        struct stamp current = tail_former(&storage->tail, entry, write.name).stamp;
        bool is_unconfirmed = slot_set_has(&learner->remaining, store_key_slot(write.name));
        bool is_uncommitted = entry != NULL && !entry->is_committed;
        if (is_unconfirmed && !is_uncommitted && stamp_compare(write.record.stamp, current) > 0)
            local_write_committed(storage, effects, write.name, &write.record);
    }
    if (learner->peer.undone.length > 0)
        (void)effects_token(effects, EFFECT_DATA);
    buf_release(&learner->peer.undone);
}

// --- choosing the slots

static uint64_t incarnation_of(const struct learner *learner, node_id id)
{
    return cluster_map_node(&learner->catch_up->local->agreement->map, id)->incarnation;
}

// Reduces the learner's slots to those that still need catch-up and have the same replica set as
// the first such slot. Returns that replica set, or NULL if no slot remains.
static const struct replica_set *narrow_slots(struct learner *learner)
{
    const struct catch_up *catch_up = learner->catch_up;
    const struct replica_set *chosen = NULL;
    uint32_t keyspace = learner->peer.keyspace;
    for (unsigned slot = 0; slot_set_find(&learner->slots, &slot); slot++) {
        const struct replica_set *set = local_slot(catch_up->local, keyspace, (uint16_t)slot);
        if ((chosen == NULL || set == chosen) &&
            promotion_is_pending(catch_up, keyspace, (uint16_t)slot))
            chosen = set;
        else
            slot_set_remove(&learner->slots, slot);
    }
    return chosen;
}

// Returns the position of a slot's shard among those of all keyspaces. A new map may change the
// positions, which only affects the order of the catch-ups.
static uint64_t shard_rank(const struct cluster_map *map, const struct map_keyspace *keyspace,
                           unsigned slot)
{
    return (uint64_t)(keyspace - map->keyspaces) * SLOTS + keyspace->set_of_slot[slot];
}

// Sets the learner's slots to those of a shard that needs catch-up and has at least `first_rank`.
// Returns its replica set, or NULL.
static const struct replica_set *select_shard(struct learner *learner)
{
    const struct catch_up *catch_up = learner->catch_up;
    const struct cluster_map *map = &catch_up->local->agreement->map;
    const struct replica_set *set = NULL;
    for (unsigned i = learner->finished_keyspaces;
         catch_up->promotions.is_learner && set == NULL && i < map->keyspace_count; i++) {
        const struct map_keyspace *keyspace = &map->keyspaces[i];
        if (!local_is_learner(catch_up->local, keyspace))
            continue;
        if (learner->first_rank == 0)
            learner->finished_keyspaces = i;
        learner->peer.keyspace = keyspace->keyspace.id;
        slot_set_fill(&learner->slots);
        for (unsigned slot = 0; learner->first_rank != 0 && slot < SLOTS; slot++)
            if (shard_rank(map, keyspace, slot) < learner->first_rank)
                slot_set_remove(&learner->slots, slot);
        set = narrow_slots(learner);
    }
    return set;
}

static void begin_slots(struct learner *learner, struct effects *effects)
{
    const struct catch_up *catch_up = learner->catch_up;
    transfer_release(&learner->transfer);
    restore_undone(learner, effects);
    learner->phase = IDLE;
    const struct replica_set *set = select_shard(learner);
    if (set == NULL && learner->first_rank != 0) {
        learner->first_rank = 0;
        set = select_shard(learner);
    }
    if (set == NULL)
        return;
    // Only the primary is known to have the newest batches, so it is the source (rule 23).
    CHECK(node_set_has(set->joining, catch_up->local->self) &&
          node_set_has(set->in_sync, set->primary));
    learner->peer.join_epoch = set->join_epoch;
    learner->peer.id = set->primary;
    learner->source_incarnation = incarnation_of(learner, set->primary);
    learner->remaining = learner->slots;
    slot_set_clear(&learner->copied);
    learner->copies = learner->waits = 0;
    learner->salvage = FETCH_NEWER;
    learner->resume_us = 0;
    // The journal lists only recent writes, which cannot complete an empty copy.
    bool has_data = select_occupied(learner);
    copy(learner, effects, &learner->slots, has_data ? FETCH_JOURNALED : FETCH_EXACT);
}

static bool joins_several_shards(const struct local_node *local)
{
    const struct cluster_map *map = &local->agreement->map;
    unsigned count = 0;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++)
            if (node_set_has(map->keyspaces[i].sets[j].joining, local->self))
                count++;
    return count > 1;
}

// Leaves the current shard incomplete. The learner returns to it after all others.
static void begin_next_shard(struct learner *learner, struct effects *effects)
{
    const struct cluster_map *map = &learner->catch_up->local->agreement->map;
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, learner->peer.keyspace);
    learner->first_rank = shard_rank(map, keyspace, slot_set_next(&learner->slots, 0)) + 1;
    begin_slots(learner, effects);
}

void learner_on_map(struct learner *learner, struct effects *effects)
{
    struct sync_peer *peer = &learner->peer;
    learner->finished_keyspaces = 0;
    unsigned slot_count = slot_set_count(&peer->slots);
    const struct replica_set *set = learner->phase != IDLE ? narrow_slots(learner) : NULL;
    slot_set_intersect(&learner->remaining, &learner->slots);
    slot_set_intersect(&peer->slots, &learner->slots);
    peer->resends = 0;
    // What was copied says nothing about another join, or about another primary's data.
    bool has_same_source = set != NULL && set->join_epoch == peer->join_epoch &&
                           set->primary == peer->id &&
                           incarnation_of(learner, set->primary) == learner->source_incarnation;
    bool is_complete = learner->phase == PERSISTING;
    bool has_lost_slots = slot_set_count(&peer->slots) != slot_count;
    if (!has_same_source || (!is_complete && slot_set_is_empty(&peer->slots)))
        begin_slots(learner, effects);
    else if (has_lost_slots && learner->phase == COPYING)
        transfer_restart(&learner->transfer, effects);
    else if (has_lost_slots && !is_complete)
        learner->phase = SETTLING;
    learner_continue(learner, effects);
}

// --- the primary's check

// An empty slot has nothing to lose, so the primary checks it only if a copy has not completed it.
// This node's own records are then in doubt too.
static void begin_check(struct learner *learner, struct effects *effects)
{
    restore_undone(learner, effects);
    if (learner->copies == 0 && !select_occupied(learner)) {
        copy(learner, effects, &learner->remaining, FETCH_EXACT);
        return;
    }
    if (learner->copies > 0) {
        learner->peer.slots = learner->remaining;
        slot_check_request_reset(learner->catch_up->storage, digests_of(learner),
                                 &learner->remaining, SLOT_RECOUNTING);
    }
    learner->phase = CHECKING;
    sync_peer_begin(&learner->peer);
    sync_peer_ask_check(&learner->peer, effects, learner->salvage == FETCH_EXACT);
}

// A replica can be absent for hours, and the slots would be reconciled in vain every second. The
// gaps between those copies therefore double.
static bool skips_copy(struct learner *learner)
{
    learner->waits++;
    bool is_power_of_two = (learner->waits & (learner->waits - 1)) == 0;
    return learner->waits > QUICK_COPIES_MAX && !is_power_of_two;
}

static void on_checked(struct learner *learner, struct effects *effects,
                       const struct check_result *result)
{
    // The usable slots are those that the primary has found intact, or was not asked about.
    struct slot_set usable = learner->remaining;
    slot_set_subtract(&usable, &learner->peer.slots);
    slot_set_unite(&usable, &result->intact);
    if (!slot_set_is_empty(&usable)) {
        copy(learner, effects, &usable, FETCH_EXACT);
    } else if (result->awaits_replica && learner->waits >= WAITS_PER_TURN &&
               joins_several_shards(learner->catch_up->local)) {
        begin_next_shard(learner, effects);
    } else if (result->awaits_replica && skips_copy(learner)) {
        learner->resume_us = effects->now_us + PAUSE_US;
        learner->phase = SETTLING;
    } else {
        // A `salvage` of FETCH_EXACT only means that the learner gives up, and is no mode for a
        // damaged source. While a replica may still return, the learner gives up none of its own
        // records.
        enum fetch_mode mode = learner->salvage != FETCH_EXACT ? learner->salvage : FETCH_READABLE;
        if (result->awaits_replica)
            mode = FETCH_NEWER;
        // A damaged primary's placeholders must not replace what may be the only good copies.
        CHECK(fetch_mode_reconciles(mode) && !fetch_steps[mode].takes_placeholders);
        copy(learner, effects, &learner->remaining, mode);
        learner->salvage = fetch_steps[mode].fallback;
    }
}

// --- comparing the digests

static void ask_digests(struct learner *learner, struct effects *effects)
{
    struct sync_peer *peer = &learner->peer;
    struct message message = {.kind = MESSAGE_DIGESTS_WANT,
                              .digests_want = {.session = peer->session,
                                               .keyspace = peer->keyspace,
                                               .join_epoch = peer->join_epoch,
                                               .width = learner->width,
                                               .slots = sync_peer_encode_slots(peer)}};
    sync_peer_send(peer, effects, &message);
}

static void compare(struct learner *learner, struct effects *effects, uint64_t width)
{
    learner->phase = COMPARING;
    learner->width = width;
    learner->peer.slots = learner->remaining;
    sync_peer_begin(&learner->peer);
    ask_digests(learner, effects);
}

// Makes the digests of the slots that are damaged here describe what is left of them.
static void settle(struct learner *learner, struct effects *effects)
{
    struct storage *storage = learner->catch_up->storage;
    struct digests *digests = digests_of(learner);
    struct slot_set damaged = digests->health.damaged;
    slot_set_intersect(&damaged, &learner->remaining);
    const struct slot_set recounting = slot_health_select(&digests->health, SLOT_RECOUNTING);
    slot_set_subtract(&damaged, &recounting);
    slot_check_request_reset(storage, digests, &damaged, SLOT_RECOUNTING);
    slot_checks_run(storage, effects);
    if (effects->now_us < learner->resume_us)
        effects_wake(effects, learner->resume_us);
    else if (!damage_awaits_check(storage, digests, &learner->remaining))
        compare(learner, effects, digests_coarse_width(&learner->remaining));
}

// Adds the slots in which equal digests do not prove equal records: damaged slots, and those that
// may hold values of another generation (rule 53).
static void add_unproven(const struct learner *learner, struct slot_set *slots)
{
    const struct digests *digests = digests_of(learner);
    struct slot_set unproven = digests->unconfirmed;
    if (digests->generation == 0)
        slot_set_clear(&unproven);
    slot_set_subtract(&unproven, &learner->copied);
    slot_set_unite(&unproven, &digests->health.damaged);
    slot_set_intersect(&unproven, &learner->peer.slots);
    slot_set_unite(slots, &unproven);
}

static void on_digests(struct learner *learner, struct effects *effects,
                       const struct message_digests *answer)
{
    // Digests of different batches cannot be compared. The request is repeated after its timeout.
    if (sync_peer_shard(&learner->peer)->applied != answer->batch && RULE(SYNC_IN_STEP))
        return;
    digests_find_differing(digests_of(learner), &learner->peer.slots, learner->width, answer->sums,
                           &learner->remaining);
    add_unproven(learner, &learner->remaining);
    if (slot_set_is_empty(&learner->remaining) || !RULE(COMPARE_LEARNER))
        persist(learner, effects, answer->newest);
    else if (learner->width > 1) // find the slots that differ within the groups
        compare(learner, effects, 1);
    else if (learner->transfer.mode == FETCH_JOURNALED &&
             journal_at(&learner->catch_up->replication->journal, 0) != NULL)
        copy(learner, effects, &learner->remaining, FETCH_UNCOMMITTED);
    else
        begin_check(learner, effects);
}

// --- events

static void finish_copy(struct learner *learner, struct effects *effects)
{
    enum fetch_mode mode = learner->transfer.mode;
    // Only a mode that also takes older versions replaces the values of another generation.
    if (fetch_mode_reconciles(mode) && fetch_steps[mode].takes_older_versions)
        slot_set_unite(&learner->copied, &learner->peer.slots);
    if (learner->copies > QUICK_COPIES_MAX)
        learner->resume_us = effects->now_us + PAUSE_US;
    learner->phase = SETTLING;
}

void learner_continue(struct learner *learner, struct effects *effects)
{
    struct sync_peer *peer = &learner->peer;
    if (learner->phase == COPYING && transfer_continue(&learner->transfer, effects))
        finish_copy(learner, effects);
    if (learner->phase == SETTLING) {
        settle(learner, effects);
    } else if (learner->phase == COMPARING && sync_peer_is_overdue(peer, effects)) {
        ask_digests(learner, effects);
    } else if (learner->phase == CHECKING && sync_peer_is_overdue(peer, effects)) {
        sync_peer_ask_check(peer, effects, learner->salvage == FETCH_EXACT);
    } else if (learner->phase == PERSISTING &&
               learner->catch_up->storage->durable_token >= learner->token) {
        promotion_on_synced(learner->catch_up, effects->now_us, peer->keyspace, &learner->slots,
                            peer->join_epoch);
        begin_slots(learner, effects);
    }
    promotion_continue(learner->catch_up, effects, learner->phase == IDLE);
}

void learner_on_message(struct learner *learner, struct effects *effects, node_id from,
                        const struct message *message)
{
    struct check_result result;
    if (learner->phase == COPYING)
        transfer_on_message(&learner->transfer, effects, from, message);
    else if (learner->phase == COMPARING && message->kind == MESSAGE_DIGESTS &&
             sync_peer_is_answer(&learner->peer, from, message->digests.session))
        on_digests(learner, effects, &message->digests);
    else if (learner->phase == CHECKING &&
             sync_peer_take_check(&learner->peer, from, message, &result))
        on_checked(learner, effects, &result);
    learner_continue(learner, effects);
}
