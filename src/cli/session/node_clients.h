// Asking every node of the cluster by itself, with the session's token.
#ifndef BRUSIO_CLI_SESSION_NODE_CLIENTS_H
#define BRUSIO_CLI_SESSION_NODE_CLIENTS_H

#include "cli/session/session.h"
#include "model/node_set.h"

struct node_clients {
    struct client clients[NODES_MAX]; // of the nodes that are not down: these serve nobody
    size_t count;
    bool all; // none of these is missing
};

// A client of the node at `endpoint` alone, to be released.
WARN_UNUSED enum err node_client_open(struct session *session, const char *endpoint,
                                      struct client *client, struct errmsg *detail);

// To be closed.
WARN_UNUSED enum err node_clients_open(struct session *session, struct node_clients **out,
                                       struct errmsg *detail);
void node_clients_close(struct node_clients *nodes);

#endif
