// The slots that this node has finished catching up on, and its requests to join their in-sync sets
// (rule 24).
//
// Every cluster map costs all nodes time for each keyspace. The requests are therefore deferred
// while other shards are still catching up, so that one map promotes many shards.
#ifndef BRUSIO_CORE_STRONG_CATCH_UP_PROMOTION_H
#define BRUSIO_CORE_STRONG_CATCH_UP_PROMOTION_H

#include "core/effect/effects.h"
#include "core/map/wants.h"

struct catch_up;

// For each slot of a keyspace, the epoch in which its last completed catch-up began.
struct synced_slots {
    uint32_t keyspace;
    uint64_t join_epochs[SLOTS];
    struct slot_set deferred; // their promotion is not requested yet
};

struct promotions {
    struct synced_slots *synced[KEYSPACES_MAX];
    unsigned count;
    bool is_learner;          // this node is live and is catching up on at least one slot
    uint64_t paced_us;        // the rate limit of catch-up allows no fetch before this time
    uint64_t first_synced_us; // when the first shard since the last idle time was finished, or 0
    uint64_t due_us;          // when the deferred promotions are requested; 0 if there are none
};

void promotions_release(struct promotions *promotions);
void promotion_on_map(struct catch_up *catch_up);

// Returns whether this node is a learner of the slot and still has to catch up from a live primary.
bool promotion_is_pending(const struct catch_up *catch_up, uint32_t keyspace, uint16_t slot);

// `slots` belong to one shard.
void promotion_on_synced(struct catch_up *catch_up, uint64_t now_us, uint32_t keyspace,
                         const struct slot_set *slots, uint64_t join_epoch);

// Requests the deferred promotions if they are due, or if no shard is left to catch up on.
void promotion_continue(struct catch_up *catch_up, struct effects *effects, bool is_idle);

// Charges fetched bytes to the rate limit.
void promotion_pace(struct catch_up *catch_up, uint64_t now_us, size_t bytes);

void promotion_wants(const struct catch_up *catch_up, struct wants *out);

#endif
