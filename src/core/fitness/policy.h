// The policy for members that run, but are unfit to serve (docs/internals/strong/failures.md).
//
// One table answers two questions for every cause: whether the cluster can spare the member, and
// how long the member stays away if the cause keeps returning. The module detects nothing. The
// voters check every cluster map (rule 1), so a wrong answer costs only availability.
#ifndef BRUSIO_CORE_FITNESS_POLICY_H
#define BRUSIO_CORE_FITNESS_POLICY_H

#include "model/cluster_map.h"

enum unfit_cause {
    UNFIT_SILENT,           // rule 12
    UNFIT_STUCK,            // rule 12
    UNFIT_CANNOT_REPLICATE, // rule 12
    UNFIT_BROKEN_LINK,      // rule 50
    UNFIT_SLOW_DISK,        // rule 51
    UNFIT_SLOW_LINK,        // rule 73
    UNFIT_NO_SPACE,         // rules 77 and 80
    UNFIT_CRASHING,         // rule 78
    UNFIT_REBUILDING,       // rule 79
    UNFIT_CAUSE_COUNT
};

// Returns whether a shard can spare all its replicas but `remaining`, which are live and in sync.
bool policy_shard_can_continue(enum unfit_cause cause, unsigned min_in_sync, node_set remaining);

// Returns whether the cluster can spare the member.
bool policy_can_spare(enum unfit_cause cause, const struct cluster_map *map, node_id id);

// Returns whether some shard has too few live in-sync replicas for writes.
bool policy_lacks_replicas(const struct cluster_map *map);

// Returns how long a member stays away after the cause has returned this often.
uint64_t policy_delay_us(enum unfit_cause cause, unsigned relapses);

// Returns for how long after the end of a delay the return of the cause is a relapse.
uint64_t policy_memory_us(enum unfit_cause cause);

// The time for which one member stays away for one cause. A zeroed struct has no history.
struct backoff {
    uint64_t until_us;
    unsigned relapses;
};

// Records that the cause has appeared. The delay doubles if the previous one has ended recently.
void backoff_begin(struct backoff *backoff, enum unfit_cause cause, uint64_t now_us);

// Records that the cause persists, which restarts the delay.
void backoff_extend(struct backoff *backoff, enum unfit_cause cause, uint64_t now_us);

static inline bool backoff_has_ended(const struct backoff *backoff, uint64_t now_us)
{
    return now_us >= backoff->until_us;
}

#endif
