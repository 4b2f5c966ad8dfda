// Stability records (rule R15): the primary announces which operations are stable, and the other
// peers adopt and forward its records.
#ifndef BRUSIO_CORE_GOSSIP_PUBLISHING_H
#define BRUSIO_CORE_GOSSIP_PUBLISHING_H

#include "core/gossip/pace.h"
#include "core/gossip/replica.h"

// Updates a replica's primary. Call it before any event, including a store completion, if the map,
// the lease or the primary may have changed.
void publishing_set_primary(struct gossip *gossip, uint64_t id,
                            const struct replica_primary *primary);

void publishing_load(struct gossip *gossip, struct replica *replica);

void publishing_tick(struct gossip *gossip, struct effects *effects, struct replica *replica);

void publishing_on_durable(struct gossip *gossip, struct effects *effects, struct replica *replica,
                           uint64_t token);

void publishing_on_record(struct gossip *gossip, struct effects *effects, struct replica *replica,
                          const struct message_stability *message);

// Sends this peer's stability record to `peer` if it is newer than the `number` that the peer
// reported.
void publishing_help(struct gossip *gossip, struct effects *effects, struct replica *replica,
                     uint64_t peer, struct stamp number);

// Tries again to adopt a horizon that was waiting for missing operations.
void publishing_retry(struct effects *effects, struct replica *replica);

// Removes the stability record from the store.
void publishing_forget(struct gossip *gossip, struct effects *effects,
                       const struct replica *replica);

void publishing_release(struct replica *replica);

#endif
