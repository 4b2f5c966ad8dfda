// Sends this node's health report to all members, and records their reports
// (core/fitness/health.h).
//
// A report is sent once per lease period. After a change it is sent at once and then repeated at
// the rate of heartbeats for one lease period, in case a message is lost.
#ifndef BRUSIO_CORE_NODE_HEALTH_HEALTH_REPORTER_H
#define BRUSIO_CORE_NODE_HEALTH_HEALTH_REPORTER_H

#include "base/memory_account.h"
#include "core/map/agreement.h"
#include "core/fitness/health.h"
#include "core/node/health/disk_monitor.h"
#include "core/node/health/link_monitor.h"
#include "core/strong/replication/ack_time.h"

struct health_reporter {
    const struct agreement *agreement; // borrowed
    struct health *health;             // borrowed
    const struct ack_time *ack_times;  // of this node's followers, by node id; borrowed
    // How long this node needs to acknowledge the batches of each member, as that member reports.
    uint64_t own_ack_us[NODES_MAX + 1];
    struct disk_monitor disk;
    struct link_monitor links;
    struct health_report own;
    node_set unheard_by; // the members that last reported that they do not hear this node
    // When `own` last reported a change in reachability or disk state; 0: never.
    uint64_t changed_us;
    uint64_t sent_us;
    struct memory_report memory;
    // The node sets these three.
    struct damage_report damage;
    struct space_report space;
    struct status_report status;
};

// Initializes the reporter. `version` is the program's version; it is copied and may be NULL.
void health_reporter_init(struct health_reporter *reporter, const struct agreement *agreement,
                          struct health *health, const struct ack_time *ack_times,
                          const char *version);

// Records a HEALTH_REPORT. The sender must be the process that the cluster map lists as `from`.
void health_reporter_on_message(struct health_reporter *reporter, const struct map_node *from,
                                const struct message *message, uint64_t now_us);

// Updates this node's health report and sends it when due. Call this at least once per heartbeat.
void health_reporter_tick(struct health_reporter *reporter, struct effects *effects);

// Returns the members to which this node must not forward requests. If this node is marked as down,
// those are the members that it cannot reach. Otherwise there are none: requests wait, because the
// next cluster map will mark one end of the broken link as down.
node_set health_reporter_unreachable(const struct health_reporter *reporter);

// Reports the start or end of a backlog of replies at once. Call it in each tick, and while large
// messages arrive.
void health_reporter_watch_memory(struct health_reporter *reporter, struct effects *effects,
                                  const struct memory_account *account);

#endif
