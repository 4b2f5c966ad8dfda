// Schedules and tracks the running anti-entropy sessions.
#ifndef BRUSIO_CORE_GOSSIP_SESSIONS_H
#define BRUSIO_CORE_GOSSIP_SESSIONS_H

#include "core/gossip/replica.h"

// Opens an anti-entropy session with `peer`, or with a random peer if it is 0. Returns false if
// there is no such peer, the session table is full, or a session with that peer is running.
bool sessions_exchange(struct gossip *gossip, struct effects *effects, uint64_t id, uint64_t peer,
                       bool audit);

void sessions_tick(struct gossip *gossip, struct effects *effects, struct replica *replica);

// Opens an anti-entropy session with `peer` for each replica that has changed since the previous
// probe of that peer. A probe is a cheap check for changes (idle.h). Call this function when a
// probe or its answer arrives.
void sessions_offer_changes(struct gossip *gossip, struct effects *effects, uint64_t peer);

// Like sessions_exchange. Returns ERR_NOT_FOUND for an unknown peer, ERR_UNAVAILABLE if there is no
// peer to choose, ERR_EXISTS if a session with the peer is running, and ERR_BUSY if the session
// table is full.
WARN_UNUSED enum err sessions_open(struct gossip *gossip, struct effects *effects,
                                   struct replica *replica, uint64_t peer, bool audit);

// Returns whether a session with `peer` has been transferring operations for a while.
bool sessions_are_copying(const struct gossip *gossip, uint64_t peer, const struct space *space);

void sessions_pump(struct gossip *gossip, struct effects *effects);

void sessions_leave(struct gossip *gossip, const struct space *space);

// Drops the anti-entropy sessions that `peer` has not answered. Call it when `peer` becomes
// reachable again, because the opening messages were lost while it was away.
void sessions_give_up(struct gossip *gossip, uint64_t peer);

void sessions_on_open(struct gossip *gossip, struct effects *effects, struct replica *replica,
                      uint64_t peer, const struct message_session_open *open);

void sessions_on_message(struct gossip *gossip, struct effects *effects, struct replica *replica,
                         uint64_t peer, uint64_t id, const struct message *message);

#endif
