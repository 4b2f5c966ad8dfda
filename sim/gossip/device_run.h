// One simulated run with cluster members and devices that were invited to two keyspaces.
//
// Clients write everywhere, while the run injects partitions, lost messages, crashes, full, damaged
// and rolled-back disks, wrong clocks, changes of access and forged messages. A stolen device is
// then revoked, and the others must converge. Finally the cluster is restored from a backup or a
// snapshot, and the devices' unsent writes must survive. Two runs with the same seed are identical.
#ifndef BRUSIO_SIM_GOSSIP_DEVICE_RUN_H
#define BRUSIO_SIM_GOSSIP_DEVICE_RUN_H

#include "sim/gossip/guest_run.h"

void device_run(uint64_t seed, bool trace, struct guest_run_result *out);

#endif
