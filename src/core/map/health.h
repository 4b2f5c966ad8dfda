// The latest health report of each member: which members it cannot hear, and how fast its disk is.
//
// Invariants
//  1. An entry describes the member's process that the cluster map names. It is reset when the map
//     names another process.
//  2. A report is used only while its sender is heard, because a later report may have been lost.
//
// health_reporter.h in core/node sends the reports, and exclusion.h acts on them.
#ifndef BRUSIO_CORE_MAP_HEALTH_H
#define BRUSIO_CORE_MAP_HEALTH_H

#include "model/cluster_map.h"

#define PROGRAM_VERSION_BYTES_MAX 31

struct health_report {
    node_set unheard;         // the members from which no message has arrived for one lease period
    uint64_t disk_latency_us; // the time that a write needs to become durable; 0 if not measured
    bool has_slow_disk;
    char version[PROGRAM_VERSION_BYTES_MAX + 1]; // of the program; empty if unknown
};

struct member_health {
    uint64_t store_id;
    uint64_t incarnation;
    uint64_t heard_us; // the time of its last message, or of its admission
    struct health_report report;
};

struct health {
    struct member_health members[NODES_MAX + 1]; // by node id
    node_set reporting;        // the members that have reported and are heard, including this node
    uint64_t links_changed_us; // when the `unheard` set of any report last changed
};

void health_on_map(struct health *health, const struct cluster_map *map, uint64_t now_us);

// Records that a message from `member` has arrived.
void health_on_heard(struct health *health, node_id member, uint64_t now_us);

// Returns the members from which this node, `self`, has had no message for one lease period.
node_set health_unheard(const struct health *health, const struct cluster_map *map, node_id self,
                        uint64_t now_us);

// Copies the report of another member.
void health_on_report(struct health *health, node_id member, const struct health_report *report,
                      uint64_t now_us);

// Copies this node's own report, and stops using the reports of the members that it does not hear.
void health_on_own_report(struct health *health, node_id self, const struct health_report *report,
                          uint64_t now_us);

// Returns the members that are known to run: those that report, and those that they hear.
node_set health_running(const struct health *health, const struct cluster_map *map);

// Returns the members that `id` does not hear or that do not hear `id`.
node_set health_unreachable(const struct health *health, node_id id);

// Returns the running members that `id` cannot reach, or none if `id` is not known to run.
node_set health_broken_links(const struct health *health, const struct cluster_map *map,
                             node_id id);

// Returns the reporting members whose disks are slow.
node_set health_slow_disks(const struct health *health);

// Returns whether any member has a slow disk or a broken link.
bool health_has_faults(const struct health *health, const struct cluster_map *map);

#endif
