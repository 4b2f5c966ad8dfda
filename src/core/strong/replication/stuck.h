// Detects members that block a commit or a new primary's recovery (takeover): they renew their
// leases but do not acknowledge. This node reports itself if its own disk is stalled.
//
// A member that is still receiving data over a slow link is not reported, and the timeout waits
// while either node is busy (rule 56), unless the member's disk is hung.
#ifndef BRUSIO_CORE_STRONG_REPLICATION_STUCK_H
#define BRUSIO_CORE_STRONG_REPLICATION_STUCK_H

#include "core/strong/replication/replication.h"

// The members whose acknowledgments are late (rule 12). A zeroed struct has none.
struct late_members {
    node_set overdue;
    bool is_one_nearly_overdue;
    bool is_one_long_overdue;
};

// Judges an acknowledgment that a member has owed since `since_us`.
void stuck_judge(const struct replication *replication, node_id id, uint64_t since_us,
                 uint64_t now_us, struct late_members *late);
void stuck_report(struct replication *replication, const struct late_members *late,
                  uint64_t now_us);
// Reports the members that do not answer this primary's takeover.
void stuck_look(struct replication *replication, const struct effects *effects, uint64_t now_us);

#endif
