// The sending side of an anti-entropy session.
#ifndef BRUSIO_CORE_GOSSIP_SESSION_SEND_H
#define BRUSIO_CORE_GOSSIP_SESSION_SEND_H

#include "core/gossip/session.h"

// Starts sending the operations that the other peer lacks. Call it when that peer's version vector
// has arrived, and again after an audit (full repair).
void session_send_begin(struct session *session);

void session_send_resume(struct session *session);

// Queues a version that the other peer requested during an audit (full repair). Returns false if
// SESSION_WANTED_MAX versions are already queued.
bool session_send_wanted(struct session *session, const struct space_item *item);

bool session_send_has_wanted(const struct session *session);

void session_send_pump(struct session *session, struct effects *effects);

void session_send_on_taken(struct session *session, struct effects *effects, uint64_t number);

// Excludes an operation that the peer has sent from the rest of the session.
void session_send_skip(struct session *session, struct dot dot, enum operation_form form);

// Tells the peer what this replica has learned during the session, so that the peer omits it.
void session_send_learned(struct session *session, struct effects *effects);
void session_send_on_learned(struct session *session, struct effects *effects, struct slice dots);

#endif
