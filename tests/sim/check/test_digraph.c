// The cycle search of the directed graph.

#include "sim/check/digraph.h"
#include "testing.h"

#include <stdlib.h>

static void add(struct digraph *graph, uint32_t from, uint32_t to, bool is_free)
{
    digraph_add(graph, &(struct digraph_edge){.from = from, .to = to, .is_free = is_free});
}

// Frees the graph, and returns the number of edges in the cycle that was found.
static uint32_t cycle_edges(struct digraph *graph)
{
    struct digraph_edge *cycle;
    uint32_t count = digraph_find_cycle(graph, &cycle);
    for (uint32_t i = 0; i < count; i++)
        assert_int_equal(cycle[i].to, cycle[(i + 1) % count].from);
    free(cycle);
    digraph_free(graph);
    return count;
}

TEST(test_digraph__a_diamond_has_no_cycle)
{
    struct digraph *graph = digraph_new(4);
    add(graph, 0, 1, false);
    add(graph, 0, 2, false);
    add(graph, 1, 3, false);
    add(graph, 2, 3, false);
    assert_int_equal(cycle_edges(graph), 0);
    assert_int_equal(cycle_edges(digraph_new(0)), 0);
}

TEST(test_digraph__a_long_cycle_does_not_overflow_the_stack)
{
    enum { NODES = 100000 };
    struct digraph *graph = digraph_new(NODES);
    for (uint32_t i = 0; i < NODES; i++)
        add(graph, i, i + 1 < NODES ? i + 1 : 1, false);
    assert_int_equal(cycle_edges(graph), NODES - 1);
}

TEST(test_digraph__prefers_the_cycle_with_the_fewest_edges_that_are_not_free)
{
    for (int is_free = 0; is_free < 2; is_free++) {
        struct digraph *graph = digraph_new(6);
        // Two cycles through node 0: 0 1 2, and 0 3 4 5.
        add(graph, 0, 1, false);
        add(graph, 1, 2, false);
        add(graph, 2, 0, false);
        add(graph, 0, 3, false);
        add(graph, 3, 4, is_free);
        add(graph, 4, 5, is_free);
        add(graph, 5, 0, is_free);
        assert_int_equal(cycle_edges(graph), is_free ? 4 : 3);
    }
}
