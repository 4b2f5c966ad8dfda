// Checks all slots of all replicas against their digests now, for a scrub. Without a scrub, each
// replica does that once per audit interval (upkeep.h). An audit restores what is lost (rule R17).
#ifndef BRUSIO_CORE_GOSSIP_RECHECK_H
#define BRUSIO_CORE_GOSSIP_RECHECK_H

#include "core/gossip/state.h"

// Performs one step, and returns whether the check is finished. The next call then begins another.
bool recheck_step(struct gossip *gossip, struct effects *effects);

#endif
