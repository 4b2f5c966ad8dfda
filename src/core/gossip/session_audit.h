// The audit (full repair): the phase of an anti-entropy session in which the two peers compare the
// current versions of all keys (rule R13).
#ifndef BRUSIO_CORE_GOSSIP_SESSION_AUDIT_H
#define BRUSIO_CORE_GOSSIP_SESSION_AUDIT_H

#include "core/gossip/session.h"

// Advances the audit (full repair). The peer that opened the session starts the audit after each
// side has sent the operations that the other side lacked.
void session_audit_pump(struct session *session, struct effects *effects);

void session_audit_on_groups(struct session *session, struct effects *effects,
                             const struct message_audit_groups *groups);

void session_audit_on_slots(struct session *session, struct effects *effects,
                            const struct message_audit_slots *slots);

void session_audit_on_list(struct session *session, struct effects *effects,
                           const struct message_audit_list *list);

void session_audit_on_verdict(struct session *session, struct effects *effects,
                              const struct message_audit_verdict *verdict);

#endif
