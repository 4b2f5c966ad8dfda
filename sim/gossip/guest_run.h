// One simulated run with members, honest guests and a faulty guest.
//
// People write at members and at their devices, amid partitions, crashes, restored disks, bans and
// forgeries. The faulty guest is then revoked, the faults end, and the honest machines must
// converge. Two runs with the same seed are identical.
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

// `trace` prints every action.
void guest_run(uint64_t seed, bool trace, struct guest_run_result *out);

#endif
