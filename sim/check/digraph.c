#include "sim/check/digraph.h"

#include "base/check.h"

#include <stdlib.h>
#include <string.h>

#define NONE UINT32_MAX

// Limits the breadth-first searches that try to shorten a cycle. Each search starts at one of the
// cycle's nodes. The limit keeps the total time linear in the size of the graph.
enum { SEARCHES_MAX = 16 };

struct stored_edge {
    struct digraph_edge edge;
    uint32_t next; // index of the next edge that leaves `edge.from`, or NONE
};

struct digraph {
    uint32_t node_count;
    uint32_t *first_edge; // by node: index of its first outgoing edge, or NONE
    struct stored_edge *edges;
    uint32_t edge_count;
    uint32_t edge_capacity;
};

static uint32_t *new_array_of_none(uint32_t count)
{
    uint32_t *array = memory_new(count * sizeof *array);
    for (uint32_t i = 0; i < count; i++)
        array[i] = NONE;
    return array;
}

struct digraph *digraph_new(uint32_t node_count)
{
    struct digraph *graph = memory_zeroed(1, sizeof *graph);
    graph->node_count = node_count;
    graph->first_edge = new_array_of_none(node_count);
    return graph;
}

void digraph_free(struct digraph *graph)
{
    free(graph->first_edge);
    free(graph->edges);
    free(graph);
}

void digraph_add(struct digraph *graph, const struct digraph_edge *edge)
{
    CHECK(edge->from < graph->node_count && edge->to < graph->node_count);
    CHECK(graph->edge_count < DIGRAPH_EDGES_MAX);
    if (graph->edge_count == graph->edge_capacity) {
        graph->edge_capacity = 2 * graph->edge_capacity + 16;
        graph->edges = memory_resize(graph->edges, graph->edge_capacity * sizeof *graph->edges);
    }
    graph->edges[graph->edge_count] =
        (struct stored_edge){.edge = *edge, .next = graph->first_edge[edge->from]};
    graph->first_edge[edge->from] = graph->edge_count++;
}

// --- finding any cycle

enum visit { UNVISITED, ON_PATH, FINISHED };

struct depth_first {
    const struct digraph *graph;
    uint8_t *visits;     // by node: enum visit
    uint32_t *next_edge; // by node: the first edge that has not been followed
    uint32_t *path;
    uint32_t depth;
};

static void enter(struct depth_first *search, uint32_t node)
{
    search->visits[node] = ON_PATH;
    search->next_edge[node] = search->graph->first_edge[node];
    search->path[search->depth++] = node;
}

// Searches depth-first from `root`. Returns the first node that is reached again while it is still
// on `search->path`, or NONE if no cycle is reachable.
static uint32_t explore(struct depth_first *search, uint32_t root)
{
    enter(search, root);
    while (search->depth > 0) {
        uint32_t node = search->path[search->depth - 1];
        if (search->next_edge[node] == NONE) {
            search->visits[node] = FINISHED;
            search->depth--;
            continue;
        }
        const struct stored_edge *stored = &search->graph->edges[search->next_edge[node]];
        search->next_edge[node] = stored->next;
        if (search->visits[stored->edge.to] == ON_PATH)
            return stored->edge.to;
        if (search->visits[stored->edge.to] == UNVISITED)
            enter(search, stored->edge.to);
    }
    return NONE;
}

// Writes the nodes of some cycle to `nodes`, which has room for every node. Returns their number.
static uint32_t find_any_cycle(const struct digraph *graph, uint32_t *nodes)
{
    struct depth_first search = {.graph = graph,
                                 .visits = memory_zeroed(graph->node_count, 1),
                                 .next_edge = new_array_of_none(graph->node_count),
                                 .path = nodes};
    uint32_t closing = NONE;
    for (uint32_t root = 0; root < graph->node_count && closing == NONE; root++)
        if (search.visits[root] == UNVISITED)
            closing = explore(&search, root);
    free(search.visits);
    free(search.next_edge);
    if (closing == NONE)
        return 0;
    uint32_t start = 0;
    while (nodes[start] != closing)
        start++;
    memmove(nodes, nodes + start, (search.depth - start) * sizeof *nodes);
    return search.depth - start;
}

// --- finding a shorter cycle

// Returns the length of the shortest cycle through `start`. The search is breadth-first; an edge
// with `is_free` has length 0 and any other edge has length 1. For each node that the search
// reaches, `arrival[node]` is set to the last edge of a shortest path from `start`.
static uint32_t search_shortest_cycle(const struct digraph *graph, uint32_t start,
                                      uint32_t *arrival)
{
    // A double-ended queue of edges. Each edge is added at most once, at either end.
    struct step {
        uint32_t edge;
        uint32_t distance;
    } *queue = memory_new(2 * (size_t)graph->edge_count * sizeof *queue);
    uint32_t front = graph->edge_count;
    uint32_t back = front;
    uint32_t node = start;
    struct step step = {.distance = 0};
    do {
        for (uint32_t i = graph->first_edge[node]; i != NONE; i = graph->edges[i].next) {
            if (graph->edges[i].edge.is_free)
                queue[--front] = (struct step){i, step.distance};
            else
                queue[back++] = (struct step){i, step.distance + 1};
        }
        do {
            CHECK(front < back);
            step = queue[front++];
            node = graph->edges[step.edge].edge.to;
        } while (arrival[node] != NONE);
        arrival[node] = step.edge;
    } while (node != start);
    free(queue);
    return step.distance;
}

static uint32_t copy_cycle(const struct digraph *graph, uint32_t start, const uint32_t *arrival,
                           struct digraph_edge **cycle)
{
    uint32_t count = 0;
    uint32_t node = start;
    do {
        node = graph->edges[arrival[node]].edge.from;
        count++;
    } while (node != start);
    *cycle = memory_resize(*cycle, count * sizeof **cycle);
    for (uint32_t i = count; i > 0; i--) {
        (*cycle)[i - 1] = graph->edges[arrival[node]].edge;
        node = (*cycle)[i - 1].from;
    }
    return count;
}

uint32_t digraph_find_cycle(const struct digraph *graph, struct digraph_edge **cycle)
{
    uint32_t *nodes = new_array_of_none(graph->node_count);
    uint32_t node_count = find_any_cycle(graph, nodes);
    uint32_t shortest = NONE;
    uint32_t edge_count = 0;
    *cycle = NULL;
    for (uint32_t i = 0; i < node_count; i += node_count / SEARCHES_MAX + 1) {
        uint32_t *arrival = new_array_of_none(graph->node_count);
        uint32_t length = search_shortest_cycle(graph, nodes[i], arrival);
        if (length < shortest) {
            shortest = length;
            edge_count = copy_cycle(graph, nodes[i], arrival, cycle);
        }
        free(arrival);
    }
    free(nodes);
    return edge_count;
}
