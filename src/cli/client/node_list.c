#include "cli/client/node_list.h"

#include "base/check.h"
#include "base/percent.h"
#include "json/members.h"
#include "model/node_set.h"
#include "model/record.h"

#include <stdio.h>
#include <stdlib.h>

enum { NODE_PATH_BYTES_MAX = 64 * 1024 };

void node_list_init(struct node_list *list)
{
    *list = (struct node_list){0};
}

void node_list_release(struct node_list *list)
{
    json_decref(list->problems);
    free(list->entries);
    node_list_init(list);
}

// The address may come with its port or without.
static void set_address(struct node_entry *entry, const char *address, uint64_t port)
{
    address = address != NULL ? address : "";
    const char *bracket = strrchr(address, ']');
    bool has_port = strchr(bracket != NULL ? bracket : address, ':') != NULL;
    if (has_port || port == 0)
        snprintf(entry->address, sizeof entry->address, "%s", address);
    else
        snprintf(entry->address, sizeof entry->address, "%s:%llu", address,
                 (unsigned long long)port);
}

static node_set decode_nodes(const json_t *ids)
{
    node_set nodes = 0;
    for (size_t i = 0; i < json_array_size(ids); i++)
        nodes |= node_bit((node_id)json_integer_value(json_array_get(ids, i)));
    return nodes;
}

static bool decode_entry(struct node_entry *entry, const json_t *object)
{
    const json_t *id = json_object_get(object, "node_id");
    const char *status = json_string_value(json_object_get(object, "status"));
    if (!json_is_integer(id) || json_integer_value(id) < 0)
        return false;
    *entry = (struct node_entry){.id = (uint64_t)json_integer_value(id)};
    entry->alive = status != NULL && strcmp(status, "alive") == 0;
    members_copy(entry->state, sizeof entry->state, object, "state");
    if (entry->state[0] == '\0')
        snprintf(entry->state, sizeof entry->state, "%s", entry->alive ? "up" : "down");
    set_address(entry, json_string_value(json_object_get(object, "address")),
                members_number(object, "port"));
    members_copy(entry->peer_address, sizeof entry->peer_address, object, "peer_address");
    entry->leaving = json_is_true(json_object_get(object, "leaving"));
    entry->replaced = json_is_true(json_object_get(object, "replaced"));
    entry->voter = json_is_true(json_object_get(object, "voter"));
    entry->has_slots = json_is_integer(json_object_get(object, "slots_in_sync"));
    entry->slots_in_sync = members_number(object, "slots_in_sync");
    entry->slots_joining = members_number(object, "slots_joining");
    entry->slots_target = members_number(object, "slots_target");
    entry->slots_awaited = members_number(object, "slots_awaited");
    entry->slots_primary = members_number(object, "slots_primary");
    members_copy(entry->zone, sizeof entry->zone, object, "zone");
    members_copy(entry->version, sizeof entry->version, object, "version");
    members_copy(entry->damage, sizeof entry->damage, json_object_get(object, "damage"),
                 "description");
    members_copy(entry->catching_up, sizeof entry->catching_up, object, "catching_up");
    entry->missing_space_bytes =
        (uint64_t)json_integer_value(json_object_get(object, "missing_space_bytes"));
    entry->has_slow_disk = json_is_true(json_object_get(object, "slow_disk"));
    entry->disk_latency_s = json_number_value(json_object_get(object, "disk_latency_seconds"));
    entry->is_disk_outlier = json_is_true(json_object_get(object, "disk_outlier"));
    entry->fsync_s = json_number_value(json_object_get(object, "fsync_seconds"));
    entry->ack_s = json_number_value(json_object_get(object, "ack_seconds"));
    entry->broken_links = decode_nodes(json_object_get(object, "broken_links"));
    entry->slow_links = decode_nodes(json_object_get(object, "slow_links"));
    return true;
}

static bool holds(const json_t *ids, uint64_t id)
{
    for (size_t i = 0; i < json_array_size(ids); i++) {
        if ((uint64_t)json_integer_value(json_array_get(ids, i)) == id)
            return true;
    }
    return false;
}

static bool is_stale(const json_t *answer)
{
    return json_is_true(json_object_get(answer, "cut_off")) ||
           json_is_true(json_object_get(answer, "roaming"));
}

enum err node_list_decode(struct node_list *list, const json_t *answer, struct errmsg *detail)
{
    const json_t *nodes = json_object_get(answer, "nodes");
    size_t count = json_array_size(nodes);
    if (!json_is_array(nodes) || count > NODE_LIST_MAX)
        return errmsg_set(detail, ERR_CORRUPT, "the server's reply contains no list of nodes");
    node_list_release(list);
    list->epoch = members_number(answer, "epoch");
    list->cut_off = is_stale(answer);
    list->roaming = json_is_true(json_object_get(answer, "roaming"));
    list->is_guest = json_is_boolean(json_object_get(answer, "guest_connected"));
    list->guest_connected = json_is_true(json_object_get(answer, "guest_connected"));
    members_copy(list->cut_off_since, sizeof list->cut_off_since, answer, "cut_off_since");
    list->is_halted = json_is_true(json_object_get(answer, "halted"));
    members_copy(list->warning, sizeof list->warning, answer, "warning");
    list->problems = json_incref(json_object_get(answer, "problems"));
    // The id, or an object that tells more of the node.
    const json_t *answered_by = json_object_get(answer, "answered_by");
    list->answered_by = json_is_object(answered_by) ? members_number(answered_by, "node_id")
                                                    : members_number(answer, "answered_by");
    list->entries = memory_zeroed(count > 0 ? count : 1, sizeof *list->entries);
    for (size_t i = 0; i < count; i++) {
        if (!decode_entry(&list->entries[i], json_array_get(nodes, i)))
            return errmsg_set(detail, ERR_CORRUPT, "the server lists a node without a valid id");
        list->entries[i].not_heard =
            holds(json_object_get(answer, "not_heard"), list->entries[i].id);
        list->count = i + 1;
    }
    return ERR_OK;
}

enum err node_list_ask(struct client *client, json_t **answer, struct errmsg *detail)
{
    enum err e = client_ask_json(client, METHOD_GET, "/v1/nodes", NULL, answer, detail);
    size_t first = client->current;
    for (size_t tried = 1; e == ERR_OK && tried < client->target.endpoint_count &&
                           is_stale(*answer) && client_pass_on(client) && client->current != first;
         tried++) {
        json_t *other = NULL;
        if (client_ask_json(client, METHOD_GET, "/v1/nodes", NULL, &other, NULL) != ERR_OK)
            break;
        json_decref(*answer);
        *answer = other;
    }
    return e;
}

enum err node_list_fetch(struct node_list *list, struct client *client, struct errmsg *detail)
{
    json_t *answer = NULL;
    enum err e = node_list_ask(client, &answer, detail);
    if (e == ERR_OK)
        e = node_list_decode(list, answer, detail);
    json_decref(answer);
    return e;
}

const struct node_entry *node_list_find(const struct node_list *list, uint64_t id)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->entries[i].id == id)
            return &list->entries[i];
    }
    return NULL;
}

const struct node_entry *node_list_find_peer(const struct node_list *list, const char *peer_address)
{
    for (size_t i = 0; i < list->count; i++) {
        if (strcmp(list->entries[i].peer_address, peer_address) == 0)
            return &list->entries[i];
    }
    return NULL;
}

bool node_entry_up(const struct node_entry *entry)
{
    return entry->alive && strcmp(entry->state, "up") == 0;
}

bool node_list_all_up(const struct node_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        if (!node_entry_up(&list->entries[i]))
            return false;
    }
    return list->count > 0;
}

bool node_list_settled(const struct node_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->entries[i].slots_joining > 0)
            return false;
    }
    return node_list_all_up(list);
}

bool node_list_is_catching_up(const struct node_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->entries[i].catching_up[0] != '\0' && !list->entries[i].leaving)
            return true;
    }
    return false;
}

uint64_t node_list_moves_left(const struct node_list *list)
{
    uint64_t left = 0;
    for (size_t i = 0; i < list->count; i++) {
        if (node_entry_up(&list->entries[i]))
            left += list->entries[i].slots_awaited;
    }
    return left;
}

static enum err ask_for_node(struct client *client, const char *verb, uint64_t id,
                             struct errmsg *detail)
{
    char path[64];
    snprintf(path, sizeof path, "/%s/%llu", verb, (unsigned long long)id);
    return client_ask_json(client, METHOD_POST, path, NULL, NULL, detail);
}

// A node that is down neither fails nor recovers before it is back: the cluster would wait for it.
static enum err check_not_down(struct client *client, uint64_t id, const char *advice,
                               struct errmsg *detail)
{
    struct node_list list;
    node_list_init(&list);
    // Without a list, whoever is asked next says why.
    enum err e = ERR_OK;
    const struct node_entry *entry =
        node_list_fetch(&list, client, NULL) == ERR_OK ? node_list_find(&list, id) : NULL;
    if (entry != NULL && !list.cut_off && strcmp(entry->state, "down") == 0)
        e = errmsg_set(detail, ERR_ILLEGAL, "node %llu is down: %s", (unsigned long long)id,
                       advice);
    node_list_release(&list);
    return e;
}

enum err node_fail(struct client *client, uint64_t id, struct errmsg *detail)
{
    enum err e = check_not_down(client, id, "a drill needs a running node", detail);
    return e == ERR_OK ? ask_for_node(client, "fail", id, detail) : e;
}

enum err node_recover(struct client *client, uint64_t id, struct errmsg *detail)
{
    enum err e = check_not_down(client, id, "start its process to bring it back", detail);
    return e == ERR_OK ? ask_for_node(client, "recover", id, detail) : e;
}

enum err node_remove(struct client *client, uint64_t id, struct errmsg *detail)
{
    char path[64];
    snprintf(path, sizeof path, "/v1/nodes/%llu", (unsigned long long)id);
    return client_ask_json(client, METHOD_DELETE, path, NULL, NULL, detail);
}

enum err nodes_for_key(struct client *client, const char *keyspace, struct slice key,
                       json_t **answer, struct errmsg *detail)
{
    struct buf path;
    buf_init(&path, NODE_PATH_BYTES_MAX);
    buf_append_slice(&path, slice_of_text("/nodes_for_key/"));
    percent_append(&path, key);
    buf_append_slice(&path, slice_of_text("?keyspace="));
    percent_append(&path, slice_of_text(keyspace));
    buf_append_u8(&path, 0);
    enum err e = ERR_OK;
    if (key.length == 0 || path.overflown)
        e = errmsg_set(detail, ERR_INVALID, "a key must be 1 to %d bytes long", KEY_BYTES_MAX);
    else
        e = client_ask_json(client, METHOD_GET, (const char *)path.bytes, NULL, answer, detail);
    if (e == ERR_OK && !json_is_array(json_object_get(*answer, "nodes"))) {
        json_decref(*answer);
        *answer = NULL;
        e = errmsg_set(detail, ERR_CORRUPT, "the server's reply contains no list of nodes");
    }
    buf_release(&path);
    return e;
}
