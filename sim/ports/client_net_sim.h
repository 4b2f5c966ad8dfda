// The port client_net.h in virtual time, together with the clients' ends of the connections.
//
// Bytes arrive in order, but are cut at random places in both directions. Reads and writes are
// often short, and some sockets have a small send buffer. Bytes that were sent before a close still
// arrive. Like Linux, a client's machine delays its acknowledgments, except after `send_for_ack`.
#ifndef BRUSIO_SIM_PORTS_CLIENT_NET_SIM_H
#define BRUSIO_SIM_PORTS_CLIENT_NET_SIM_H

#include "port/client_net.h"
#include "sim/ports/timeline.h"

struct client_net_sim;
struct client_connection;

// Receives the server's bytes, which are borrowed. An empty slice reports that the connection is
// closed, and the client must not use it again.
typedef void client_connection_receive(void *context, struct slice bytes);

// Receives the bytes that the server tries to send, which are borrowed.
typedef void client_net_sim_tap(void *context, struct slice bytes);

// Borrows the timeline. `wake(context, NULL)` runs whenever the server has a new event. `tap` may
// be NULL.
struct client_net_sim *client_net_sim_new(struct timeline *timeline, uint64_t seed,
                                          timeline_call *wake, client_net_sim_tap *tap,
                                          void *context);
// Reports the close to all clients. The server must have exited. Accepts NULL.
void client_net_sim_free(struct client_net_sim *net);

struct client_net client_net_sim_port(struct client_net_sim *net);
bool client_net_sim_has_events(const struct client_net_sim *net);
// Makes the server's sends fail until client_net_sim_exit, because its process has died.
void client_net_sim_kill(struct client_net_sim *net);
// Closes the listeners and stops the timer, after the server has closed its sockets. With
// `loses_output`, the bytes in those sockets never arrive, as after a power loss.
void client_net_sim_exit(struct client_net_sim *net, bool loses_output);

// These use the listener with the index 0. Connecting returns NULL if it refuses connections.
bool client_net_sim_accepts(const struct client_net_sim *net);
struct client_connection *client_net_sim_connect(struct client_net_sim *net,
                                                 client_connection_receive *receive, void *context);

// With `is_one_segment`, the bytes arrive together, although the server may read them in parts.
void client_connection_send(struct client_connection *connection, struct slice bytes,
                            bool is_one_segment);
// Lets the bytes in transit arrive at once. The server wakes later, so that it finds the input of
// several connections in one turn.
void client_connection_arrive_now(struct client_connection *connection);
// Makes a new connection slow: it transfers a few times per second, and has a small send buffer.
void client_connection_throttle(struct client_connection *connection);
// Closes the client's end. No further callback follows.
void client_connection_close(struct client_connection *connection);
// Like client_connection_close, but a delayed acknowledgment is never sent.
void client_connection_reset(struct client_connection *connection);
// From now on, no byte reaches the client, and none is acknowledged. The server is not notified.
void client_connection_cut(struct client_connection *connection);

#endif
