// The follower's side of replication, on in-sync replicas and on learners.
#ifndef BRUSIO_CORE_STRONG_REPLICA_H
#define BRUSIO_CORE_STRONG_REPLICA_H

#include "core/strong/strong.h"

void replica_on_batch(struct strong *strong, struct effects *effects, node_id from,
                      const struct message_batch *batch);
void replica_on_commit(struct strong *strong, struct effects *effects, node_id from,
                       const struct message_batch_commit *commit);

// Reports this node's progress to the primary, which answers with any commit that was missed.
void replica_acknowledge(struct strong *strong, struct effects *effects, const struct shard *shard);

#endif
