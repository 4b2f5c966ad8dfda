#include "front/resp/topology/sentinel.h"

#include "base/address.h"
#include "base/log.h"
#include "core/command/help.h"
#include "core/map/primary_handover.h"
#include "front/resp/connection/client.h"
#include "front/resp/pubsub/announcements.h"
#include "front/resp/pubsub/topics.h"
#include "front/resp/topology/roles.h"

#include <inttypes.h>
#include <stdio.h>

enum { ID_BYTES = 40, EVENT_BYTES_MAX = 2048 };

#define NO_SUCCESSOR "NOGOODSLAVE No suitable replica to promote"

// --- events

static void append_address(struct buf *out, const char *address)
{
    struct slice host = address_host(address);
    buf_append_format(out, " %.*s %u", (int)host.length, (const char *)host.bytes,
                      address_port(address));
}

// Sentinel reports the former master as a new replica, and node-redis reacts only to that event.
static void publish_switch(struct resp *resp, const char *former, const char *master)
{
    struct buf text;
    buf_init(&text, EVENT_BYTES_MAX);
    buf_append_format(&text, "%s", resp->sentinel->name);
    append_address(&text, former);
    append_address(&text, master);
    topics_publish_sentinel_event(resp->topics, "+switch-master", buf_slice(&text));
    topics_publish_sentinel_event(&resp->sentinel->topics, "+switch-master", buf_slice(&text));
    buf_clear(&text);
    buf_append_format(&text, "slave %s", former);
    append_address(&text, former);
    buf_append_format(&text, " @ %s", resp->sentinel->name);
    append_address(&text, master);
    topics_publish_sentinel_event(resp->topics, "+slave", buf_slice(&text));
    topics_publish_sentinel_event(&resp->sentinel->topics, "+slave", buf_slice(&text));
    buf_release(&text);
}

void sentinel_update(struct resp *resp)
{
    struct sentinel *sentinel = resp->sentinel;
    roles_replace_lost_master(resp);
    node_id master = roles_master(resp);
    if (master == NODE_NONE)
        return;
    const char *address = roles_address(resp, PORT_STANDALONE, master);
    if (sentinel->announced[0] != '\0' && strcmp(sentinel->announced, address) != 0)
        publish_switch(resp, sentinel->announced, address);
    snprintf(sentinel->announced, sizeof sentinel->announced, "%s", address);
}

// --- descriptions of nodes, in which every value is a string

enum node_role { AS_MASTER, AS_REPLICA, AS_SENTINEL };

// A map whose size is not known in advance.
struct fields {
    struct writer *out;
    size_t count;
};

static void put_bytes(struct fields *fields, const char *name, struct slice value)
{
    writer_text(fields->out, name);
    writer_bytes(fields->out, value);
    fields->count++;
}

static void put_text(struct fields *fields, const char *name, const char *value)
{
    put_bytes(fields, name, slice_of_text(value));
}

static void put_number(struct fields *fields, const char *name, uint64_t value)
{
    writer_text(fields->out, name);
    writer_integer_text(fields->out, (int64_t)value);
    fields->count++;
}

// The reply lists the same kind of port as the one that the client is connected to.
static node_set other_sentinels(const struct client *client)
{
    const struct map_node *self = resp_own_member(client->resp);
    return roles_nodes(client->resp, client->port) & ~(self != NULL ? node_bit(self->id) : 0);
}

static void put_master_fields(struct fields *fields, const struct client *client)
{
    const struct resp *resp = client->resp;
    const struct cluster_map *map = host_map(resp->host);
    put_text(fields, "role-reported", "master");
    put_number(fields, "config-epoch", map->epoch);
    put_number(fields, "num-slaves", node_set_count(roles_replicas(resp)));
    put_number(fields, "num-other-sentinels", node_set_count(other_sentinels(client)));
    put_number(fields, "quorum", node_set_count(map->voters) / 2 + 1);
}

static void put_replica_fields(struct fields *fields, const struct resp *resp)
{
    const char *master = roles_address(resp, PORT_STANDALONE, roles_master(resp));
    put_text(fields, "role-reported", "slave");
    put_number(fields, "master-link-down-time", 0);
    put_text(fields, "master-link-status", "ok");
    put_bytes(fields, "master-host", address_host(master));
    put_number(fields, "master-port", address_port(master));
    put_number(fields, "slave-priority", 100);
    put_number(fields, "slave-repl-offset", (uint64_t)roles_offset(resp->host));
}

static void format_id(uint64_t store_id, char out[ID_BYTES + 1])
{
    snprintf(out, ID_BYTES + 1, "%0*" PRIx64, ID_BYTES, store_id);
}

static void write_node(struct client *client, node_id node, enum node_role role)
{
    static const char *const flags[] = {"master", "slave", "sentinel"};
    const struct resp *resp = client->resp;
    const struct cluster_map *map = host_map(resp->host);
    const char *address =
        roles_address(resp, role == AS_SENTINEL ? client->port : PORT_STANDALONE, node);
    struct fields fields = {.out = &client->out};
    size_t mark = writer_mark(&client->out);
    char id[ID_BYTES + 1];
    format_id(cluster_map_node(map, node)->store_id, id);
    put_text(&fields, "name",
             role == AS_MASTER    ? resp->sentinel->name
             : role == AS_REPLICA ? address
                                  : id);
    put_bytes(&fields, "ip", address_host(address));
    put_number(&fields, "port", address_port(address));
    put_text(&fields, "runid", id);
    put_text(&fields, "flags", flags[role]);
    put_number(&fields, "down-after-milliseconds", map->lease_ms);
    if (role == AS_MASTER)
        put_master_fields(&fields, client);
    else if (role == AS_REPLICA)
        put_replica_fields(&fields, resp);
    writer_map_at(&client->out, mark, fields.count);
}

static void write_nodes(struct client *client, node_set nodes, enum node_role role)
{
    writer_array(&client->out, node_set_count(nodes));
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        write_node(client, id, role);
}

// --- SENTINEL

// The Redis Cluster port monitors no master.
static node_id master_for(const struct client *client)
{
    return client_finds_nodes(client) ? NODE_NONE : roles_master(client->resp);
}

static bool names_master(const struct client *client)
{
    return slice_equal(client_argument(client, 2), slice_of_text(client->resp->sentinel->name));
}

// Finds the master that the command names. Replies with an error and returns false if it cannot.
static bool find_named(struct client *client, node_id *master)
{
    *master = master_for(client);
    if (!names_master(client) || client_finds_nodes(client))
        writer_error(&client->out, "ERR No such master with that name");
    else if (*master == NODE_NONE)
        client_fail(client, ERR_CUT_OFF);
    else
        return true;
    return false;
}

static void sentinel_get_master_address(struct client *client)
{
    node_id master = master_for(client);
    if (master == NODE_NONE || !names_master(client)) {
        writer_null_array(&client->out);
        return;
    }
    const char *address = roles_address(client->resp, PORT_STANDALONE, master);
    writer_array(&client->out, 2);
    writer_bytes(&client->out, address_host(address));
    writer_integer_text(&client->out, address_port(address));
}

static void sentinel_masters(struct client *client)
{
    node_id master = master_for(client);
    write_nodes(client, master == NODE_NONE ? 0 : node_bit(master), AS_MASTER);
}

static void sentinel_master(struct client *client)
{
    node_id master = NODE_NONE;
    if (find_named(client, &master))
        write_node(client, master, AS_MASTER);
}

static void sentinel_replicas(struct client *client)
{
    node_id master = NODE_NONE;
    if (find_named(client, &master))
        write_nodes(client, roles_replicas(client->resp), AS_REPLICA);
}

static void sentinel_sentinels(struct client *client)
{
    node_id master = NODE_NONE;
    if (find_named(client, &master))
        write_nodes(client, other_sentinels(client), AS_SENTINEL);
}

static void sentinel_check_quorum(struct client *client)
{
    node_id master = NODE_NONE;
    if (find_named(client, &master))
        writer_status(&client->out, "OK Quorum and failover authorization can be reached");
}

static void respond_failover(struct client *client, unsigned place, const struct reply *reply)
{
    (void)place;
    if (reply->error == ERR_OK) {
        (void)roles_choose_master(client->resp);
        writer_status(&client->out, "OK");
    } else if (reply->error == ERR_ILLEGAL) {
        writer_error(&client->out, NO_SUCCESSOR);
    } else {
        client_fail(client, reply->error);
    }
}

// Unlike Sentinel, this replies only when the handover has been decided.
static void sentinel_failover(struct client *client)
{
    node_id master = NODE_NONE;
    if (!find_named(client, &master))
        return;
    // If the primary role has already left the master, only the clients have to follow it.
    if (roles_choose_master(client->resp) && roles_master(client->resp) != master) {
        writer_status(&client->out, "OK");
        return;
    }
    const struct cluster_map *map = host_map(client->resp->host);
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, 0);
    node_set others = roles_nodes(client->resp, PORT_STANDALONE) & ~node_bit(master);
    const struct change change = {.kind = CHANGE_HANDOVER,
                                  .node = primary_handover_successor(map, keyspace, others)};
    if (change.node == NODE_NONE) {
        writer_error(&client->out, NO_SUCCESSOR " for the keyspace 'default': %s",
                     primary_handover_obstacle(map, keyspace, NODE_NONE));
        return;
    }
    log_line(LOG_INFO, "\"%s\" has requested a handover to node %u with SENTINEL FAILOVER",
             access_name(&client->access), change.node);
    client_submit_unscoped(client, &(struct request){.kind = REQUEST_CHANGE, .change = &change},
                           respond_failover);
}

static void sentinel_myid(struct client *client)
{
    char id[ID_BYTES + 1];
    format_id(host_store_id(client->resp->host), id);
    writer_text(&client->out, id);
}

// --- ROLE

static void write_master_role(struct client *client, node_set replicas, int64_t offset)
{
    struct writer *out = &client->out;
    writer_array(out, 3);
    writer_text(out, "master");
    writer_integer(out, offset);
    writer_array(out, node_set_count(replicas));
    for (node_id id = node_set_first(replicas); id != NODE_NONE;
         id = node_set_after(replicas, id)) {
        const char *address = roles_address(client->resp, client->port, id);
        writer_array(out, 3);
        writer_bytes(out, address_host(address));
        writer_integer_text(out, address_port(address));
        writer_integer_text(out, offset);
    }
}

static void handle_role(struct client *client)
{
    struct writer *out = &client->out;
    struct role_view view = roles_view(client);
    int64_t offset = roles_offset(client->resp->host);
    if (client->port == PORT_SENTINEL) {
        writer_array(out, 2);
        writer_text(out, "sentinel");
        writer_array(out, 1);
        writer_text(out, client->resp->sentinel->name);
    } else if (view.master == NODE_NONE) {
        write_master_role(client, view.replicas, offset);
    } else {
        const char *address = roles_address(client->resp, client->port, view.master);
        writer_array(out, 5);
        writer_text(out, "slave");
        writer_bytes(out, address_host(address));
        writer_integer(out, address_port(address));
        writer_text(out, resp_is_cut_off(client->resp) ? "connect" : "connected");
        writer_integer(out, offset);
    }
}

static const struct command sentinel_subcommands[] = {
    {"sentinel|ckquorum", NULL, 3, DISCOVERY, .serve = sentinel_check_quorum, .syntax = "name",
     .summary = "Check that this node can reach a quorum"},
    {"sentinel|failover", NULL, 3, DISCOVERY | ADMINISTERS | UNSCOPED | NO_MULTI,
     .serve = sentinel_failover, .syntax = "name",
     .summary = "Hand database 0 over to another primary"},
    {"sentinel|get-master-addr-by-name", NULL, 3, DISCOVERY, .serve = sentinel_get_master_address,
     .syntax = "name", .summary = "Return the address of the node that clients should use"},
    HELP_SUBCOMMAND("sentinel"),
    {"sentinel|master", NULL, 3, DISCOVERY, .serve = sentinel_master, .syntax = "name",
     .summary = "Describe the node that clients should use"},
    {"sentinel|masters", NULL, 2, DISCOVERY, .serve = sentinel_masters, .syntax = "",
     .summary = "Return a list with the node that clients should use"},
    {"sentinel|myid", NULL, 2, DISCOVERY, .serve = sentinel_myid, .syntax = "",
     .summary = "Return this node's id"},
    {"sentinel|replicas", NULL, 3, DISCOVERY, .serve = sentinel_replicas, .syntax = "name",
     .summary = "List the nodes that report the role of a replica"},
    {"sentinel|sentinels", NULL, 3, DISCOVERY, .serve = sentinel_sentinels, .syntax = "name",
     .summary = "List the live nodes other than this one"},
    {"sentinel|slaves", NULL, 3, DISCOVERY, .serve = sentinel_replicas, .syntax = "name",
     .summary = "The former name of SENTINEL REPLICAS"},
    {0},
};

const struct command sentinel_commands[] = {
    {"role", NULL, 1, DISCOVERY, .serve = handle_role, .syntax = "",
     .summary = "Return this node's role"},
    {"sentinel", NULL, -2, 0,
     .syntax = "GET-MASTER-ADDR-BY-NAME name|MASTERS|MASTER name|REPLICAS name|SENTINELS name",
     .summary = "Find a working node, as through Redis Sentinel",
     .subcommands = sentinel_subcommands},
    {0},
};
