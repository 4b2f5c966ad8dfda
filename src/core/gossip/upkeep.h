// Background maintenance of a replica: garbage collection (rule R10), deletion of expired versions
// (R16), and digest verification (R17).
#ifndef BRUSIO_CORE_GOSSIP_UPKEEP_H
#define BRUSIO_CORE_GOSSIP_UPKEEP_H

#include "core/gossip/replica.h"

// Runs a small amount of each task that is due.
void upkeep_tick(struct gossip *gossip, struct effects *effects, struct replica *replica);

void upkeep_on_expiring(void *context, struct space *space, struct slice key);

#endif
