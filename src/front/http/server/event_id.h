// Ids of server-sent events, in the form "<node>.<run>-<number>". A client that reconnects sends
// its last id to resume the stream.
#ifndef BRUSIO_FRONT_HTTP_SERVER_EVENT_ID_H
#define BRUSIO_FRONT_HTTP_SERVER_EVENT_ID_H

#include "front/http/server/exchange.h"

// Identifies a run: one process lifetime of one node. Event numbers are valid only within a run.
struct event_run {
    uint64_t store_id;
    uint64_t incarnation;
};

struct event_run event_run_of(const struct host *host);

// Appends the "id:" line of an event.
void event_id_append(struct buf *out, const struct event_run *run, uint64_t number);

// Parses `text`, the id of the last event that a client received, and sets `told` to its number.
// Returns false if the client may have missed events: the id is malformed, comes from another
// process, or is above `last`, the newest event's number. In that case, or if `text` is empty, sets
// `told` to `last`.
bool event_id_read(struct slice text, const struct event_run *run, uint64_t last, uint64_t *told);

// Finds where a reconnecting client resumes its event stream, by passing the request's
// Last-Event-ID header to event_id_read.
bool event_id_resume(const struct exchange *exchange, const struct event_run *run, uint64_t last,
                     uint64_t *told);

#endif
