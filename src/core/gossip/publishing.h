// Stability records (rule R15). In these records the keyspace's primary announces which operations
// are stable, that is, which ones it has received. The other peers adopt and forward the records.
#ifndef BRUSIO_CORE_GOSSIP_PUBLISHING_H
#define BRUSIO_CORE_GOSSIP_PUBLISHING_H

#include "core/gossip/pace.h"
#include "core/gossip/replica.h"

// Tells a replica which node is its keyspace's primary. If the cluster map, this node's lease or
// the primary may have changed, call this before delivering the next event, even a completed store
// write.
void publishing_set_primary(struct gossip *gossip, uint64_t id,
                            const struct replica_primary *primary);

void publishing_load(struct gossip *gossip, struct replica *replica);

void publishing_tick(struct gossip *gossip, struct effects *effects, struct replica *replica);

void publishing_on_durable(struct gossip *gossip, struct effects *effects, struct replica *replica,
                           uint64_t token);

// Returns false if the record names a baseline that the replica lacks.
bool publishing_on_record(struct gossip *gossip, struct effects *effects, struct replica *replica,
                          const struct message_stability *message);

// Asks `peer` for its record and the missing baselines, and answers such a request.
void publishing_fetch(struct gossip *gossip, struct effects *effects, const struct replica *replica,
                      uint64_t peer);
void publishing_on_fetch(struct gossip *gossip, struct effects *effects,
                         const struct replica *replica, uint64_t peer,
                         const struct message *message);

// Sends `peer` the local stability record (the primary's list of confirmed operations) if `peer`
// has an older one. `number` is the record number that `peer` reported.
void publishing_help(struct gossip *gossip, struct effects *effects, struct replica *replica,
                     uint64_t peer, struct stamp number);

// On a member, sends a copy of the stability record that `peer` can check although its cluster map,
// whose epoch is in `message`, is older than the record. A peer of the previous release cannot read
// the maps of an upgraded cluster.
void publishing_countersign(struct gossip *gossip, struct effects *effects,
                            const struct replica *replica, uint64_t peer,
                            const struct message *message);

// Tries again to adopt the garbage collection horizon that the primary announced. A peer can adopt
// a horizon only when it has every operation in it.
void publishing_retry(struct effects *effects, struct replica *replica);

// Removes the replica's stability record (the primary's list of confirmed operations) from the
// store.
void publishing_forget(struct gossip *gossip, struct effects *effects,
                       const struct replica *replica);

void publishing_release(struct replica *replica);

#endif
