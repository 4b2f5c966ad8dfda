// Simulates the process that tells the voters about a node's death (rule 65).
#ifndef BRUSIO_SIM_CLUSTER_NOTIFIER_SIM_H
#define BRUSIO_SIM_CLUSTER_NOTIFIER_SIM_H

#include "sim/cluster/cluster_sim.h"

// Crashes a node that is not dead. Its notice is kept in `node->notice` until the next such crash.
void notifier_sim_crash(struct sim_node *node);

// Sends the node's notice now. The network may lose, delay and duplicate it.
void notifier_sim_send(struct sim_node *node);

// Crashes a node that is not dead. Its notice is sent at once, late, repeatedly or never.
void notifier_sim_crash_at_random(struct sim_node *node);

#endif
