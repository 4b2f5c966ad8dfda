// The Paxos acceptor of a first-wins keyspace's decision log (rule R31).
//
// Invariants
//  1. It replies only after its state has been synced, whatever the durability setting.
//  2. Its replica has the operations of all entries before the one that it has accepted.
//  3. It accepts an entry only under the highest ballot that it has promised.
//  4. After a rollback, it reports no entry until it has accepted one above its floor (rule R50).
#ifndef BRUSIO_CORE_FIRST_WINS_DECISION_ACCEPTOR_H
#define BRUSIO_CORE_FIRST_WINS_DECISION_ACCEPTOR_H

#include "core/gossip/replica.h"

// Reads the stored state, unless it belongs to another log.
void decision_acceptor_load(struct gossip *gossip, struct replica *replica);
void decision_acceptor_forget(struct gossip *gossip, struct effects *effects,
                              const struct replica *replica);

// Returns whether a rollback may have erased a newer entry than the acceptor has.
bool decision_acceptor_has_forgotten(const struct gossip *gossip, const struct replica *replica);

// Handles a prepare request, or an accept request if the message has an entry or its outline.
void decision_acceptor_on_request(struct gossip *gossip, struct effects *effects,
                                  struct replica *replica, uint64_t peer,
                                  const struct message_decision_request *request);

// Returns the primary to which a vote is due now, or 0. The vote's entry is appended to `room`.
uint64_t decision_acceptor_take_vote(const struct gossip *gossip, struct replica *replica,
                                     struct buf *room, struct message_decision_vote *vote);

// Applies those operations of `entry` that are in `chosen`. Returns whether the replica has all of
// `chosen` afterwards.
bool decision_acceptor_learn(struct gossip *gossip, struct effects *effects,
                             struct replica *replica, const struct decision_entry *entry,
                             const struct knowledge *chosen);

// Applies the rest of the accepted entry if the replica has any of its operations (rule R32).
void decision_acceptor_finish_batch(struct gossip *gossip, struct effects *effects,
                                    struct replica *replica);

#endif
