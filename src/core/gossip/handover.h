// Hands over data before shutdown.
//
// Before a normal stop, the peer sends writes that no other peer is known to have to a reachable
// peer. It waits only briefly, and not at all if no peer is reachable. Before a permanent removal,
// it sends all of its data to a member and waits as long as that takes.
#ifndef BRUSIO_CORE_GOSSIP_HANDOVER_H
#define BRUSIO_CORE_GOSSIP_HANDOVER_H

#include "core/gossip/replica.h"

void handover_begin(struct gossip *gossip, bool for_good);

// Opens the sessions needed for the handover, and schedules the next tick. Call it on every tick.
void handover_tick(struct gossip *gossip, struct effects *effects);

// Returns whether the peer may exit.
bool handover_is_over(const struct gossip *gossip);

#endif
