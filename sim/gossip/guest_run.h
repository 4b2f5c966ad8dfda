// One simulated run with cluster members, honest guests (untrusted peers) and one faulty guest.
//
// People write notes at members and at their guest devices, while the run injects partitions,
// crashes, disk rollbacks, bans and forged messages. The faulty guest is then revoked, the faults
// end, and the honest machines must converge. Finally the cluster is lost and restored from a
// backup or a snapshot (guest_disaster.h). Two runs with the same seed are identical.
#ifndef BRUSIO_SIM_GOSSIP_GUEST_RUN_H
#define BRUSIO_SIM_GOSSIP_GUEST_RUN_H

#include <stdbool.h>
#include <stdint.h>

struct guest_run_result {
    char violation[256]; // empty if the run passed
    uint64_t writes;
    uint64_t forgeries;
    uint64_t events;
};

// Runs the simulation for one seed. If `trace` is true, prints every action.
void guest_run(uint64_t seed, bool trace, struct guest_run_result *out);

#endif
