// Follows the records that bit rot has hit across all disks, for --trace. It has no effect on the
// run or on its trace hash.
#ifndef BRUSIO_SIM_CLUSTER_ROT_TRACE_H
#define BRUSIO_SIM_CLUSTER_ROT_TRACE_H

#include "sim/cluster/sim_node.h"

// Prints each of these records whose version on the node's disk has changed since the last call.
// The version of an absent record is 0.0, and that of a corrupt one 0.1.
void rot_trace(const struct sim_node *node);

#endif
