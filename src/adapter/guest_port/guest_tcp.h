// Implements the network interface for guests (port/guest_net.h), that is, peers without the
// cluster key. It uses TCP and mutual TLS on a libuv loop.
//
// Connections without a verified certificate have their own small pool and a deadline, so that
// strangers cannot use up the connections of guests. The caller limits the other connections.
//
// The time limits grow with the link's round trip (base/tcp_progress.h). A member that cannot
// be reached directly is tried through the environment's HTTP proxy (guest_dial.h).
#ifndef BRUSIO_ADAPTER_GUEST_PORT_GUEST_TCP_H
#define BRUSIO_ADAPTER_GUEST_PORT_GUEST_TCP_H

#include "adapter/guest_port/guest_certificate.h"

// The limit of accepted connections that have no verified certificate. The oldest is closed first.
#define GUEST_UNVERIFIED_MAX 128u
// The time limit for connecting and the handshake, and for a silence while sending the last
// messages.
#define GUEST_CONNECT_MS_MAX 10000u
// The lifetime of a connection from a client that has no certificate.
#define GUEST_ANONYMOUS_MS_MAX 30000u

struct uv_loop_s;
struct guest_tcp;

// The arguments of guest_tcp_open, which copies them. Only the loop and the callbacks' context
// pointer are borrowed.
struct guest_tcp_config {
    struct uv_loop_s *loop;
    struct signing_key authority; // the public key of the cluster's certificate authority
    struct signing_secret secret; // the key for which `chain` was issued
    struct slice chain;           // empty for a client without a certificate
    bool uses_proxy;
    struct guest_net_events events;
};

// Returns ERR_INVALID if the certificate chain cannot be used.
WARN_UNUSED enum err guest_tcp_open(const struct guest_tcp_config *config, struct guest_tcp **out,
                                    struct errmsg *detail);
// Closes all connections without reporting them. The loop must run once more to free the memory.
// Accepts NULL.
void guest_tcp_close(struct guest_tcp *tcp);

// Starts accepting connections at "host:port", where port 0 selects a free port. May be called
// again after it has failed.
WARN_UNUSED enum err guest_tcp_listen(struct guest_tcp *tcp, const char *address, uint16_t *port,
                                      struct errmsg *detail);

// Returns the abstract network interface (struct guest_net) that `tcp` implements. It is valid
// until `tcp` is closed.
struct guest_net guest_tcp_port(struct guest_tcp *tcp);

#endif
