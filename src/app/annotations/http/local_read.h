// Reads from the node's own replicas and settings without waiting.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_LOCAL_READ_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_LOCAL_READ_H

#include "host/host.h"

// Sends a request that the node answers by itself. Calls `on_reply` before it returns, or never.
// The latter happens within a reply of the host, where the host queues requests.
void local_read(struct host *host, const struct request *request, host_reply *on_reply,
                void *context);

#endif
