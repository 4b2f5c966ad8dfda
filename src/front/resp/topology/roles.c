#include "front/resp/topology/roles.h"

#include "front/resp/pubsub/announcements.h"
#include "front/resp/topology/routes.h"

const char *roles_mode(const struct client *client)
{
    static const char *const modes[PORT_KINDS] = {"standalone", "cluster", "sentinel"};
    return modes[client->port];
}

const char *roles_address(const struct resp *resp, enum port_kind port, node_id node)
{
    if (port == PORT_CLUSTER)
        return host_entrance(resp->host, node);
    const struct announcement *heard = announcements_of(resp, node);
    const char *address = port == PORT_SENTINEL ? heard->sentinel_address : heard->address;
    return address[0] != '\0' ? address : NULL;
}

node_set roles_nodes(const struct resp *resp, enum port_kind port)
{
    const struct cluster_map *map = host_map(resp->host);
    node_set live = map == NULL ? 0 : cluster_map_live(map) & resp_possibly_running(resp);
    node_set open = 0;
    for (node_id id = node_set_first(live); id != NODE_NONE; id = node_set_after(live, id))
        open |= roles_address(resp, port, id) != NULL ? node_bit(id) : 0;
    return open;
}

static node_id primary_of(const struct cluster_map *map)
{
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, 0);
    return keyspace == NULL ? NODE_NONE : map_keyspace_slot(keyspace, 0)->primary;
}

node_id roles_master(const struct resp *resp)
{
    node_set open = roles_nodes(resp, PORT_STANDALONE);
    if (open == 0 || resp_is_cut_off(resp))
        return NODE_NONE;
    if (node_set_has(open, resp->announcements->own.master.node))
        return resp->announcements->own.master.node;
    node_id primary = primary_of(host_map(resp->host));
    return node_set_has(open, primary) ? primary : node_set_first(open);
}

bool roles_choose_master(struct resp *resp)
{
    const struct cluster_map *map = host_map(resp->host);
    struct master_choice *master = &resp->announcements->own.master;
    node_id primary = primary_of(map);
    if (map->epoch <= master->epoch || primary == master->node ||
        !node_set_has(roles_nodes(resp, PORT_STANDALONE), primary))
        return false;
    *master = (struct master_choice){primary, map->epoch};
    resp->announcements->due_us = 0;
    return true;
}

static bool has_heard_all(const struct resp *resp)
{
    node_set others = cluster_map_live(host_map(resp->host)) & ~node_bit(resp_live_id(resp));
    for (node_id id = node_set_first(others); id != NODE_NONE; id = node_set_after(others, id))
        if (announcements_of(resp, id)->store_id == 0)
            return false;
    return true;
}

// A node that has just started must first learn whom the others have chosen.
void roles_replace_lost_master(struct resp *resp)
{
    node_id master = resp->announcements->own.master.node;
    if (host_is_serving(resp->host) && !node_set_has(roles_nodes(resp, PORT_STANDALONE), master) &&
        has_heard_all(resp))
        (void)roles_choose_master(resp);
}

node_set roles_replicas(const struct resp *resp)
{
    node_id master = roles_master(resp);
    node_set others =
        master == NODE_NONE ? 0 : roles_nodes(resp, PORT_STANDALONE) & ~node_bit(master);
    node_set replicas = 0;
    for (node_id id = node_set_first(others); id != NODE_NONE; id = node_set_after(others, id))
        replicas |= announcements_of(resp, id)->reports_replica ? node_bit(id) : 0;
    return replicas;
}

struct role_view roles_view(const struct client *client)
{
    const struct map_node *self = resp_own_member(client->resp);
    struct routes routes;
    if (self == NULL)
        return (struct role_view){.master = NODE_NONE};
    if (client_finds_nodes(client) && routes_find(client, &routes))
        return (struct role_view){routes_followed(&routes, self->id),
                                  routes_followers(&routes, self->id)};
    node_id master = roles_master(client->resp);
    node_set replicas = roles_replicas(client->resp);
    return (struct role_view){node_set_has(replicas, self->id) ? master : NODE_NONE,
                              master == self->id ? replicas : 0};
}
