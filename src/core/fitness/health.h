// The latest health report of each member: the members from which it receives no messages, and how
// fast its disk and its links are.
//
// Invariants
//  1. An entry describes the member's current process, as listed in the cluster map. It is reset
//     when the map lists another process.
//  2. A report is used only while messages from its sender keep arriving, because otherwise a later
//     report may have been lost.
//
// health_reporter.h in core/node sends the reports, and exclusion.h acts on them.
#ifndef BRUSIO_CORE_FITNESS_HEALTH_H
#define BRUSIO_CORE_FITNESS_HEALTH_H

#include "base/memory_account.h"
#include "model/cluster_map.h"

#define PROGRAM_VERSION_BYTES_MAX 31

struct health_report {
    node_set unheard;         // the members from which no message has arrived for one lease period
    uint64_t disk_latency_us; // the time that a write needs to become durable; 0 if not measured
    bool has_slow_disk;
    char version[PROGRAM_VERSION_BYTES_MAX + 1]; // the node's program version; empty if unknown
};

// The damage in a member's data store (core/strong/storage/integrity.h).
struct damage_report {
    uint64_t slots;            // that are damaged now
    uint64_t lost_records;     // that have been replaced by placeholders
    uint64_t metadata;         // damaged entries that only a rebuild replaces
    uint64_t repairs;          // since the process started
    uint64_t unverified_slots; // that had no intact copy, since the process started
};

// How much more free space a member needs before it copies slots (rule 77).
struct space_report {
    uint64_t home_bytes;  // for the slots that are permanently assigned to it
    uint64_t total_bytes; // for those and the slots of which it is a stand-in
};

// The members that report a shortage of each kind.
struct space_shortages {
    node_set home;
    node_set total;
    node_set full;  // ROOM_FULL
    node_set ample; // ROOM_AMPLE; empty unless some member is full
};

// The free space of a member (rule 80).
enum room { ROOM_AMPLE, ROOM_LOW, ROOM_FULL };

// A first-wins keyspace whose primary cannot get its decisions accepted (rule R31).
struct stall_report {
    uint64_t log_epoch; // 0 if there is no such keyspace
    uint32_t keyspace;
    node_set awaited;     // the members that have not voted
    bool has_lost_voters; // too few of the log's voters are still members
};

// What a member's Redis server needs before that member or another one leaves (rule 102).
struct gateway_report {
    bool serves_clients;      // the member must not be removed yet
    bool is_stopping;         // it asks the others for permission to stop
    node_set permitted_stops; // the stopping members that its pending pops do not need
};

struct status_report {
    enum room room;
    bool has_optimistic_data; // the member has synchronized with the others since it came up (R40)
    // The map's voters if all decision logs that the member leads have changed to them, or else
    // none. A log that needs an operator is ignored.
    node_set log_voters;
    struct stall_report stall;
    uint64_t sync_us; // the typical duration of a WAL fsync (core/node/sync_times.h); 0 if unknown
    uint64_t fetched_bytes; // by catch-ups since the process started
    struct gateway_report gateway;
};

// A member's memory account (rule 90).
struct memory_report {
    uint64_t account_bytes; // 0 if the member has not reported it
    enum backlog backlog;
};

struct latency_report {
    node_set slow_links; // the members to which the round trip has become slow (rule 73)
    node_set unheard_by; // the members that have reported to the sender that they do not hear it
    uint64_t
        ack_us; // how long the member needs to acknowledge a batch; 0 if it has had none lately
};

struct member_health {
    uint64_t store_id;
    uint64_t incarnation;
    struct health_report report;
    struct latency_report latency;
    struct damage_report damage;
    struct space_report space;
    struct memory_report memory;
    struct status_report status;
};

struct health {
    struct member_health members[NODES_MAX + 1]; // by node id
    node_set reporting;        // the reachable members that have sent a report, including this node
    uint64_t links_changed_us; // when any member last reported a change in which nodes it can reach
    uint64_t slow_links_changed_us;
};

// Returns the time between a member's reports. It does not exceed a second with a longer lease,
// because the reports also measure the links (rule 73).
static inline uint64_t health_report_interval_us(const struct cluster_map *map)
{
    enum { INTERVAL_US = 1000 * 1000 };
    uint64_t paced_us = cluster_map_paced_us(map, INTERVAL_US);
    return paced_us < INTERVAL_US ? paced_us : INTERVAL_US;
}

void health_on_map(struct health *health, const struct cluster_map *map);

// Stores a copy of the health report that another member has sent.
void health_on_report(struct health *health, node_id member, const struct health_report *report,
                      uint64_t now_us);

// Stores a copy of this node's own health report. Stops using the reports of members from which
// this node no longer receives messages.
void health_on_own_report(struct health *health, node_id self, const struct health_report *report,
                          uint64_t now_us);

void health_on_latency(struct health *health, node_id member, const struct latency_report *report,
                       uint64_t now_us);

// Returns the members that are known to be running: those that send health reports, and those from
// which a reporting member receives messages.
node_set health_running(const struct health *health, const struct cluster_map *map);

// Returns the members whose current reports say that they receive no messages from `id`.
node_set health_unheard_by(const struct health *health, node_id id);

// Returns the members whose link with `id` has failed in either direction, according to the health
// reports.
node_set health_unreachable(const struct health *health, node_id id);

// Returns the running members that `id` cannot reach, or none if `id` is not known to run.
node_set health_broken_links(const struct health *health, const struct cluster_map *map,
                             node_id id);

// Returns the members whose link with `id` is slow, according to the current report of either end.
node_set health_slow_links(const struct health *health, node_id id);

// Returns the members whose current health reports say that their disks are slow.
node_set health_slow_disks(const struct health *health);

// The least latency of a slow disk. One that is reported as slow with a lower latency is
// recovering.
#define DISK_SLOW_LATENCY_US (200 * UINT64_C(1000))

static inline bool health_disk_is_recovering(const struct health_report *report)
{
    return report->has_slow_disk && report->disk_latency_us < DISK_SLOW_LATENCY_US;
}

// A slow disk counts as hung while its latest write has taken this long.
#define DISK_HUNG_LATENCY_US UINT64_C(2000000)

node_set health_hung_disks(const struct health *health);

// Returns whether the last write of `id` was slow, and took several times as long as that of
// `other`.
bool health_disk_is_slower(const struct health *health, node_id id, node_id other);

// Returns the member's typical fsync time, or 0 if it has no current report of one.
uint64_t health_sync_us(const struct health *health, node_id id);

// Returns whether the member's fsyncs take several times as long as those of most other members.
// Unlike a slow disk, that excludes no node.
bool health_disk_is_outlier(const struct health *health, node_id id);

struct space_shortages health_space_shortages(const struct health *health);

// Returns the live members that have not reported a complete copy of the optimistic keyspaces.
node_set health_lacking_optimistic(const struct health *health, const struct cluster_map *map);

// Returns the primaries of first-wins keyspaces whose logs may still depend on former voters.
node_set health_changing_logs(const struct health *health, const struct cluster_map *map);

// Returns whether optimistic keyspaces may still need any leaving member, as a source of operations
// or for its vote (rules R31 and R40).
bool health_delays_removals(const struct health *health, const struct cluster_map *map);

// Returns the members whose current reports say that they serve Redis clients.
node_set health_gateways(const struct health *health);

// Returns the current report of the keyspace's primary if its decisions are stalled, or else NULL.
// The result is borrowed from `health`.
const struct stall_report *health_stall(const struct health *health,
                                        const struct optimistic_keyspace *keyspace);

// Returns the member's whole shortage, rounded up, or 0 if it has no current report.
uint64_t health_missing_mib(const struct health *health, node_id id);

// Returns whether any member has a slow disk, or a slow or broken link.
bool health_has_faults(const struct health *health, const struct cluster_map *map);

#endif
