// Logs and counts what an operator must know about clients: transactions that were stopped,
// administrative commands, and connections that the node has closed.
#ifndef BRUSIO_FRONT_RESP_CONNECTION_INCIDENTS_H
#define BRUSIO_FRONT_RESP_CONNECTION_INCIDENTS_H

#include "core/command/call.h"

struct client;

struct line_limit {
    unsigned logged;   // lines in the current period
    uint64_t unlogged; // events beyond the rate limit that are still to be summarized
};

// A zeroed value is ready for use.
struct incidents {
    uint64_t stopped_count;
    uint64_t disconnected_count;
    uint64_t period_us; // when the current period of the rate limit began
    struct line_limit disconnections;
    struct line_limit commands;
};

// Records that the client's command was stopped with the
// error reply `reply`.
void incidents_note_stopped(struct client *client, struct arguments arguments, struct slice reply);

// Records that the node closes the client's connection. Call it before the connection is closed.
void incidents_note_disconnection(struct client *client, const char *reason);

// Logs who has sent the command, if it is a flush or changes the server.
void incidents_note_command(const struct client *client, const struct command *command);

// Logs how many events exceeded the rate limit, once its period has ended.
void incidents_update(struct incidents *incidents, uint64_t now_us);

#endif
