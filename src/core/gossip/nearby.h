// An in-memory list of channels that other peers advertise. A channel is added only if this node
// does not replicate it at that moment. The list only suggests channels to users; replication does
// not depend on it.
#ifndef BRUSIO_CORE_GOSSIP_NEARBY_H
#define BRUSIO_CORE_GOSSIP_NEARBY_H

#include "core/gossip/state.h"

#define NEARBY_BYTES_MAX (64u << 10)

// Adds a channel that another peer advertised, unless it is already listed or the list would exceed
// NEARBY_BYTES_MAX.
void nearby_note(struct gossip *gossip, uint32_t keyspace, struct slice channel);

// Removes a channel from the list.
void nearby_forget(struct gossip *gossip, uint32_t keyspace, struct slice channel);

// Reads the next channel from a cursor over gossip->nearby. Returns false at the end. `channel`
// points into the list.
bool nearby_next(struct cursor *in, uint32_t *keyspace, struct slice *channel);

#endif
