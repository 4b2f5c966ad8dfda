// The life cycle of a Redis connection: it reads commands, runs them and sends their replies.
//
// A client whose replies are unread is paused, but its input is still read, because many clients
// send a whole pipeline before they read. If the input buffer fills up too, the commands continue,
// and only the server's memory limit applies.
#ifndef BRUSIO_FRONT_RESP_DISPATCH_CLIENT_LOOP_H
#define BRUSIO_FRONT_RESP_DISPATCH_CLIENT_LOOP_H

#include "front/resp/connection/client.h"

// Takes ownership of the socket. After client_end, the client frees itself once all requests that
// it submitted with client_submit have been answered.
void client_open(struct resp *resp, struct resp_listener *listener, void *socket);
// Like client_open, for a socket that has no listener and reports no events.
struct client *client_new(struct resp *resp, enum port_kind kind, const struct client_net_ops *ops,
                          void *socket);
void client_end(struct client *client);
// Like client_end, but first sends the replies that are ready, which may hold popped elements.
void client_shut_down(struct client *client);

// Runs the client for a bounded time without blocking. It may close and free the client.
void client_run(struct client *client);
// Updates a client whose held output has been sent, and schedules it only if it has work left.
void client_after_held_output(struct client *client);

#endif
