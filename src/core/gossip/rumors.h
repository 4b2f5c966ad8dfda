// Rumor mongering in the "feedback and counter" variant (Demers et al., 1987, section 1.4): a peer
// stops spreading an operation after enough peers have replied that they already have it. A peer
// first offers operation ids and then sends only the requested operations, so each peer receives a
// value about once.
#ifndef BRUSIO_CORE_GOSSIP_RUMORS_H
#define BRUSIO_CORE_GOSSIP_RUMORS_H

#include "core/gossip/replica.h"

void rumors_tick(struct gossip *gossip, struct effects *effects, struct replica *replica);

// Offers those of the encoded operations that this peer is spreading, without waiting for a round.
void rumors_offer_to_primary(struct gossip *gossip, struct effects *effects,
                             const struct replica *replica, struct slice operations);

void rumors_on_offer(struct gossip *gossip, struct effects *effects, struct replica *replica,
                     uint64_t peer, const struct message_rumor *rumor);

void rumors_on_answer(struct gossip *gossip, struct effects *effects, struct replica *replica,
                      uint64_t peer, const struct message_rumor_answer *answer);

// Applies encoded operations and spreads the new ones. Returns whether the replica has them all.
bool rumors_apply(struct gossip *gossip, struct effects *effects, struct replica *replica,
                  struct slice operations);

#endif
