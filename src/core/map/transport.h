// A transportation problem without costs: sends as much as possible from sources to sinks over a
// given list of routes, which is a maximum flow in a bipartite graph.
//
// Routes are filled in the order in which they were added, and an amount is rerouted only if that
// lets more be sent. The earlier routes are therefore preferred, and few routes are used.
#ifndef BRUSIO_CORE_MAP_TRANSPORT_H
#define BRUSIO_CORE_MAP_TRANSPORT_H

#include <stddef.h>
#include <stdint.h>

struct transport_route {
    unsigned source;
    unsigned sink;
    uint64_t amount;
};

struct transport {
    unsigned source_count;
    unsigned sink_count;
    uint64_t *supply;               // owned; what each source still has to send
    uint64_t *demand;               // owned; what each sink can still take
    struct transport_route *routes; // owned
    size_t route_count;
    size_t route_capacity;
    size_t solved_count; // the routes before this one are final
};

// All supplies and demands start at zero.
void transport_init(struct transport *transport, unsigned source_count, unsigned sink_count);
void transport_release(struct transport *transport);

void transport_add_route(struct transport *transport, unsigned source, unsigned sink);

// Sends as much as possible over the routes that were added since the last call, and removes those
// that stay unused.
void transport_solve(struct transport *transport);

#endif
