// Finds the shards that a new cluster map does not affect, and that therefore continue to replicate
// without a takeover (rule 66).
//
// The map records this, so that a node that has skipped some maps agrees with the other replicas.
#ifndef BRUSIO_CORE_MAP_SHARD_EPOCHS_H
#define BRUSIO_CORE_MAP_SHARD_EPOCHS_H

#include "model/cluster_map.h"

// Sets `unchanged_since` in all replica sets of `next`, the otherwise complete successor of `base`.
void shard_epochs_assign(const struct cluster_map *base, struct cluster_map *next);

// Returns whether every shard that `next` continues is unchanged since the epoch that it names.
bool shard_epochs_are_legal(const struct cluster_map *base, const struct cluster_map *next);

#endif
