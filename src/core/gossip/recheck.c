#include "core/gossip/recheck.h"

#include "core/gossip/deferred.h"
#include "core/gossip/replica.h"

// A version costs as much as this many empty slots, because it is read and hashed.
enum { STEP_COST = 2048, VERSION_COST = 16 };

// Returns the replica with the lowest ID that is at least `least`, or NULL.
static struct replica *replica_from(const struct gossip *gossip, uint64_t least)
{
    struct replica *found = NULL;
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        struct replica *replica = LIST_ITEM(at, struct replica, link);
        if (replica->space.id >= least && (found == NULL || replica->space.id < found->space.id))
            found = replica;
    }
    return found;
}

bool recheck_step(struct gossip *gossip, struct effects *effects)
{
    struct replica *replica = replica_from(gossip, gossip->recheck_id);
    if (replica == NULL) {
        gossip->recheck_id = gossip->recheck_slot = 0;
        return true;
    }
    struct space *space = &replica->space;
    unsigned slot = space->id == gossip->recheck_id ? gossip->recheck_slot : 0;
    unsigned used = space_next_used_slot(space, slot);
    for (uint64_t cost = 0; slot < SLOTS && cost < STEP_COST && !deferred_is_busy(gossip); slot++) {
        bool is_equal = true;
        cost += 1 + VERSION_COST * space_digests_slot(&space->digests, (uint16_t)slot).count;
        if (slot < used)
            continue;
        if (space_check_slot(space, effects, (uint16_t)slot, &is_equal) == ERR_OK)
            gossip->damaged_slots += !is_equal;
        used = space_next_used_slot(space, slot + 1);
    }
    gossip->recheck_id = space->id + (slot == SLOTS);
    gossip->recheck_slot = slot % SLOTS;
    effects_wake(effects, effects->now_us);
    return false;
}
