// A ring buffer of this node's server-sent events. Each event is formatted once for all streams.
//
// A client that resumes while its next event is still buffered misses nothing. A client that
// resumes later gets an error.
//
// Invariants
//  1. Events are numbered consecutively from 1.
//  2. The buffer holds at most EVENT_BUFFER_MAX events and EVENT_BUFFER_BYTES_MAX bytes. The oldest
//     is dropped first.
#ifndef BRUSIO_FRONT_HTTP_SERVER_EVENT_BUFFER_H
#define BRUSIO_FRONT_HTTP_SERVER_EVENT_BUFFER_H

#include "base/buf.h"
#include "model/keyspace.h"

#include <jansson.h>

#define EVENT_BUFFER_MAX 1024u
#define EVENT_BUFFER_BYTES_MAX (1u << 20)
#define EVENT_AUDIENCE_BYTES 48u

// What an event is about. It determines who may receive the event.
struct event_topic {
    const char *name; // the event's type; a string literal
    // The value of the field "channel" in the event's data, or empty.
    char channel[KEYSPACE_NAME_BYTES_MAX + 1];
    // Identifies the clients that may receive the event. Only the application that published the
    // event (reporter.h) interprets these bytes.
    uint8_t audience[EVENT_AUDIENCE_BYTES];
};

// A zeroed value is empty. Free it with event_buffer_release.
struct event_buffer {
    struct buf events[EVENT_BUFFER_MAX]; // indexed by number modulo EVENT_BUFFER_MAX
    struct event_topic topics[EVENT_BUFFER_MAX];
    uint64_t kept; // number of buffered events
    uint64_t last;
    size_t bytes;
};

void event_buffer_release(struct event_buffer *buffer);

// Adds an event. `name` must be a string literal. Takes ownership of `data`.
void event_buffer_add(struct event_buffer *buffer, const char *name, json_t *data);
// Like event_buffer_add, but copies `audience` into the topic instead of leaving zeros there.
void event_buffer_add_for(struct event_buffer *buffer, const char *name, json_t *data,
                          struct slice audience);

// Returns the "event:" and "data:" lines of the event that follows number `after`. The text is
// valid until the next event_buffer_add. Returns ERR_NOT_FOUND if there is no such event yet, and
// ERR_TOO_LARGE if it has already been dropped.
WARN_UNUSED enum err event_buffer_after(const struct event_buffer *buffer, uint64_t after,
                                        struct slice *text);

// Returns the topic of the buffered event with this number.
const struct event_topic *event_buffer_topic(const struct event_buffer *buffer, uint64_t number);

#endif
