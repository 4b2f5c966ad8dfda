// CLUSTER, READONLY, READWRITE and ASKING: the commands that Redis Cluster clients use to route
// keys.
#include "base/address.h"
#include "base/integer.h"
#include "core/command/help.h"
#include "front/resp/keys/walk.h"
#include "front/resp/topology/roles.h"
#include "front/resp/topology/routes.h"

#include <inttypes.h>
#include <stdio.h>

enum { ID_BYTES = 40, CLUSTERING_INFO_BYTES_MAX = 1024, NODES_BYTES_MAX = 4 << 20 };

// Clients take a server for a Redis Cluster if any of these commands succeeds.
static bool require_cluster_port(struct client *client)
{
    if (!client_finds_nodes(client))
        writer_error(&client->out, "ERR This instance has cluster support disabled");
    return client_finds_nodes(client);
}

static bool finds_nodes(struct client *client, struct routes *routes)
{
    if (!require_cluster_port(client))
        return false;
    if (routes_find(client, routes))
        return true;
    writer_error(&client->out, "LOADING this node has not joined a cluster yet");
    return false;
}

// --- MYID and KEYSLOT

static void write_id(uint64_t store_id, char out[ID_BYTES + 1])
{
    snprintf(out, ID_BYTES + 1, "%0*" PRIx64, ID_BYTES, store_id);
}

static void cluster_myid(struct client *client)
{
    if (!require_cluster_port(client))
        return;
    char text[ID_BYTES + 1];
    write_id(host_store_id(client->resp->host), text);
    writer_text(&client->out, text);
}

static void cluster_keyslot(struct client *client)
{
    if (!require_cluster_port(client))
        return;
    writer_integer(&client->out, slot_of_key(client_argument(client, 2)));
}

// --- COUNTKEYSINSLOT and GETKEYSINSLOT

static void cluster_count_keys(struct client *client)
{
    if (!require_cluster_port(client))
        return;
    int64_t slot = 0;
    if (!integer_read(client_argument(client, 2), &slot))
        client_fail(client, ERR_NOT_INTEGER);
    else if (slot < 0 || slot >= SLOTS)
        writer_error(&client->out, "ERR Invalid slot");
    else
        walk_count_slot(client, (uint16_t)slot);
}

static void cluster_get_keys(struct client *client)
{
    if (!require_cluster_port(client))
        return;
    int64_t slot = 0;
    int64_t count = 0;
    if (!integer_read(client_argument(client, 2), &slot) ||
        !integer_read(client_argument(client, 3), &count))
        client_fail(client, ERR_NOT_INTEGER);
    else if (slot < 0 || slot >= SLOTS || count < 0)
        writer_error(&client->out, "ERR Invalid slot or number of keys");
    else
        walk_list_slot(client, (uint16_t)slot, (uint64_t)count);
}

// --- SLOTS

static void write_node(struct writer *out, const struct routes *routes, node_id id)
{
    const char *address = host_entrance(routes->host, id);
    char text[ID_BYTES + 1];
    write_id(cluster_map_node(routes->map, id)->store_id, text);
    writer_array(out, 4);
    writer_bytes(out, address_host(address));
    writer_integer(out, address_port(address));
    writer_text(out, text);
    writer_array(out, 0);
}

static void write_route(struct writer *out, const struct routes *routes, const struct route *route)
{
    writer_array(out, 3 + node_set_count(route->replicas));
    writer_integer(out, route->first);
    writer_integer(out, route->last);
    write_node(out, routes, route->owner);
    for (node_id id = node_set_first(route->replicas); id != NODE_NONE;
         id = node_set_after(route->replicas, id))
        write_node(out, routes, id);
}

// Finds the next slot range from `*at` that belongs to `owner`, or to any node if `owner` is
// NODE_NONE, and advances `*at` past it. Returns false if there is none.
static bool next_owned(const struct routes *routes, node_id owner, unsigned *at, struct route *out)
{
    while (*at < SLOTS) {
        *out = routes_from(routes, (uint16_t)*at);
        *at = out->last + 1u;
        if (owner == NODE_NONE ? out->owner != NODE_NONE : out->owner == owner)
            return true;
    }
    return false;
}

static size_t count_owned(const struct routes *routes, node_id owner)
{
    struct route route;
    size_t count = 0;
    for (unsigned at = 0; next_owned(routes, owner, &at, &route);)
        count++;
    return count;
}

static void cluster_slots(struct client *client)
{
    struct routes routes;
    struct route route;
    if (!finds_nodes(client, &routes))
        return;
    writer_array(&client->out, count_owned(&routes, NODE_NONE));
    for (unsigned at = 0; next_owned(&routes, NODE_NONE, &at, &route);)
        write_route(&client->out, &routes, &route);
}

// --- SHARDS

static void write_member(struct writer *out, const struct routes *routes, node_id id, bool is_owner)
{
    const char *address = host_entrance(routes->host, id);
    char text[ID_BYTES + 1];
    write_id(cluster_map_node(routes->map, id)->store_id, text);
    writer_map(out, 7);
    writer_text(out, "id");
    writer_text(out, text);
    writer_text(out, "port");
    writer_integer(out, address_port(address));
    writer_text(out, "ip");
    writer_bytes(out, address_host(address));
    writer_text(out, "endpoint");
    writer_bytes(out, address_host(address));
    writer_text(out, "role");
    writer_text(out, is_owner ? "master" : "replica");
    writer_text(out, "replication-offset");
    writer_integer(out, roles_offset(routes->host));
    writer_text(out, "health");
    writer_text(out, "online");
}

static void write_shard(struct writer *out, const struct routes *routes, node_id owner)
{
    node_set members = node_bit(owner) | routes_followers(routes, owner);
    struct route route;
    writer_map(out, 2);
    writer_text(out, "slots");
    writer_array(out, 2 * count_owned(routes, owner));
    for (unsigned at = 0; next_owned(routes, owner, &at, &route);) {
        writer_integer(out, route.first);
        writer_integer(out, route.last);
    }
    writer_text(out, "nodes");
    writer_array(out, node_set_count(members));
    for (node_id id = node_set_first(members); id != NODE_NONE; id = node_set_after(members, id))
        write_member(out, routes, id, id == owner);
}

static void cluster_shards(struct client *client)
{
    struct routes routes;
    struct route route;
    node_set owners = 0;
    if (!finds_nodes(client, &routes))
        return;
    for (unsigned at = 0; next_owned(&routes, NODE_NONE, &at, &route);)
        owners |= node_bit(route.owner);
    writer_array(&client->out, node_set_count(owners));
    for (node_id id = node_set_first(owners); id != NODE_NONE; id = node_set_after(owners, id))
        write_shard(&client->out, &routes, id);
}

// --- NODES

static void append_ranges(struct buf *out, const struct routes *routes, node_id owner)
{
    struct route route;
    for (unsigned at = 0; next_owned(routes, owner, &at, &route);) {
        buf_append_format(out, " %u", route.first);
        if (route.last > route.first)
            buf_append_format(out, "-%u", route.last);
    }
}

static void append_node(struct buf *out, const struct routes *routes, const struct map_node *node)
{
    const char *address = host_entrance(routes->host, node->id);
    node_id followed = routes_followed(routes, node->id);
    struct slice host = address_host(address);
    char own[ID_BYTES + 1];
    char master[ID_BYTES + 1] = "-";
    bool is_up = node->state == NODE_UP;
    write_id(node->store_id, own);
    if (followed != NODE_NONE)
        write_id(cluster_map_node(routes->map, followed)->store_id, master);
    buf_append_format(out, "%s %.*s:%u@%u %s%s%s %s 0 0 %" PRIu64 " %s", own, (int)host.length,
                      (const char *)host.bytes, address_port(address),
                      address_port(node->peer_address), node->id == routes->self ? "myself," : "",
                      followed != NODE_NONE ? "slave" : "master", is_up ? "" : ",fail", master,
                      routes->map->epoch, is_up ? "connected" : "disconnected");
    append_ranges(out, routes, node->id);
    buf_append_format(out, "\n");
}

static void cluster_nodes(struct client *client)
{
    struct routes routes;
    struct buf text;
    if (!finds_nodes(client, &routes))
        return;
    buf_init(&text, NODES_BYTES_MAX);
    for (unsigned i = 0; i < routes.map->node_count; i++)
        if (host_entrance(routes.host, routes.map->nodes[i].id) != NULL)
            append_node(&text, &routes, &routes.map->nodes[i]);
    writer_report(&client->out, buf_slice(&text));
    buf_release(&text);
}

// --- REPLICAS

static node_id find_node(const struct cluster_map *map, struct slice name)
{
    char id[ID_BYTES + 1];
    for (unsigned i = 0; i < map->node_count; i++) {
        write_id(map->nodes[i].store_id, id);
        if (slice_equal(name, slice_of_text(id)))
            return map->nodes[i].id;
    }
    return NODE_NONE;
}

static void write_node_lines(struct writer *out, const struct routes *routes, node_set nodes)
{
    struct buf line;
    buf_init(&line, NODES_BYTES_MAX);
    writer_array(out, node_set_count(nodes));
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id)) {
        buf_clear(&line);
        append_node(&line, routes, cluster_map_node(routes->map, id));
        writer_bytes(out, slice_of(line.bytes, line.length - 1)); // without the newline
    }
    buf_release(&line);
}

static void cluster_replicas(struct client *client)
{
    struct slice name = client_argument(client, 2);
    struct routes routes;
    if (!finds_nodes(client, &routes))
        return;
    node_id node = find_node(routes.map, name);
    if (node == NODE_NONE)
        writer_error(&client->out, "ERR Unknown node %.*s",
                     (int)(name.length < ID_BYTES ? name.length : ID_BYTES),
                     (const char *)name.bytes);
    else if (routes_followed(&routes, node) != NODE_NONE)
        writer_error(&client->out, "ERR The specified node is not a master");
    else
        write_node_lines(&client->out, &routes, routes_followers(&routes, node));
}

// --- INFO

static void cluster_info(struct client *client)
{
    if (!require_cluster_port(client))
        return;
    const struct cluster_map *map = host_map(client->resp->host);
    bool serves = host_is_serving(client->resp->host);
    unsigned slots = serves ? SLOTS : 0;
    struct buf text;
    buf_init(&text, CLUSTERING_INFO_BYTES_MAX);
    buf_append_format(&text,
                      "cluster_enabled:1\r\ncluster_state:%s\r\ncluster_slots_assigned:%u\r\n"
                      "cluster_slots_ok:%u\r\ncluster_slots_pfail:0\r\ncluster_slots_fail:%u\r\n",
                      serves ? "ok" : "fail", SLOTS, slots, SLOTS - slots);
    buf_append_format(&text,
                      "cluster_known_nodes:%u\r\ncluster_size:%u\r\n"
                      "cluster_current_epoch:%" PRIu64 "\r\n",
                      map == NULL ? 0 : map->node_count,
                      map == NULL ? 0 : node_set_count(cluster_map_live(map)),
                      map == NULL ? 0 : map->epoch);
    writer_report(&client->out, buf_slice(&text));
    buf_release(&text);
}

// --- per-connection modes

static void choose_replicas(struct client *client, bool reads_replicas)
{
    if (!require_cluster_port(client))
        return;
    client->reads_replicas = reads_replicas;
    writer_status(&client->out, "OK");
}

static void handle_readonly(struct client *client)
{
    choose_replicas(client, true);
}

static void handle_readwrite(struct client *client)
{
    choose_replicas(client, false);
}

// The server never sends ASK redirections, so ASKING has no effect.
static void handle_asking(struct client *client)
{
    if (require_cluster_port(client))
        writer_status(&client->out, "OK");
}

static const struct command cluster_subcommands[] = {
    {"cluster|countkeysinslot", NULL, 3, 0, .serve = cluster_count_keys, .syntax = "slot",
     .summary = "Count the keys of a slot"},
    {"cluster|getkeysinslot", NULL, 4, 0, .serve = cluster_get_keys, .syntax = "slot count",
     .summary = "List the keys of a slot"},
    HELP_SUBCOMMAND("cluster"),
    {"cluster|info", NULL, 2, 0, .serve = cluster_info, .syntax = "",
     .summary = "Return the cluster's state"},
    {"cluster|keyslot", NULL, 3, 0, .serve = cluster_keyslot, .syntax = "key",
     .summary = "Return a key's slot"},
    {"cluster|myid", NULL, 2, 0, .serve = cluster_myid, .syntax = "",
     .summary = "Return this node's id"},
    {"cluster|nodes", NULL, 2, 0, .serve = cluster_nodes, .syntax = "",
     .summary = "List the nodes and their slots"},
    {"cluster|replicas", NULL, 3, 0, .serve = cluster_replicas, .syntax = "id",
     .summary = "List the replicas of a master"},
    {"cluster|shards", NULL, 2, 0, .serve = cluster_shards, .syntax = "",
     .summary = "List the shards and their nodes"},
    {"cluster|slaves", NULL, 3, 0, .serve = cluster_replicas, .syntax = "id",
     .summary = "The former name of CLUSTER REPLICAS"},
    {"cluster|slots", NULL, 2, 0, .serve = cluster_slots, .syntax = "",
     .summary = "List the slot ranges and their nodes"},
    {0},
};

const struct command clustering_commands[] = {
    {"asking", NULL, 1, 0, .serve = handle_asking, .syntax = "",
     .summary = "Accepted for compatibility; has no effect"},
    {"cluster", NULL, -2, 0, .syntax = "INFO|MYID|NODES|SHARDS|SLOTS|KEYSLOT key",
     .summary = "Inspect the cluster topology", .subcommands = cluster_subcommands},
    {"readonly", NULL, 1, 0, .serve = handle_readonly, .syntax = "",
     .summary = "Allow reads from this node's replicas without redirection"},
    {"readwrite", NULL, 1, 0, .serve = handle_readwrite, .syntax = "",
     .summary = "Redirect reads to each key's primary again"},
    {0},
};
