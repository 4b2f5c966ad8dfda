#include "core/strong/cleanup/successor_check.h"

#include "base/check.h"
#include "base/rule.h"

// A new map discards the answer, so one request must not take long.
enum { SLOTS_PER_REQUEST = 512 };

void successor_check_init(struct successor_check *check, struct catch_up *catch_up)
{
    *check = (struct successor_check){.peer = {.catch_up = catch_up, .purpose = PURPOSE_SWEEP}};
}

void successor_check_on_map(struct successor_check *check)
{
    check->is_asking = false;
    slot_set_clear(&check->allowed);
}

static void ask(struct sync_peer *peer, struct effects *effects)
{
    struct message message = {
        .kind = MESSAGE_SWEEP_WANT,
        .sweep_want = {peer->session, peer->keyspace, sync_peer_encode_slots(peer)}};
    sync_peer_send(peer, effects, &message);
}

bool successor_check_begin(struct successor_check *check, struct effects *effects,
                           uint32_t keyspace, struct slot_set *slots)
{
    const struct replica_set *chosen = NULL;
    unsigned count = 0;
    for (unsigned slot = 0; slot_set_find(slots, &slot); slot++) {
        const struct replica_set *set =
            local_slot(check->peer.catch_up->local, keyspace, (uint16_t)slot);
        if (chosen == NULL && set->primary != NODE_NONE)
            chosen = set;
        // One request goes to one primary, so it keeps only the slots of the first shard.
        if (set != chosen || count++ >= SLOTS_PER_REQUEST)
            slot_set_remove(slots, slot);
    }
    if (chosen == NULL)
        return false;
    CHECK(!slot_set_is_empty(slots)); // sync_peer.h finds the shard by the first slot
    check->is_asking = true;
    slot_set_clear(&check->allowed);
    check->peer.id = chosen->primary;
    check->peer.keyspace = keyspace;
    check->peer.slots = *slots;
    sync_peer_begin(&check->peer);
    ask(&check->peer, effects);
    return true;
}

bool successor_check_continue(struct successor_check *check, struct effects *effects)
{
    if (check->is_asking && sync_peer_is_overdue(&check->peer, effects))
        ask(&check->peer, effects);
    return check->is_asking;
}

void successor_check_on_message(struct successor_check *check, struct effects *effects,
                                node_id from, const struct message *message)
{
    struct check_result result;
    if (!check->is_asking || !sync_peer_take_check(&check->peer, from, message, &result))
        return;
    check->is_asking = false;
    check->allowed = result.intact;
    effects_wake(effects, effects->now_us);
}

bool successor_check_allows(const struct successor_check *check, uint32_t keyspace, unsigned slot)
{
    const struct catch_up *catch_up = check->peer.catch_up;
    const struct digests *digests = digests_find(catch_up->storage, keyspace);
    // An empty slot has nothing that the primary could need. A zero sum shows that even if the slot
    // is damaged or unconfirmed: an unreadable record keeps its term in the sum, and a recount adds
    // that of its placeholder. Digests that the disk has lost start again with `built` at 0.
    bool is_empty = slot < digests->built && digests->sums[slot] == 0;
    return is_empty || (keyspace == check->peer.keyspace && slot_set_has(&check->allowed, slot)) ||
           !RULE(CHECK_SUCCESSOR);
}
