// Callbacks through which an application publishes events to the HTTP server's event streams
// (event_buffer.h).
//
// No callback runs before the first stream opens. All of them run on the server's thread. `end` is
// called once, when the server closes.
#ifndef BRUSIO_FRONT_HTTP_SERVER_REPORTER_H
#define BRUSIO_FRONT_HTTP_SERVER_REPORTER_H

#include <stdbool.h>

struct event_topic;
struct exchange;
struct front;

struct reporter {
    void *(*begin)(struct front *front); // returns the state that is passed to the other callbacks
    bool (*is_due)(const void *report);
    void (*run)(void *report); // publishes a batch of new events
    // Called once when the server closes. Replies to requests that the application submitted
    // earlier may still arrive afterwards.
    void (*end)(void *report);
    // Returns whether the client of a stream may receive one of the application's events.
    bool (*is_visible)(const struct exchange *exchange, const struct event_topic *topic);
};

#endif
