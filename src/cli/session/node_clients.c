#include "cli/session/node_clients.h"

#include "base/check.h"
#include "cli/client/node_list.h"

#include <stdlib.h>

enum err node_client_open(struct session *session, const char *endpoint, struct client *client,
                          struct errmsg *detail)
{
    struct target *target = memory_copy(&session->client.target, sizeof *target);
    target->endpoint_count = 0;
    enum err error = target_add(target, endpoint, detail);
    if (error == ERR_OK)
        error = client_init(client, target, session->client.timeout_ms, detail);
    free(target);
    return error;
}

enum err node_clients_open(struct session *session, struct node_clients **out,
                           struct errmsg *detail)
{
    const struct client *asked = &session->client;
    struct node_list list;
    node_list_init(&list);
    enum err error = node_list_fetch(&list, &session->client, detail);
    if (error != ERR_OK) {
        node_list_release(&list);
        return error;
    }
    bool secure = strncmp(asked->target.endpoints[asked->current], "https://", 8) == 0;
    struct node_clients *nodes = memory_zeroed(1, sizeof *nodes);
    nodes->all = true;
    for (size_t i = 0; i < list.count && nodes->count < NODES_MAX; i++) {
        char endpoint[ENDPOINT_BYTES_MAX];
        struct errmsg ignored;
        if (strcmp(list.entries[i].state, "down") == 0)
            continue;
        snprintf(endpoint, sizeof endpoint, "%s%s", secure ? "https://" : "http://",
                 list.entries[i].address);
        if (node_client_open(session, endpoint, &nodes->clients[nodes->count], &ignored) == ERR_OK)
            nodes->count++;
        else
            nodes->all = false;
    }
    node_list_release(&list);
    *out = nodes;
    return ERR_OK;
}

void node_clients_close(struct node_clients *nodes)
{
    for (size_t i = 0; i < nodes->count; i++)
        client_release(&nodes->clients[i]);
    free(nodes);
}

enum err node_client_open_listed(struct session *session, const struct node_list *list,
                                 const struct node_entry *entry, struct client *client,
                                 struct errmsg *detail)
{
    const char *asked = session->client.target.endpoints[session->client.current];
    char endpoint[ENDPOINT_BYTES_MAX];
    // In a single-node cluster, keep the address that the user gave. The node may not be reachable
    // at the address that it advertises.
    if (list->count == 1 && entry->id == list->answered_by)
        snprintf(endpoint, sizeof endpoint, "%s", asked);
    else
        snprintf(endpoint, sizeof endpoint, "%s://%s",
                 strncmp(asked, "https://", 8) == 0 ? "https" : "http", entry->address);
    return node_client_open(session, endpoint, client, detail);
}
