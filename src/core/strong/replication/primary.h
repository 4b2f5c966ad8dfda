// The primary's side of replication. The primary groups writes into numbered batches, sends them to
// the other replicas (the followers), and commits them when all have acknowledged.
//
// One message carries the records and stored replies of all batches that a follower lacks. Only the
// newest uncommitted record of each key is kept, so an older batch cannot be resent by itself. A
// message therefore always extends to the newest batch (rule 41).
#ifndef BRUSIO_CORE_STRONG_REPLICATION_PRIMARY_H
#define BRUSIO_CORE_STRONG_REPLICATION_PRIMARY_H

#include "core/strong/replication/replication.h"

// Closes the batch that is collecting new writes, if there is one, and queues it for the store.
void primary_seal(struct replication *replication, struct effects *effects, struct shard *shard);
// Closes the batch that is collecting new writes, and sends each replica in `to` all batches that
// it has not been sent yet.
void primary_send(struct replication *replication, struct effects *effects, struct shard *shard,
                  node_set to);
// Closes, stores and sends all replication batches of the keyspace that are still collecting
// writes.
void primary_send_open_batches(struct replication *replication, struct effects *effects,
                               uint32_t keyspace);
// Sends a follower all batches, so that a message about the newest batch can follow them.
void primary_update(struct replication *replication, struct effects *effects, struct shard *shard,
                    node_id to);

// Asks followers for their progress. A follower that lacks a batch reports the gap.
void primary_probe(struct replication *replication, struct effects *effects, struct shard *shard,
                   node_set to);
void primary_announce(struct replication *replication, struct effects *effects, struct shard *shard,
                      node_set to);

// Called at the end of each event loop iteration. Sends the new writes as one batch, unless too
// many batches are uncommitted, and tells the replicas about new commits.
void primary_end_turn(struct replication *replication, struct effects *effects,
                      struct shard *shard);

void primary_on_batch_ack(struct replication *replication, struct effects *effects, node_id from,
                          const struct message_batch_ack *ack);
void primary_on_batch_logged(struct replication *replication, struct effects *effects, node_id from,
                             const struct message_batch_logged *ack);
// Commits the batches that all replicas have made durable.
void primary_advance(struct replication *replication, struct effects *effects, struct shard *shard);

// Called when the oldest uncommitted batch is overdue. Asks the replicas that have not acknowledged
// it for their progress, and reports those that have stalled for too long (rule 12).
void primary_on_timeout(struct replication *replication, struct effects *effects,
                        struct shard *shard);

#endif
