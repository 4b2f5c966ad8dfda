#include "core/map/transport.h"

#include "base/check.h"

#include <stdbool.h>
#include <stdlib.h>

void transport_init(struct transport *transport, unsigned source_count, unsigned sink_count)
{
    *transport = (struct transport){.source_count = source_count,
                                    .sink_count = sink_count,
                                    .supply = memory_zeroed(source_count, sizeof(uint64_t)),
                                    .demand = memory_zeroed(sink_count, sizeof(uint64_t))};
}

void transport_release(struct transport *transport)
{
    free(transport->supply);
    free(transport->demand);
    free(transport->routes);
}

void transport_add_route(struct transport *transport, unsigned source, unsigned sink)
{
    CHECK(source < transport->source_count && sink < transport->sink_count);
    if (transport->route_count == transport->route_capacity) {
        transport->route_capacity = 2 * transport->route_capacity + transport->sink_count;
        transport->routes =
            memory_resize(transport->routes, transport->route_capacity * sizeof *transport->routes);
    }
    transport->routes[transport->route_count++] =
        (struct transport_route){.source = source, .sink = sink};
}

static uint64_t smaller_amount(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

// The routes over which a search has reached each sink, and each source that has nothing left. Such
// a source is reached backwards: it could send elsewhere what it sends over that route.
struct search {
    struct transport_route **to_source;
    struct transport_route **to_sink;
};

// Returns the last route of a path from a source with supply to a sink with demand, or NULL.
static struct transport_route *find_path(const struct transport *transport, struct search search)
{
    for (bool has_advanced = true; has_advanced;) {
        has_advanced = false;
        for (size_t i = transport->solved_count; i < transport->route_count; i++) {
            struct transport_route *route = &transport->routes[i];
            bool has_source =
                transport->supply[route->source] > 0 || search.to_source[route->source] != NULL;
            bool has_sink = search.to_sink[route->sink] != NULL;
            if (has_source && transport->demand[route->sink] > 0)
                return route;
            if (has_source && !has_sink)
                search.to_sink[route->sink] = route;
            else if (!has_source && has_sink && route->amount > 0)
                search.to_source[route->source] = route;
            else
                continue;
            has_advanced = true;
        }
    }
    return NULL;
}

static void send_over_path(struct transport *transport, struct search search,
                           struct transport_route *last)
{
    // The path alternates between routes that gain and routes that lose. The first walk finds its
    // bottleneck, and the second one moves that amount.
    uint64_t amount = transport->demand[last->sink];
    struct transport_route *route = last;
    struct transport_route *back;
    for (; (back = search.to_source[route->source]) != NULL; route = search.to_sink[back->sink])
        amount = smaller_amount(amount, back->amount);
    amount = smaller_amount(amount, transport->supply[route->source]);
    CHECK(amount > 0); // otherwise transport_solve would never end
    transport->supply[route->source] -= amount;
    transport->demand[last->sink] -= amount;
    last->amount += amount;
    for (route = last; (back = search.to_source[route->source]) != NULL;) {
        route = search.to_sink[back->sink];
        back->amount -= amount;
        route->amount += amount;
    }
}

// Ford and Fulkerson's augmenting step. Returns false if the flow is at its maximum.
static bool augment(struct transport *transport)
{
    struct transport_route **reached = (struct transport_route **)memory_zeroed(
        transport->source_count + transport->sink_count, sizeof(struct transport_route *));
    const struct search search = {reached, reached + transport->source_count};
    struct transport_route *last = find_path(transport, search);
    if (last != NULL)
        send_over_path(transport, search, last);
    free((void *)reached);
    return last != NULL;
}

void transport_solve(struct transport *transport)
{
    // A greedy pass sends most of the amount, so that few augmenting paths remain to be found.
    for (size_t i = transport->solved_count; i < transport->route_count; i++) {
        struct transport_route *route = &transport->routes[i];
        route->amount =
            smaller_amount(transport->supply[route->source], transport->demand[route->sink]);
        transport->supply[route->source] -= route->amount;
        transport->demand[route->sink] -= route->amount;
    }
    while (augment(transport))
        continue;
    // Unused routes are dropped, so that later calls reroute only over those that carry something.
    for (size_t i = transport->solved_count; i < transport->route_count; i++)
        if (transport->routes[i].amount > 0)
            transport->routes[transport->solved_count++] = transport->routes[i];
    transport->route_count = transport->solved_count;
}
