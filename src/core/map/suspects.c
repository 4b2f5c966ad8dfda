#include "core/map/suspects.h"

#include "core/map/prefixes.h"

static node_id started_again(const struct cluster_map *map, const struct want_admit *admit)
{
    const struct map_node *node = cluster_map_node_of_store(map, admit->store_id);
    return node != NULL && admit->incarnation > node->incarnation ? node->id : NODE_NONE;
}

node_set suspects_holders(const struct cluster_map *map, const struct wants *wants,
                          node_set unheard)
{
    node_set holders = cluster_map_live(map) & ~unheard;
    for (unsigned i = 0; i < wants->admit_count; i++) {
        node_id id = started_again(map, &wants->admits[i]);
        holders &= id != NODE_NONE ? ~node_bit(id) : ~UINT64_C(0);
    }
    return holders;
}

node_id suspects_who_asks(const struct cluster_map *map, const struct want_admit *admit)
{
    return claim_is_suspect(admit->claim) ? started_again(map, admit) : NODE_NONE;
}

node_set suspects_of(const struct cluster_map *map, const struct wants *wants)
{
    node_set suspects = 0;
    for (unsigned i = 0; i < wants->admit_count; i++) {
        node_id id = suspects_who_asks(map, &wants->admits[i]);
        suspects |= id != NODE_NONE ? node_bit(id) : 0;
    }
    return suspects;
}

node_set suspects_compared(const struct cluster_map *map, const struct wants *wants)
{
    node_set told = 0;
    for (unsigned i = 0; wants->prefixes != NULL && i < wants->admit_count; i++) {
        node_id id = started_again(map, &wants->admits[i]);
        if (id != NODE_NONE && prefixes_has_told(wants->prefixes, id, wants->admits[i].incarnation))
            told |= node_bit(id);
    }
    return told & ~(wants->missing & cluster_map_quorum_users(map));
}

struct question {
    const struct wants *wants;
    node_set holders;
    node_set told;
    node_set absent;
    node_set able; // may be what is left of a list
};

// Whether one of those that are listed can be left of the list, alone.
static bool is_settled(const struct question *question, uint32_t keyspace, unsigned slot,
                       node_set listed, node_set group)
{
    const struct prefixes *prefixes = question->wants->prefixes;
    node_set present = listed & group & question->told;
    if (present == 0 || (listed & ~present & ~question->absent) != 0)
        return false;
    if (prefixes_are_complete(prefixes, keyspace, slot, present & question->able))
        return true;
    return (present == listed || prefixes_are_complete(prefixes, keyspace, slot, present)) &&
           (prefixes_longest(prefixes, keyspace, slot, present) & question->able) != 0;
}

// Those of `group` that a slot of the keyspace keeps out.
static node_set kept_out(const struct question *question, const struct map_keyspace *keyspace,
                         node_set group)
{
    node_set at_risk = 0;
    for (unsigned i = 0; i < keyspace->set_count; i++)
        if ((keyspace->sets[i].in_sync & question->holders) == 0)
            at_risk |= keyspace->sets[i].in_sync & group;
    node_set out = 0;
    for (unsigned slot = 0; slot < SLOTS && out != at_risk; slot++) {
        node_set listed = map_keyspace_slot(keyspace, (uint16_t)slot)->in_sync;
        if ((listed & group & ~out) != 0 && (listed & question->holders) == 0 &&
            !is_settled(question, keyspace->keyspace.id, slot, listed, group))
            out |= listed & group;
    }
    return out;
}

// Returns the members of the in-sync sets that have one of `nodes`.
static node_set replicas_beside(const struct cluster_map *map, node_set nodes)
{
    node_set replicas = 0;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++)
            if ((map->keyspaces[i].sets[j].in_sync & nodes) != 0)
                replicas |= map->keyspaces[i].sets[j].in_sync;
    return replicas;
}

node_set suspects_admissible(const struct cluster_map *map, const struct wants *wants,
                             node_set holders)
{
    node_set group = suspects_of(map, wants);
    struct question question = {.wants = wants,
                                .holders = holders,
                                .told = suspects_compared(map, wants),
                                .absent = wants->lapsed | ~cluster_map_live(map),
                                .able = ~cluster_map_in_state(map, NODE_FAILED)};
    group &= ~replicas_beside(map, wants->unconfirmed & cluster_map_live(map));
    for (node_set out = group; group != 0 && out != 0;) {
        out = 0;
        // One that this map creates has no lists yet.
        for (unsigned i = 0; i < map->keyspace_count; i++)
            if (map->keyspaces[i].set_count > 0)
                out |= kept_out(&question, &map->keyspaces[i], group);
        group &= ~out;
    }
    return group;
}
