// Background maintenance of a replica: garbage collection (rule R10), deletion of expired versions
// (R16), and digest verification (R17).
#ifndef BRUSIO_CORE_GOSSIP_UPKEEP_H
#define BRUSIO_CORE_GOSSIP_UPKEEP_H

#include "core/gossip/replica.h"

// Runs a small amount of each task that is due.
void upkeep_tick(struct gossip *gossip, struct effects *effects, struct replica *replica);

void upkeep_on_expiring(void *context, struct space *space, struct slice key);

// Returns the latest expiry time of the versions that may be removed now (rule R16), or 0.
uint64_t upkeep_expired_until_ms(const struct gossip *gossip, const struct replica *replica);

#endif
