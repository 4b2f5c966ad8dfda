// Measures whether the costs of a keyspace grow with the restarts of its peers (rules R46, R47).
//
// Each day, every van starts offline, updates its key, syncs with a member and crashes. A client
// follows the changes on alternating members. Every 20 days, one van is restored from a snapshot,
// another gets a copy of a disk, and a member crashes. A simulated day is only as long as its
// syncs, and the retention is seven such days.
//
// A start loads all origins, so daily starts would take quadratic time. Between the first week and
// the last three, each van therefore starts at most 60 times. One start then stands for several
// days: it writes under one new origin for each, and counts as one day for faults and retention.
#ifndef BRUSIO_SIM_GOSSIP_EPIDEMIC_FLEET_H
#define BRUSIO_SIM_GOSSIP_EPIDEMIC_FLEET_H

#include <stdbool.h>
#include <stdint.h>

#define FLEET_VANS_MIN 3u
#define FLEET_VANS_MAX 64u
#define FLEET_WEEK_DAYS 7u

struct fleet_setting {
    uint64_t seed;
    uint32_t vans;
    uint32_t days;
    bool is_first_wins;
    bool has_baselines;
};

// Averages per van and day.
struct fleet_costs {
    uint64_t sync_bytes;  // to and from the van
    uint64_t write_bytes; // between the members
    uint64_t cursor_bytes;
};

struct fleet_result {
    struct fleet_costs first_week;
    struct fleet_costs last_day;
    uint32_t origins;
    char violation[256]; // empty if there is none
};

void epidemic_fleet_run(const struct fleet_setting *setting, struct fleet_result *out);

#endif
