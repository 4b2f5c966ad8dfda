// Reads from the node's own replicas and settings without waiting.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_LOCAL_READ_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_LOCAL_READ_H

#include "host/host.h"

// Sends a read request that the node can answer from its local data, and calls `on_reply` before
// returning. If this function is called from a reply callback of host_request, the node queues the
// request instead, and `on_reply` is never called.
void local_read(struct host *host, const struct request *request, host_reply *on_reply,
                void *context);

#endif
