// Decides which members to mark as down when primaries report stuck replicas (rule 12).
//
// A report only says that replication between two members fails. The fault may be the reporter's,
// for example if its link drops large packets. The reports are therefore remembered across cluster
// maps, and a primary that cannot replicate to a majority is replaced instead of its followers.
#ifndef BRUSIO_CORE_FITNESS_STUCK_REPORTS_H
#define BRUSIO_CORE_FITNESS_STUCK_REPORTS_H

#include "core/fitness/health.h"

struct stuck_reports {
    // By reporter: the members that it has reported lately, and the time of its last report.
    node_set accused[NODES_MAX + 1];
    uint64_t reported_us[NODES_MAX + 1];
    node_set refuted;      // the reporters that have turned out to be at fault themselves
    uint64_t postponed_us; // since when a verdict has waited for a report about a learner, or 0
};

struct stuck_verdict {
    node_set nodes;
    enum down_reason reason;
};

// Forgets the reports by and about a member, whose process has changed.
void stuck_reports_forget(struct stuck_reports *reports, node_id id);

// Records the reports of this epoch, and returns the members to mark as down.
// `stuck_by` has the reporters of each member.
struct stuck_verdict stuck_reports_choose(struct stuck_reports *reports,
                                          const node_set stuck_by[NODES_MAX + 1],
                                          const struct health *health,
                                          const struct cluster_map *map, uint64_t now_us);

#endif
