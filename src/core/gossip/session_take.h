// The receiving side of an anti-entropy session.
#ifndef BRUSIO_CORE_GOSSIP_SESSION_TAKE_H
#define BRUSIO_CORE_GOSSIP_SESSION_TAKE_H

#include "core/gossip/session.h"

void session_take_portion(struct session *session, struct effects *effects,
                          const struct message_session_portion *portion);

void session_take_close(struct session *session, struct effects *effects,
                        const struct message_session_close *close);

#endif
