#include "core/map/voters.h"

#include "base/check.h"
#include "core/map/zones.h"

// Returns how many nodes should vote: the largest odd number for which the loss of one zone leaves
// a quorum. If there is none, returns the largest odd number.
static unsigned wanted_count(const struct cluster_map *map)
{
    node_set staying = 0;
    for (unsigned i = 0; i < map->node_count; i++)
        if (!map->nodes[i].leaving && !map->nodes[i].awaits_zone)
            staying |= node_bit(map->nodes[i].id);
    unsigned most = node_set_count(staying) < VOTERS_MAX ? node_set_count(staying) : VOTERS_MAX;
    most = most == 0 ? 1 : most - (most + 1) % 2;
    struct zones zones;
    zones_init(&zones, map, staying);
    for (unsigned count = most; count > 1; count -= 2)
        if (zones_even_share(&zones, count) < majority_of(count))
            return count;
    return most;
}

// Adds the lowest of `from` until there are as many as wanted.
static node_set fill(node_set voters, node_set from, unsigned wanted)
{
    for (from &= ~voters; node_set_count(voters) < wanted && from != 0; from &= from - 1)
        voters |= from & -from;
    return voters;
}

// The highest of the voters that may go: those that are not able first, then those that only begin,
// for a vote that moves without need may move to a node that dies next.
static node_set one_to_drop(node_set voters, node_set able, node_set present)
{
    node_set from = voters & ~able;
    if (from == 0)
        from = voters & ~present;
    if (from == 0)
        from = voters;
    return node_bit(node_set_nth(from, node_set_count(from) - 1));
}

// Moves one vote to an able node whose zone has at least two votes fewer, if there is such a node.
static node_set move_one_vote(const struct cluster_map *map, const struct zones *zones,
                              node_set voters, node_set able)
{
    node_set others = able & ~voters;
    node_id to = node_set_first(others);
    for (node_id id = to; id != NODE_NONE; id = node_set_after(others, id))
        if (node_set_count(voters & zones->of[id]) < node_set_count(voters & zones->of[to]))
            to = id;
    unsigned most = zones_largest_share(zones, voters);
    if (to == NODE_NONE || most < node_set_count(voters & zones->of[to]) + 2)
        return voters;
    node_set crowded = 0;
    for (node_id id = node_set_first(voters); id != NODE_NONE; id = node_set_after(voters, id))
        if (node_set_count(voters & zones->of[id]) == most)
            crowded |= node_bit(id);
    return (voters & ~one_to_drop(crowded, able, map->voters)) | node_bit(to);
}

static node_set spread(const struct cluster_map *map, node_set voters, node_set able)
{
    struct zones zones;
    zones_init(&zones, map, cluster_map_members(map));
    for (node_set before = 0; before != voters;) {
        before = voters;
        voters = move_one_vote(map, &zones, voters, able);
    }
    return voters;
}

// Rule 4. Only the new voters could undo a change, so a majority of them must be able. If no
// exchange achieves that, the present voters stay, even those that are being removed. Adding able
// voters never endangers the quorum.
static node_set keep_quorum(const struct cluster_map *map, node_set voters, node_set able)
{
    unsigned count = node_set_count(voters);
    while ((map->voters & ~voters) != 0 && node_set_count(voters & able) < majority_of(count)) {
        if ((able & ~voters) == 0)
            return map->voters;
        voters = fill(voters & ~one_to_drop(voters, able, map->voters), able, count);
    }
    return voters;
}

node_set voters_choose(const struct cluster_map *map, node_set able)
{
    unsigned wanted = wanted_count(map);
    // In order: voters that are well, those that are only down, others that are well, the rest.
    node_set voters = map->voters & (able | cluster_map_settlers(map));
    voters = fill(voters, able, wanted);
    voters = fill(voters, map->voters, wanted);
    CHECK(voters != 0);
    while (node_set_count(voters) > wanted || node_set_count(voters) % 2 == 0)
        voters &= ~one_to_drop(voters, able, map->voters);
    return keep_quorum(map, spread(map, voters, able), able);
}
