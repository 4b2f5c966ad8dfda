// Export and import of bundles, which are files of operations (rule R14). A bundle can be large, so
// it is processed incrementally to avoid delaying lease renewals.
#ifndef BRUSIO_CORE_GOSSIP_BUNDLES_H
#define BRUSIO_CORE_GOSSIP_BUNDLES_H

#include "core/gossip/replica.h"

// Starts, continues or cancels a bundle export or import (`struct bundle_piece`). Replies ERR_BUSY
// if GOSSIP_CARRIED_MAX are already running, and ERR_TIMEOUT if the transfer to continue was
// dropped. Any error ends the transfer.
void bundles_answer(struct gossip *gossip, struct effects *effects, struct replica *replica,
                    uint64_t handle, const struct request *request);

// Advances one running bundle import or export, and fails every import or export whose replica is
// being removed.
void bundles_tick(struct gossip *gossip, struct effects *effects);

// Returns whether any bundle import or export can make progress now.
bool bundles_are_due(const struct gossip *gossip);

void bundles_release(struct gossip *gossip);

#endif
