// Compares the prefixes that the replicas of a shard have reported (rules 28, 83 and 93).
//
// The cost is one step for each run of the answers, and one look at the map for each slot.
#ifndef BRUSIO_CORE_MAP_PREFIX_COMPARISON_H
#define BRUSIO_CORE_MAP_PREFIX_COMPARISON_H

#include "core/map/prefixes.h"

// Each set has the replicas for which the statement holds in all compared slots.
struct prefix_verdict {
    node_set complete; // provably has every committed write
    node_set longest;  // has every write of the other compared replicas
    node_set equal;    // is among the longest, and has the same digest as the others in this set
    node_set intact;
    uint8_t lag_limit; // the highest one of the intact replicas
    // In every slot, some usable replica is complete, or else all replicas have been compared and a
    // usable one is among the longest.
    bool can_continue;
    node_id newest; // a usable replica with the greatest version in any of the slots
};

// The members whose answers count.
struct compared {
    node_set suspects;
    node_set admitted; // only for the copies that are set aside, because their other ones change
};

struct prefix_question {
    const struct prefixes *prefixes;
    struct compared compared;
    node_set usable; // the members that may stay in sync
};

// Compares the in-sync replicas of one slot, and those that are set aside.
struct prefix_verdict prefix_compare_slot(const struct prefix_question *question,
                                          const struct map_keyspace *keyspace, unsigned slot);

// Does the same for all slots of each replica set. Returns an array by the index of the set, which
// the caller frees.
struct prefix_verdict *prefix_compare_sets(const struct prefix_question *question,
                                           const struct map_keyspace *keyspace);

#endif
