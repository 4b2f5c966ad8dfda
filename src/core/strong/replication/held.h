// The replies that wait until everything that their request read or wrote is committed (rule 19).
#ifndef BRUSIO_CORE_STRONG_REPLICATION_HELD_H
#define BRUSIO_CORE_STRONG_REPLICATION_HELD_H

#include "core/strong/replication/replication.h"

#define HELD_WAITS_PERIOD_US (12 * UINT64_C(1000000))

// A replication batch that must commit before a reply may be sent.
struct dependency {
    struct shard *shard;
    uint64_t batch;
};

// Sends the reply once all replication batches in `dependencies` are committed, which may be at
// once.
void held_add(struct replication *replication, struct effects *effects, uint64_t handle,
              const struct reply *reply, const struct dependency *dependencies, size_t count);
void held_on_commit(struct replication *replication, struct effects *effects, struct shard *shard);
// Returns the longest time that a reply has waited for its commit. That covers the replies of at
// least one HELD_WAITS_PERIOD_US, and of at most two.
uint64_t held_longest_wait_us(const struct replication *replication, uint64_t now_us);
// Replaces every reply that waits for a shard that is not continued with ERR_UNDECIDED, so that the
// nodes that forwarded the requests retry them. If `effects` is NULL, as at shutdown, the replies
// are only freed.
void held_abandon(struct replication *replication, struct effects *effects);

#endif
