// Moves a roaming peer to a cluster that was restored from a backup of its own (rule R35).
//
// Invariants
//  1. The peer moves only to a later cluster of its lineage whose restore has finished, and only if
//     none of its own members answers.
//  2. Moving drops no keyspace, unless the restored cluster has deleted it.
//  3. Nodes of a restored cluster do not gossip with nodes that have not moved to it.
//
// This module transfers no data. Ordinary anti-entropy does that afterwards.
#ifndef BRUSIO_CORE_NODE_SUCCESSION_H
#define BRUSIO_CORE_NODE_SUCCESSION_H

#include "core/node/membership.h"
#include "core/node/peering.h"

struct succession {
    struct membership *membership; // borrowed
    struct peering *peering;       // borrowed
    uint64_t probed_us; // since when the own members have been asked and not answered; else 0
    unsigned attempt;   // selects the voter that gets the next request
    struct stranding stranding;
};

static inline struct succession succession_of(struct membership *membership,
                                              struct peering *peering)
{
    return (struct succession){.membership = membership, .peering = peering};
}

// Examines a map from `peer`. Returns false if this node must ignore it.
bool succession_on_map(struct succession *succession, struct effects *effects, uint64_t peer,
                       struct slice bytes);

// Must be called for every message. Returns false if it is gossip that must be dropped.
bool succession_admits(struct succession *succession, struct effects *effects, uint64_t peer,
                       const struct message *message);

// Has a roaming peer look for another cluster while it hears no member.
void succession_tick(struct succession *succession, uint64_t now_us);

#endif
