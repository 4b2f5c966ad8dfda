// A Redis client of a simulated node. It sends pipelines as RESP bytes through the node's Redis
// server, and connects and logs in whenever it has no connection.
//
// It aborts on malformed output, on an unsolicited reply, and on a push message inside a reply.
#ifndef BRUSIO_SIM_WORKLOADS_REDIS_CLIENT_H
#define BRUSIO_SIM_WORKLOADS_REDIS_CLIENT_H

#include "core/command/call.h"
#include "sim/cluster/cluster_sim.h"

// Receives the concatenated replies to a pipeline, which are borrowed. If the connection was
// refused or closed, the last ones or all of them are missing.
typedef void redis_replies(void *context, struct cursor replies);

// The owner sets the first group of fields, and zeroes the others. The client has no memory to
// release once the cluster has been released.
struct redis_client {
    struct sim_node *node;
    redis_replies *on_replies;
    // Receives push messages, and an empty slice when the connection ends. If it is not NULL, the
    // client uses RESP3.
    void (*on_push)(void *context, struct slice message);
    void *context;
    bool sends_one_segment; // see client_connection_send
    bool closes_with_reset;

    void *allocation; // of a temporary client, and otherwise NULL
    struct client_connection *connection;
    bool awaits_login;
    size_t awaited; // replies
    struct writer out;
    struct buf in;
    struct buf replies;
};

// Returns a client that disconnects and frees itself after one pipeline.
struct redis_client *redis_client_temporary(struct sim_node *node, redis_replies *on_replies,
                                            void *context);

void redis_client_add_arguments(struct redis_client *client, struct arguments arguments);
// Adds commands to the pipeline. Semicolons separate commands, and spaces separate arguments.
void redis_client_add(struct redis_client *client, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
// Sends the pipeline. `on_replies` runs once, possibly before this function returns. Commands that
// are added and sent before then extend the pipeline.
void redis_client_send(struct redis_client *client);
// Closes the connection, if there is one, with the same callbacks as if the server had closed it.
void redis_client_disconnect(struct redis_client *client);

// The arguments of "%.*s" for a reply of one line.
#define REDIS_REPLY_TEXT(reply)                                                                    \
    (reply).length > 2 ? (int)(reply).length - 2 : 0,                                              \
        (reply).length > 2 ? (const char *)(reply).bytes : ""

// Reads one reply. Returns an empty slice, and consumes nothing, if it is incomplete.
struct slice redis_reply_next(struct cursor *in);
// Returns a cursor over the elements of an array.
struct cursor redis_reply_elements(struct slice reply);
// Returns ERR_UNKNOWN for a missing reply or an unknown outcome, ERR_RETRY for an error that
// promises that a valid command had no effect, ERR_CORRUPT for a lost key, ERR_INVALID for other
// errors, and otherwise ERR_OK.
enum err redis_reply_error(struct slice reply);
// Returns the number at the start of an integer or a string, or 0 for null.
uint64_t redis_reply_number(struct slice reply);

#endif
