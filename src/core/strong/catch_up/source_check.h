// A source's answers about its digests, and about whether its slots match them (rules 62 and 64).
#ifndef BRUSIO_CORE_STRONG_CATCH_UP_SOURCE_CHECK_H
#define BRUSIO_CORE_STRONG_CATCH_UP_SOURCE_CHECK_H

#include "core/strong/catch_up/sync_session.h"

void source_check_on_want(struct catch_up *catch_up, struct effects *effects, node_id from,
                          const struct message_check_want *want);
void source_check_on_sweep_want(struct catch_up *catch_up, node_id from,
                                const struct message_sweep_want *want);
void source_check_on_digests_want(struct catch_up *catch_up, node_id from,
                                  const struct message_digests_want *want);

// Answers the session's request for a check or for digests as soon as that is possible.
void source_check_continue(struct catch_up *catch_up, struct effects *effects,
                           struct sync_session *session);

// Returns the learners that have no copy that would repair the slot.
node_set source_check_given_up(const struct catch_up *catch_up, uint32_t keyspace, unsigned slot);

#endif
