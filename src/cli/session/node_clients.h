// Opens a separate client for each node of the cluster, with the session's API token.
#ifndef BRUSIO_CLI_SESSION_NODE_CLIENTS_H
#define BRUSIO_CLI_SESSION_NODE_CLIENTS_H

#include "cli/client/node_list.h"
#include "cli/session/session.h"
#include "model/node_set.h"

struct node_clients {
    struct client clients[NODES_MAX]; // one per node that is not down
    size_t count;
    bool all; // false if opening a client failed for some node that is not down
};

// Opens a client that talks only to `endpoint`. The caller calls client_release.
WARN_UNUSED enum err node_client_open(struct session *session, const char *endpoint,
                                      struct client *client, struct errmsg *detail);

// The same for one entry of `list`.
WARN_UNUSED enum err node_client_open_listed(struct session *session, const struct node_list *list,
                                             const struct node_entry *entry, struct client *client,
                                             struct errmsg *detail);

// Opens a client for each node that is not down. Free `*out` with node_clients_close.
WARN_UNUSED enum err node_clients_open(struct session *session, struct node_clients **out,
                                       struct errmsg *detail);
void node_clients_close(struct node_clients *nodes);

#endif
