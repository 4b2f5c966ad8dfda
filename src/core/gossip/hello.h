// Peer discovery. A hello message lists the sender's replicas and the peers that it knows.
#ifndef BRUSIO_CORE_GOSSIP_HELLO_H
#define BRUSIO_CORE_GOSSIP_HELLO_H

#include "core/gossip/state.h"

// Introduces a peer from the cluster map, the command line or the list of the previous run. It is
// kept in preference to the peers that hello messages and discovery broadcasts name.
void hello_meet(struct gossip *gossip, struct effects *effects, uint64_t store_id,
                struct slice address, bool is_member);

// Handles a discovery broadcast (beacon). An attacker can replay a beacon, so its address is used
// only for a peer that is unreachable or does not advertise an address. A member's address always
// comes from the cluster map. An unreachable peer is sent a hello immediately, subject to a rate
// limit.
void hello_on_beacon(struct gossip *gossip, struct effects *effects, uint64_t store_id,
                     struct slice address);

void hello_on_message(struct gossip *gossip, struct effects *effects, uint64_t peer,
                      const struct message_peer_hello *hello);
// Asks a peer for its list of replicas. The answer updates the peer's `listed_us`.
void hello_ask(struct gossip *gossip, struct effects *effects, uint64_t peer);
// Announces a change of the local replica list to every peer, a few per tick.
void hello_tell_anew(struct gossip *gossip);
// Periodically sends a hello (peer discovery) message to a random peer.
void hello_tick(struct gossip *gossip, struct effects *effects);

#endif
