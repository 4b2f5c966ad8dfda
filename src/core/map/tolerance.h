// Computes how many simultaneous node failures a strong keyspace tolerates.
//
// If any `tolerance_nodes` live nodes fail at once, every key remains readable and writable. The
// result describes the current cluster map only: later maps replace failed voters and replicas.
#ifndef BRUSIO_CORE_MAP_TOLERANCE_H
#define BRUSIO_CORE_MAP_TOLERANCE_H

#include "model/cluster_map.h"

struct tolerance {
    unsigned copies; // the fewest live in-sync replicas of any slot
    unsigned wanted; // the target number of replicas, capped by the cluster's size
    unsigned needed; // the number of in-sync replicas that a write requires (min_in_sync)
    unsigned votes;  // voters that are not down
    unsigned voters;
    // The in-sync replicas of the first slot whose in-sync replicas are all down. 0 if there is no
    // such slot.
    node_set awaited;
    // Some slot acknowledges writes with one complete copy, although the cluster has more nodes.
    bool has_single_copy;
};

// Computes the replica and voter counts that determine how many failures `keyspace` tolerates.
// `keyspace` must belong to `map`.
void tolerance_of(const struct cluster_map *map, const struct map_keyspace *keyspace,
                  struct tolerance *out);

// Whether a quorum of voters and enough replicas are available.
bool tolerance_is_served(const struct tolerance *tolerance);

// These three functions return how many node failures the keyspace tolerates. The first considers
// only its replicas, the second only the voters, and the third both.
unsigned tolerance_by_copies(const struct tolerance *tolerance);
unsigned tolerance_by_votes(const struct tolerance *tolerance);
unsigned tolerance_nodes(const struct tolerance *tolerance);

#endif
