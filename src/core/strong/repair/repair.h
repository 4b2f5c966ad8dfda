// Repairs the damaged slots of an in-sync replica in place, one shard at a time (rule 62).
//
//  1. It asks each other live in-sync replica to check the slots, and copies those that are intact.
//  2. It takes the missing and newer records of the remaining slots from each of those replicas.
//  3. A slot that still fails its check is stalled while an absent replica may have the missing
//     records. Otherwise it is accepted as it is, and reported.
//
// The local check (slot_check.h) follows each copy, and ends the repair of the slots that pass it.
// A new cluster map starts the repair over.
#ifndef BRUSIO_CORE_STRONG_REPAIR_REPAIR_H
#define BRUSIO_CORE_STRONG_REPAIR_REPAIR_H

#include "core/strong/catch_up/transfer.h"

enum repair_phase { REPAIR_IDLE, REPAIR_CHECKING, REPAIR_ASKING, REPAIR_COPYING };

struct repair {
    struct catch_up *catch_up;
    enum repair_phase phase;
    struct sync_peer peer;
    struct transfer transfer;
    struct slot_set slots; // those of the shard that are still damaged
    node_set to_ask;       // the replicas that this round has not asked yet
    bool merges;           // the round of step 2
    unsigned copies;       // from the current peer, in step 1
    uint64_t token;        // the copied records are in the store once this is durable
    uint64_t retry_us;     // when stalled slots are tried again
};

// `catch_up` is borrowed until repair_release.
void repair_init(struct repair *repair, struct catch_up *catch_up);
void repair_release(struct repair *repair);

void repair_on_map(struct repair *repair);
void repair_on_message(struct repair *repair, struct effects *effects, node_id from,
                       const struct message *message);

// Must be called in each tick, and after each durable write.
void repair_continue(struct repair *repair, struct effects *effects);

#endif
