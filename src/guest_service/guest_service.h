// The daemon's guest port: the TLS listener for guests, which are peers without the cluster key.
//
// A cluster member opens the port once the cluster has a certificate authority, which is created
// with the first invitation or person. A guest opens the port at startup, and does all its
// replication through it. A roaming peer (a non-member that has the cluster key) has no guest port.
#ifndef BRUSIO_GUEST_SERVICE_GUEST_SERVICE_H
#define BRUSIO_GUEST_SERVICE_GUEST_SERVICE_H

#include "host/host.h"
#include "guest_service/guest_options.h"

struct guest_service;
struct registry;
struct uv_loop_s;

// Creates the service that runs the guest port. It borrows `options` and `loop`. On a guest node,
// it also reads the credentials file. `*out` is set even after an error. guest_service_close and
// guest_service_free accept NULL.
WARN_UNUSED enum err guest_service_new(const struct guest_options *options, struct uv_loop_s *loop,
                                       struct guest_service **out, struct errmsg *detail);
// Closes the guest port. Call it after the user registry has been closed, and before the event loop
// ends.
void guest_service_close(struct guest_service *service);
void guest_service_free(struct guest_service *service);

// If this daemon runs as a guest, adjusts the node's configuration accordingly. `config` then
// points into `service`.
void guest_service_configure_node(struct guest_service *service, struct node_config *config);

// Starts the service that runs the guest port. `host` and `registry` are borrowed, and must stay
// valid while the service runs.
WARN_UNUSED enum err guest_service_start(struct guest_service *service, struct host *host,
                                         struct registry *registry, struct errmsg *detail);

// Does the guest port's pending work. Call it in every iteration of the event loop, before
// host_turn_end.
void guest_service_turn(struct guest_service *service);

// Appends the guest addresses for an invitation link, separated by commas. This member's own
// address comes first. Appends nothing if this member has no guest port.
void guest_service_append_addresses(struct guest_service *service, struct buf *out);

// Appends metrics in the Prometheus text format.
void guest_service_append_metrics(const struct guest_service *service, struct buf *out);

// Returns whether a guest has nothing left to send to the nodes that it is connected to.
bool guest_service_is_idle(const struct guest_service *service);

// Returns whether a guest has found that its cluster was restored or rolled back.
bool guest_service_must_start_over(const struct guest_service *service);

#endif
