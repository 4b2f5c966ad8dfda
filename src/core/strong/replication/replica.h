// Receives replication batches from the primary, stores them and acknowledges them. This code runs
// on in-sync replicas and on replicas that are catching up.
#ifndef BRUSIO_CORE_STRONG_REPLICATION_REPLICA_H
#define BRUSIO_CORE_STRONG_REPLICATION_REPLICA_H

#include "core/strong/replication/replication.h"

void replica_on_batch(struct replication *replication, struct effects *effects, node_id from,
                      const struct message_batch *batch);
void replica_on_commit(struct replication *replication, struct effects *effects, node_id from,
                       const struct message_batch_commit *commit);

// A batch is deferred while the bases of its deltas are read from the disk (record_delta.h), and so
// are the later batches of its shard. This applies those whose fetches have ended.
void replica_on_fetched(struct replication *replication, struct effects *effects);
// Applies the deferred batches of `shard`, which may be NULL, even if that waits for the disk. A
// message that describes the state after those batches would otherwise always arrive too early on a
// busy shard.
void replica_apply_deferred(struct replication *replication, struct effects *effects,
                            const struct shard *shard);
// Discards the deferred batches of the shards that are not continued.
void replica_drop_deferred(struct replication *replication);

// Reports this node's progress to the primary, which answers with any commit that was missed.
void replica_acknowledge(struct replication *replication, struct effects *effects,
                         const struct shard *shard);
// Also asks for the batches that the primary has sent in `round` and that this node lacks.
void replica_report_gap(struct replication *replication, struct effects *effects,
                        const struct shard *shard, uint64_t round);

#endif
