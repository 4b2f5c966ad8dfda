// Primary failover. When a cluster map changes a shard, its primary first completes the uncommitted
// writes (the "takeover", rule 18). Before a planned stop, it waits until all replicas know that
// its writes are committed (the "drain", rule 34).
//
// In a takeover, the primary asks every other live replica for its uncommitted records and its
// stored replies. It merges each answer atomically, and keeps the greater version of each key. It
// then replicates the merged records as batch 1 of the new epoch.
//
// A large answer consists of parts with whole shards. The replica answers each request with its
// next part, and starts over after the last one, so a lost part needs no message of its own.
#ifndef BRUSIO_CORE_STRONG_REPLICATION_FAILOVER_H
#define BRUSIO_CORE_STRONG_REPLICATION_FAILOVER_H

#include "core/strong/replication/replication.h"

void failover_begin(struct replication *replication, struct effects *effects);
void failover_tick(struct replication *replication, struct effects *effects);
void failover_on_tail_want(struct replication *replication, struct effects *effects, node_id from);
void failover_on_tail(struct replication *replication, struct effects *effects, node_id from,
                      const struct message_tail *tail);

// Returns the primaries of the shards in which this live node is in sync and lacks batch 1. Asks
// them from time to time, because they do not send an empty batch 1.
node_set failover_await_first_batches(struct replication *replication, struct effects *effects);

// Returns whether a live in-sync replica may lack an uncommitted write of this primary.
bool failover_has_unreplicated(struct replication *replication);

// Returns whether this node can stop cleanly: it has no uncommitted records, and the replicas of
// its slots know that all of its batches are committed. If not, and `may_ask` is true, it asks the
// nodes that it is waiting for about their progress.
bool failover_is_drained(struct replication *replication, struct effects *effects, bool may_ask);

#endif
