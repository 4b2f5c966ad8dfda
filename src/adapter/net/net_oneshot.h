// Sends one urgent message to some nodes from a process that is not a node itself.
//
// The connections are authenticated and encrypted like those between nodes. The sender uses a
// random store ID, because a connection under a node's ID would replace that node's own connection.
#ifndef BRUSIO_ADAPTER_NET_NET_ONESHOT_H
#define BRUSIO_ADAPTER_NET_NET_ONESHOT_H

#include "base/slice.h"

struct net_recipient {
    uint64_t store_id;
    const char *address;
};

// All pointers are borrowed for the call.
struct net_oneshot {
    struct slice key; // the cluster key
    bool is_plain;    // the cluster does not encrypt its connections
    uint32_t level;
    unsigned timeout_ms;
    const struct net_recipient *recipients;
    size_t recipient_count;
    struct slice message; // small enough for the buffer of a new socket
};

// Connects to all recipients in parallel, and blocks until each has been served or has failed.
// Returns how many were sent the message. The caller must block or ignore SIGPIPE.
uint64_t net_oneshot_send(const struct net_oneshot *oneshot);

#endif
