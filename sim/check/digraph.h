// A directed graph with labelled edges, and a search for a short cycle in it.
//
// Nodes are numbered from 0. A search takes O(nodes + edges) time and memory and does not recurse.
#ifndef BRUSIO_SIM_CHECK_DIGRAPH_H
#define BRUSIO_SIM_CHECK_DIGRAPH_H

#include <stdbool.h>
#include <stdint.h>

#define DIGRAPH_EDGES_MAX (1u << 28)

struct digraph_edge {
    uint32_t from;
    uint32_t to;
    uint64_t label; // the caller's data; the graph does not interpret it
    bool is_free;   // the edge adds nothing to the length of a cycle
};

struct digraph;

// Returns a graph without edges. The caller frees it with digraph_free.
struct digraph *digraph_new(uint32_t node_count);
void digraph_free(struct digraph *graph);

// Copies the edge into the graph, which holds at most DIGRAPH_EDGES_MAX edges (checked).
void digraph_add(struct digraph *graph, const struct digraph_edge *edge);

// Returns the number of edges in a cycle, or 0 if the graph has none. `*cycle` receives these edges
// in order, or NULL; the caller frees it. The cycle is short, but not always the shortest one.
uint32_t digraph_find_cycle(const struct digraph *graph, struct digraph_edge **cycle);

#endif
