// Answers the fetches of a session (fetcher.h), in their order and in bounded steps.
//
// An answer leaves out the records of a damaged slot, unless the client knows of the damage.
#ifndef BRUSIO_CORE_STRONG_CATCH_UP_SOURCE_FETCH_H
#define BRUSIO_CORE_STRONG_CATCH_UP_SOURCE_FETCH_H

#include "core/strong/catch_up/sync_session.h"

// Queues a fetch, unless it is a repetition of one that is queued or whose answer is in transit.
void source_fetch_add(const struct catch_up *catch_up, const struct effects *effects,
                      struct sync_session *session, const struct message_range_fetch *request);

// Answers the session's oldest fetch if its records are cached and the link has room.
void source_fetch_continue(struct catch_up *catch_up, struct effects *effects,
                           struct sync_session *session);

#endif
