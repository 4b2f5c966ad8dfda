// The primary's side of replication: seals batches, sends them, and commits them when all followers
// have acknowledged.
//
// A message carries a range of batches as one unit: the tail entries and the receipts of all
// batches after the last one that the follower has. The tail holds only the newest record of each
// name, so a range must always extend to the newest batch (rule 41).
#ifndef BRUSIO_CORE_STRONG_PRIMARY_H
#define BRUSIO_CORE_STRONG_PRIMARY_H

#include "core/strong/strong.h"

// Writes the open batch, if there is one, to the store.
void primary_seal(struct strong *strong, struct effects *effects, struct shard *shard);
// Seals the open batch, and sends each of the followers `to` the batches that it has not been sent.
void primary_send(struct strong *strong, struct effects *effects, struct shard *shard, node_set to);
// Seals and sends the open batches of all of a keyspace's shards.
void primary_send_open_batches(struct strong *strong, struct effects *effects, uint32_t keyspace);
// Asks followers for their progress. A follower that lacks a batch reports the gap.
void primary_probe(struct strong *strong, struct effects *effects, struct shard *shard,
                   node_set to);
void primary_announce(struct strong *strong, struct effects *effects, struct shard *shard,
                      node_set to);

// Seals the open batch unless too many batches are in flight, and announces new commits.
void primary_end_turn(struct strong *strong, struct effects *effects, struct shard *shard);

void primary_on_batch_ack(struct strong *strong, struct effects *effects, node_id from,
                          const struct message_batch_ack *ack);
// Commits the batches that all replicas have made durable.
void primary_advance(struct strong *strong, struct effects *effects, struct shard *shard);

// Probes the followers that delay the oldest batch, and reports those that are stuck (rule 12).
void primary_on_timeout(struct strong *strong, struct effects *effects, struct shard *shard);

#endif
