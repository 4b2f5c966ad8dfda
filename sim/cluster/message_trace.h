// Prints messages between nodes for --trace. It has no effect on the run or on its trace hash.
#ifndef BRUSIO_SIM_CLUSTER_MESSAGE_TRACE_H
#define BRUSIO_SIM_CLUSTER_MESSAGE_TRACE_H

#include "sim/cluster/cluster_sim.h"

// Prints one line with the fields that are not 0. A byte string appears as its length in brackets.
// `from` and `to` are store IDs, which appear as node numbers while those stores exist.
void message_trace(const struct cluster_sim *cluster, enum net_sim_fate fate, uint64_t from,
                   uint64_t to, const struct message *message);

#endif
