// Simulates a large group of guests in one channel, first with their cluster and then without it,
// and measures how fast notes spread and how much traffic an idle guest has.
#ifndef BRUSIO_SIM_GOSSIP_GUEST_CROWD_H
#define BRUSIO_SIM_GOSSIP_GUEST_CROWD_H

#include <stdbool.h>
#include <stdint.h>

#define GUEST_CROWD_MAX 1000u
#define GUEST_CROWD_SPREAD_MS_MAX 10000u
#define GUEST_CROWD_IDLE_BYTES_MAX 10000000u

struct guest_crowd_phase {
    uint64_t spread_ms; // from the last of several writes until every guest has them all
    // The traffic per day of an idle guest, with an estimate for TLS, TCP and IP. The members'
    // keepalive probes and the LAN broadcasts are not simulated.
    uint64_t idle_bytes_mean;
    uint64_t idle_bytes_max;
};

struct guest_crowd_result {
    struct guest_crowd_phase online;
    struct guest_crowd_phase offline;
};

// Returns whether both phases stay within the limits above.
bool guest_crowd_run(uint64_t seed, uint32_t guests, struct guest_crowd_result *out);

#endif
