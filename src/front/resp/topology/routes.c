#include "front/resp/topology/routes.h"

#include "base/address.h"
#include "front/resp/topology/moved_slots.h"

static node_id owner_by(const struct routes *routes, const struct replica_set *set)
{
    bool is_open = node_set_has(routes->open, set->primary);
    return set->primary == NODE_NONE || is_open ? set->primary : routes->self;
}

bool routes_find(const struct client *client, struct routes *out)
{
    const struct host *host = client->resp->host;
    const struct cluster_map *map = host_map(host);
    if (map == NULL)
        return false;
    const struct map_node *self = cluster_map_node_of_store(map, host_store_id(host));
    bool is_open = self != NULL && host_entrance(host, self->id) != NULL;
    *out = (struct routes){.host = host,
                           .map = map,
                           .keyspace = cluster_map_keyspace(map, client->database),
                           .self = is_open ? self->id : NODE_NONE};
    node_set live = cluster_map_live(map);
    for (node_id id = node_set_first(live); id != NODE_NONE; id = node_set_after(live, id))
        out->open |= host_entrance(host, id) != NULL ? node_bit(id) : 0;
    for (unsigned i = 0; out->keyspace != NULL && i < out->keyspace->set_count; i++)
        out->owners |= node_bit(owner_by(out, &out->keyspace->sets[i]));
    return true;
}

node_id routes_owner(const struct routes *routes, uint16_t slot)
{
    return routes->keyspace == NULL ? routes->self
                                    : owner_by(routes, map_keyspace_slot(routes->keyspace, slot));
}

static struct route route_of(const struct routes *routes, uint16_t slot)
{
    struct route route = {.first = slot, .last = slot, .owner = routes_owner(routes, slot)};
    if (routes->keyspace != NULL)
        route.replicas =
            map_keyspace_slot(routes->keyspace, slot)->in_sync & routes->open & ~routes->owners;
    return route;
}

struct route routes_from(const struct routes *routes, uint16_t first)
{
    struct route route = route_of(routes, first);
    while (route.last + 1 < SLOTS) {
        struct route next = route_of(routes, route.last + 1);
        if (next.owner != route.owner || next.replicas != route.replicas)
            break;
        route.last = next.last;
    }
    return route;
}

node_id routes_followed(const struct routes *routes, node_id node)
{
    for (unsigned i = 0; routes->keyspace != NULL && i < routes->keyspace->set_count; i++) {
        const struct replica_set *set = &routes->keyspace->sets[i];
        node_id owner = owner_by(routes, set);
        if (node_set_has(set->in_sync, node) && !node_set_has(routes->owners, node))
            return owner;
    }
    return NODE_NONE;
}

node_set routes_followers(const struct routes *routes, node_id owner)
{
    node_set followers = 0;
    for (node_id id = node_set_first(routes->open); id != NODE_NONE;
         id = node_set_after(routes->open, id))
        followers |= routes_followed(routes, id) == owner ? node_bit(id) : 0;
    return followers;
}

bool routes_scan_includes(const struct routes *routes, uint16_t slot)
{
    return !node_set_has(routes->owners, routes->self) ||
           routes_owner(routes, slot) == routes->self;
}

// Whether a client that has sent READONLY may read this slot from the local replica instead of the
// primary.
static bool reads_here(const struct client *client, const struct command *command,
                       const struct replica_set *set, node_id self)
{
    return client->reads_replicas &&
           (command->flags & (READS | WRITES | BLOCKS | SCRIPTED)) == READS &&
           node_set_has(set->in_sync, self);
}

bool routes_redirect(const struct client *client, const struct command *command, struct writer *out)
{
    const struct host *host = client->resp->host;
    const struct cluster_map *map = host_map(host);
    struct key_iterator keys = command_keys(command, client->arguments);
    struct slice key;
    if (!client_finds_nodes(client) || map == NULL || !key_iterator_next(&keys, &key))
        return false;
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, client->database);
    const struct map_node *self = cluster_map_node_of_store(map, host_store_id(host));
    uint16_t slot = slot_of_key(key);
    const struct replica_set *set =
        keyspace != NULL ? map_keyspace_slot(keyspace, slot) : &(struct replica_set){0};
    const char *address = host_entrance(host, set->primary);
    if (self == NULL || address == NULL || set->primary == self->id ||
        reads_here(client, command, set, self->id) || moved_slots_include(client->resp, slot))
        return false;
    struct slice name = address_host(address);
    if (out != NULL)
        writer_error(out, "MOVED %u %.*s:%u", slot, (int)name.length, (const char *)name.bytes,
                     address_port(address));
    return true;
}
