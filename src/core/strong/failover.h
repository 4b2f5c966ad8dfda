// The takeover with which a primary starts each epoch (rule 18), and the drain with which it ends
// one before a planned stop (rule 34).
//
// A primary asks every live follower for its tail and its receipts. Each answer is merged in one
// step, and the greater version of each name wins. The resulting tail of each shard is its batch 1.
#ifndef BRUSIO_CORE_STRONG_FAILOVER_H
#define BRUSIO_CORE_STRONG_FAILOVER_H

#include "core/strong/strong.h"

void failover_begin(struct strong *strong, struct effects *effects);
void failover_tick(struct strong *strong, struct effects *effects);
void failover_on_tail_want(struct strong *strong, struct effects *effects, node_id from);
void failover_on_tail(struct strong *strong, struct effects *effects, node_id from,
                      const struct message_tail *tail);

// Returns whether this node's tail is empty, and all followers know that its batches are committed.
// Otherwise it asks the nodes concerned, if `may_ask` is true.
bool failover_is_drained(struct strong *strong, struct effects *effects, bool may_ask);

#endif
