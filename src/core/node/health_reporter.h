// Sends this node's health report to all members, and records their reports (core/map/health.h).
//
// A report is sent once per lease period. After a change it is sent at once and then repeated at
// the rate of heartbeats for one lease period, in case a message is lost.
#ifndef BRUSIO_CORE_NODE_HEALTH_REPORTER_H
#define BRUSIO_CORE_NODE_HEALTH_REPORTER_H

#include "core/map/agreement.h"
#include "core/map/health.h"
#include "core/node/disk_monitor.h"

struct health_reporter {
    const struct agreement *agreement; // borrowed
    struct health *health;             // borrowed
    struct disk_monitor disk;
    struct health_report own;
    uint64_t changed_us; // when `own` last changed in a way that affects exclusions; 0: never
    uint64_t sent_us;
};

// Copies `version`, the program's version, which may be NULL.
void health_reporter_init(struct health_reporter *reporter, const struct agreement *agreement,
                          struct health *health, const char *version);

// Records a HEALTH message from the process that the cluster map names as member `from`.
void health_reporter_on_message(struct health_reporter *reporter, node_id from,
                                const struct message_health *message, uint64_t now_us);

// Call this at least at the rate of heartbeats.
void health_reporter_tick(struct health_reporter *reporter, struct effects *effects);

// Returns the members to which this node must not forward requests: if it is marked as down, those
// that it cannot reach. A node that is up waits instead, because the next cluster map will exclude
// one end of the broken link.
node_set health_reporter_unreachable(const struct health_reporter *reporter);

#endif
