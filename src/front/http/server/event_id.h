// The ids of events, by which a reader that comes back says where it was: "<node>.<run>-<number>".
#ifndef BRUSIO_FRONT_HTTP_SERVER_EVENT_ID_H
#define BRUSIO_FRONT_HTTP_SERVER_EVENT_ID_H

#include "front/http/server/exchange.h"

// Who counts the events: one process.
struct event_run {
    uint64_t store_id;
    uint64_t incarnation;
};

struct event_run event_run_of(const struct host *host);

// Appends the line of an id.
void event_id_append(struct buf *out, const struct event_run *run, uint64_t number);

// Where a reader was, by the id that it gives, to `told`: `last` without one. False when it has
// missed something: `told` is `last` then.
bool event_id_read(struct slice text, const struct event_run *run, uint64_t last, uint64_t *told);

// The same by its Last-Event-ID.
bool event_id_resume(const struct exchange *exchange, const struct event_run *run, uint64_t last,
                     uint64_t *told);

#endif
