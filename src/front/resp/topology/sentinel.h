// The discovery commands of Redis Sentinel, with which clients find a node that works.
//
// Every node acts as a sentinel for one master. A new master is the primary of database 0, because
// its clients save a network hop. It remains the master for as long as it serves, because clients
// react to a change by closing their connections and repeating the unanswered commands. The nodes
// adopt the newest choice that they hear of. They need not vote, because a client that uses another
// node or a former master is still served correctly.
//
// A node that is cut off reports no master, so that the client asks the next node.
#ifndef BRUSIO_FRONT_RESP_TOPOLOGY_SENTINEL_H
#define BRUSIO_FRONT_RESP_TOPOLOGY_SENTINEL_H

#include "front/resp/pubsub/topics.h"
#include "settings/setting_limits.h"

#define SENTINEL_NAME_BYTES_MAX 64

struct sentinel {
    struct topics topics; // of the Sentinel port, which never gets the applications' messages
    char name[SENTINEL_NAME_BYTES_MAX + 1]; // of the master
    // The master's address as subscribers last learned it; empty before there was one.
    char announced[ADDRESS_BYTES_MAX + 1];
};

// Publishes +switch-master if the master has changed. Call it periodically.
void sentinel_update(struct resp *resp);

#endif
