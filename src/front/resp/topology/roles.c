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

node_id roles_master(const struct resp *resp)
{
    node_set open = roles_nodes(resp, PORT_STANDALONE);
    if (open == 0 || resp_is_cut_off(resp))
        return NODE_NONE;
    const struct map_keyspace *keyspace = cluster_map_keyspace(host_map(resp->host), 0);
    node_id primary = keyspace == NULL ? NODE_NONE : map_keyspace_slot(keyspace, 0)->primary;
    return node_set_has(open, primary) ? primary : node_set_first(open);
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
