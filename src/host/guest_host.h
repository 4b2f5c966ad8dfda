// Runs the guest protocol (core/guest) on a node. It passes the events of the guest port to the
// core, and performs the core's actions. The daemon and the simulator both use it.
#ifndef BRUSIO_HOST_GUEST_HOST_H
#define BRUSIO_HOST_GUEST_HOST_H

#include "core/guest/guest_hub.h"
#include "host/host.h"

// Changes to replicas are passed on to guests at most this often.
#define GUEST_TICK_US_MIN 20000u

struct guest_host;

// Makes `node` the configuration of a guest's node, which is a roaming peer that gets its cluster
// map and its data only through the guest port.
void guest_host_configure_node(struct node_config *node, const struct guest_config *guest);
// Returns the peer network for such a node. It drops every message.
struct net guest_host_peer_net(void);

// Borrows the host until guest_host_free.
struct guest_host *guest_host_new(struct host *host, const struct guest_config *config);
// Accepts NULL.
void guest_host_free(struct guest_host *guests);

// Returns the callbacks for the guest port.
struct guest_net_events guest_host_events(struct guest_host *guests);
// Must be called before the first turn.
void guest_host_connect(struct guest_host *guests, const struct guest_net *net);

void guest_host_on_beacon(struct guest_host *guests, uint64_t device, const char *address);

// Must be called in each turn of the event loop, before host_turn_end. `now_us` is the time on the
// host's clock. Returns the time by which the next turn is needed.
uint64_t guest_host_turn(struct guest_host *guests, uint64_t now_us);

// Returns whether all changes have been offered to the nodes that this guest is connected to.
bool guest_host_is_idle(const struct guest_host *guests);

// The result is borrowed.
const struct guest_hub *guest_host_hub(const struct guest_host *guests);

#endif
