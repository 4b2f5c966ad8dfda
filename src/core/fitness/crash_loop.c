#include "core/fitness/crash_loop.h"

#include "core/fitness/policy.h"

enum { CRASHES_TOLERATED = 2, CRASHES_MAX = 8 };

uint64_t crash_loop_probation_ms(const struct map_node *node)
{
    if (node->crashes <= CRASHES_TOLERATED)
        return 0;
    unsigned relapses = node->crashes - (CRASHES_TOLERATED + 1u);
    return policy_delay_us(UNFIT_CRASHING, relapses) / 1000;
}

// An incarnation is the time at which its process started (rule 2). A node may crash only as a
// primary, so the time on probation does not show that it has recovered.
void crash_loop_note_restart(struct map_node *node, uint64_t incarnation)
{
    uint64_t between_starts_ms = incarnation - node->incarnation;
    uint64_t memory_ms = crash_loop_probation_ms(node) + policy_memory_us(UNFIT_CRASHING) / 1000;
    if (node->down_reason == DOWN_STOPPED) // an orderly stop is not a crash
        node->crashes = 0;
    else if (between_starts_ms >= memory_ms)
        node->crashes = 1;
    else if (node->crashes < CRASHES_MAX)
        node->crashes++;
    node->is_on_probation = node->crashes > CRASHES_TOLERATED;
}

node_set crash_loop_on_probation(const struct cluster_map *map)
{
    node_set nodes = 0;
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].is_on_probation)
            nodes |= node_bit(map->nodes[i].id);
    return nodes;
}

bool crash_loop_end_probation(struct cluster_map *map, node_set nodes)
{
    nodes &= crash_loop_on_probation(map);
    for (unsigned i = 0; i < map->node_count; i++)
        if (node_set_has(nodes, map->nodes[i].id))
            map->nodes[i].is_on_probation = false;
    return nodes != 0;
}
