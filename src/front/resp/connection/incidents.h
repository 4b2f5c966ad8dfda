// Logs and counts what an operator must know about clients: transactions that were stopped, and
// connections that the node has closed.
#ifndef BRUSIO_FRONT_RESP_CONNECTION_INCIDENTS_H
#define BRUSIO_FRONT_RESP_CONNECTION_INCIDENTS_H

#include "core/command/call.h"

struct client;

// A zeroed value is ready for use.
struct incidents {
    uint64_t stopped_count;
    uint64_t disconnected_count;
    uint64_t period_us; // when the current period of the rate limit began
    unsigned logged;    // lines in that period
    uint64_t unlogged;  // disconnections beyond the rate limit that are still to be summarized
};

// Records that the client's command was stopped with the
// error reply `reply`.
void incidents_note_stopped(struct client *client, struct arguments arguments, struct slice reply);

// Records that the node closes the client's connection. Call it before the connection is closed.
void incidents_note_disconnection(struct client *client, const char *reason);

// Logs how many disconnections exceeded the rate limit, once its period has ended.
void incidents_update(struct incidents *incidents, uint64_t now_us);

#endif
