// The daemon's guest port.
//
// A member opens the port once the registry has a certificate authority, which is after the first
// invitation or person has been created. A guest opens it at the start, and does all its
// replication through it. A roaming peer has no guest port.
#ifndef BRUSIO_PROG_BRUSIOD_GUEST_SERVICE_H
#define BRUSIO_PROG_BRUSIOD_GUEST_SERVICE_H

#include "host/host.h"
#include "prog/brusiod/daemon_options.h"

struct guest_service;
struct registry;
struct uv_loop_s;

// Borrows the options and the loop. On a guest, reads the credentials. `*out` is set even after an
// error. The functions that end the service accept NULL.
WARN_UNUSED enum err guest_service_new(const struct daemon_options *options, struct uv_loop_s *loop,
                                       struct guest_service **out, struct errmsg *detail);
// Must be called after the registry has been closed, and before the loop ends.
void guest_service_close(struct guest_service *service);
void guest_service_free(struct guest_service *service);

// On a guest, adjusts the configuration of its node. `config` then borrows from the service.
void guest_service_configure_node(struct guest_service *service, struct node_config *config);

// Borrows the host and the registry.
WARN_UNUSED enum err guest_service_start(struct guest_service *service, struct host *host,
                                         struct registry *registry, struct errmsg *detail);

// Must be called in each turn of the event loop, before host_turn_end.
void guest_service_turn(struct guest_service *service);

// Appends the guest addresses for an invitation link, separated by commas. This member's own
// address comes first. Appends nothing if this member has no guest port.
void guest_service_append_addresses(struct guest_service *service, struct buf *out);

// Appends metrics in the Prometheus text format.
void guest_service_append_metrics(const struct guest_service *service, struct buf *out);

// Returns whether a guest has nothing left to send to the nodes that it is connected to.
bool guest_service_is_idle(const struct guest_service *service);

// Returns whether a guest has found that its cluster was replaced by one restored from a backup.
bool guest_service_must_start_over(const struct guest_service *service);

#endif
