#include "core/map/zones.h"

#include "base/check.h"

// Returns the address without its port.
static struct slice host_of(const struct map_node *node)
{
    const char *colon = strrchr(node->peer_address, ':');
    return slice_of(node->peer_address, colon != NULL ? (size_t)(colon - node->peer_address) : 0);
}

static bool share_zone(const struct cluster_map *map, const struct map_node *a,
                       const struct map_node *b)
{
    if (a->zone[0] != '\0' || b->zone[0] != '\0')
        return strcmp(a->zone, b->zone) == 0;
    return cluster_map_speaks(map, LEVEL_0_8) && host_of(a).length > 0 &&
           slice_equal(host_of(a), host_of(b));
}

static node_set zone_of(const struct cluster_map *map, const struct map_node *node)
{
    node_set zone = node_bit(node->id);
    for (unsigned i = 0; i < map->node_count; i++)
        if (share_zone(map, node, &map->nodes[i]))
            zone |= node_bit(map->nodes[i].id);
    return zone;
}

void zones_init(struct zones *zones, const struct cluster_map *map, node_set nodes)
{
    *zones = (struct zones){.nodes = nodes};
    for (unsigned i = 0; i < map->node_count; i++)
        zones->of[map->nodes[i].id] = zone_of(map, &map->nodes[i]) & nodes;
}

bool zones_differ(const struct cluster_map *a, const struct cluster_map *b)
{
    node_set common = cluster_map_members(a) & cluster_map_members(b);
    for (node_id id = node_set_first(common); id != NODE_NONE; id = node_set_after(common, id)) {
        node_set changed =
            zone_of(a, cluster_map_node(a, id)) ^ zone_of(b, cluster_map_node(b, id));
        if ((changed & common) != 0)
            return true;
    }
    return false;
}

bool zones_are_used(const struct cluster_map *map)
{
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].zone[0] != '\0')
            return true;
    return false;
}

unsigned zones_even_share(const struct zones *zones, unsigned count)
{
    CHECK(count <= node_set_count(zones->nodes));
    // Each pass takes one node per zone, so the number of passes is the most that a zone must
    // supply.
    unsigned share = 0;
    for (node_set chosen = 0; node_set_count(chosen) < count; share++) {
        // Choose one more node from each zone that has one left.
        for (node_set left = zones->nodes & ~chosen; left != 0;) {
            node_id id = node_set_first(left);
            chosen |= node_bit(id);
            left &= ~zones->of[id];
        }
    }
    return share;
}

unsigned zones_largest_share(const struct zones *zones, node_set set)
{
    unsigned largest = 0;
    for (node_id id = node_set_first(set); id != NODE_NONE; id = node_set_after(set, id)) {
        unsigned share = node_set_count(set & zones->of[id]);
        largest = share > largest ? share : largest;
    }
    return largest;
}
