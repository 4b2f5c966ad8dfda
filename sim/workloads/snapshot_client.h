// Reads a snapshot of the keyspace `default` from one node, page by page, as `brusio backup` does.
// A complete snapshot that differs from its model fails the run.
#ifndef BRUSIO_SIM_WORKLOADS_SNAPSHOT_CLIENT_H
#define BRUSIO_SIM_WORKLOADS_SNAPSHOT_CLIENT_H

#include "sim/check/snapshot_model.h"
#include "sim/cluster/cluster_sim.h"

// A zeroed struct is idle.
struct snapshot_client {
    struct sim_node *node; // borrowed; NULL while the client is idle
    uint64_t starts;       // of the node
    uint64_t id;
    size_t records; // in the store when the snapshot began
    uint64_t reads; // of the store, for this snapshot
    uint64_t pages;
    struct snapshot_model model;
};

// Receives an entry, which is borrowed.
typedef void snapshot_visit(void *context, const struct snapshot_entry *entry);

// Makes an idle client begin a snapshot. Returns false if the node refuses.
bool snapshot_client_begin(struct snapshot_client *client, struct sim_node *node);

// Returns whether the snapshot that has just begun includes the key's slot.
bool snapshot_client_covers(const struct snapshot_client *client, const char *key);

// Returns whether some slot may stay damaged, which fails every snapshot that includes it.
bool snapshot_client_may_fail(struct cluster_sim *cluster);

// Tries to read the next page. Returns ERR_BUSY while pages remain. After any other result, the
// client is idle, and after ERR_OK it has visited all entries.
WARN_UNUSED enum err snapshot_client_read(struct snapshot_client *client, snapshot_visit *visit,
                                          void *context);

#endif
