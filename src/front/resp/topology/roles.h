// The cluster in Redis' terms of masters and replicas. ROLE, INFO, HELLO and SENTINEL all use this
// view, which on the Redis Cluster port is that of CLUSTER (routes.h).
//
// Every node accepts writes, so its standalone port reports the role of a master unless the node
// has --report-replica. Only a node that reports the role of a replica is listed as one.
#ifndef BRUSIO_FRONT_RESP_TOPOLOGY_ROLES_H
#define BRUSIO_FRONT_RESP_TOPOLOGY_ROLES_H

#include "front/resp/connection/client.h"

// This node's role on one port.
struct role_view {
    node_id master;    // NODE_NONE if this node is a master
    node_set replicas; // of this node
};

struct role_view roles_view(const struct client *client);
// Returns "standalone", "cluster" or "sentinel".
const char *roles_mode(const struct client *client);

// Returns the address of a member's port, or NULL if it is unknown. It is borrowed until control
// returns to the event loop.
const char *roles_address(const struct resp *resp, enum port_kind port, node_id node);
// Returns the live members that have this port. A node that has exited is left out even before the
// failover, because the other nodes hold their clients' commands until that is over.
node_set roles_nodes(const struct resp *resp, enum port_kind port);

// These return the master and the replicas that Sentinel names. There is no master if this node
// cannot tell.
node_id roles_master(const struct resp *resp);
node_set roles_replicas(const struct resp *resp);

// Makes the primary of database 0 the master on all nodes. Returns whether that is a change.
bool roles_choose_master(struct resp *resp);
// Does the same if the master no longer serves. Call it periodically.
void roles_replace_lost_master(struct resp *resp);

// Returns the replication offset. Every serving node returns all writes that have been acknowledged
// so far, so the offset is the cluster time in milliseconds.
static inline int64_t roles_offset(const struct host *host)
{
    return (int64_t)host_utc_ms(host);
}

#endif
