// Receives replication batches from the primary, stores them and acknowledges them. This code runs
// on in-sync replicas and on replicas that are catching up.
#ifndef BRUSIO_CORE_STRONG_REPLICATION_REPLICA_H
#define BRUSIO_CORE_STRONG_REPLICATION_REPLICA_H

#include "core/strong/replication/replication.h"

void replica_on_batch(struct replication *replication, struct effects *effects, node_id from,
                      const struct message_batch *batch);
void replica_on_commit(struct replication *replication, struct effects *effects, node_id from,
                       const struct message_batch_commit *commit);

// Reports this node's progress to the primary, which answers with any commit that was missed.
void replica_acknowledge(struct replication *replication, struct effects *effects,
                         const struct shard *shard);
// Also asks for the batches that the primary has sent in `round` and that this node lacks.
void replica_report_gap(struct replication *replication, struct effects *effects,
                        const struct shard *shard, uint64_t round);

#endif
