// Lets the shards that a new cluster map does not affect continue to replicate (rule 66).
//
// Their replicas receive the map at different times, so they meanwhile exchange messages of
// different epochs.
#ifndef BRUSIO_CORE_STRONG_REPLICATION_CONTINUATION_H
#define BRUSIO_CORE_STRONG_REPLICATION_CONTINUATION_H

#include "core/strong/replication/replication.h"

// Sets `is_continued` of each shard for the new map, and points the continued shards to that map.
void continuation_begin(struct replication *replication, bool is_live);

// Returns whether a message of another epoch than this node's is valid for its shard.
bool continuation_admits(struct replication *replication, const struct message *message);

// Asks again for what the continued shards have dropped because it arrived before the new map.
void continuation_ask_again(struct replication *replication, struct effects *effects);

#endif
