// Reads what the simulated disks hold, whether or not their nodes are running.
#ifndef BRUSIO_SIM_CLUSTER_DISKS_H
#define BRUSIO_SIM_CLUSTER_DISKS_H

#include "core/map/voter_state.h"
#include "core/node/rollback/watermark.h"
#include "sim/cluster/sim_node.h"

// Returns a read-only store with the metadata table `meta`, which it borrows.
struct store disks_metadata_store(struct pairs *meta);

// Returns the durable position that a process would load from a data store's metadata table.
struct watermark disks_watermark(struct pairs meta);

// Returns the incarnation of the last process that has started on the node's disk, or 0.
uint64_t disks_incarnation(const struct sim_node *node);

// Loads the map on the node's disk into an initialized `map`. Returns false if there is none.
bool disks_map(const struct sim_node *node, struct cluster_map *map);

// Returns the epoch of the map on the node's disk, or 0.
uint64_t disks_epoch(const struct sim_node *node);

// Returns the promise and the vote on the node's disk for the successor of the newest decided map,
// or zeros. The accepted map is borrowed until the disk changes.
struct acceptor_state disks_vote(const struct sim_node *node);
// Does the same for the last epoch in which the node has voted.
struct acceptor_state disks_last_vote(const struct sim_node *node);

// Returns the highest ballot that the disks of `count` nodes have promised or exceeded for the
// successor of the newest decided map, or zeros.
struct ballot disks_promised(const struct cluster_sim *cluster, unsigned count);

// Returns whether a stored record is corrupt or a placeholder.
bool disks_is_unreadable(const struct pair *pair);

// Returns whether the node's disk has such a record.
bool disks_has_bit_rot(const struct sim_node *node);

#endif
