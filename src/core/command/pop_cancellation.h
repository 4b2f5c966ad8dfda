// Lets a push cancel the return of an identical element whose delivery is in doubt (rule 104).
//
// A pending pop is *in doubt* if its gateway has failed, and its delivery notes may be incomplete.
// A pop's series begins with the tag of its gateway's process, so these pops fill the ranges of
// names between the tags of the other processes.
//
// Invariants
//  1. A push changes no pending pop of a running gateway, or of one whose notes are complete.
//  2. A slot without pops in doubt is searched once per cluster map.
#ifndef BRUSIO_CORE_COMMAND_POP_CANCELLATION_H
#define BRUSIO_CORE_COMMAND_POP_CANCELLATION_H

#include "model/cluster_map.h"

struct bulk;
struct txn;

// A zeroed struct cancels nothing.
struct pop_cancellation {
    const struct cluster_map *map; // borrowed; NULL until its version has delivery notes
    // By node ID, the tag of the last failed process whose notes are complete, or 0.
    uint32_t complete_tags[NODES_MAX + 1];
    // A bit for each keyspace's position in the map, which is set if the slot has no pop in doubt.
    uint64_t searched[SLOTS];
};

// The map is borrowed until the next call.
void pop_cancellation_on_map(struct pop_cancellation *cancellation, const struct cluster_map *map);
// Records that all notes of a failed process have been kept.
void pop_cancellation_exempt(struct pop_cancellation *cancellation, node_id node,
                             uint64_t incarnation);

// Removes one element that is in doubt for each identical one that was pushed to the list `key`.
void pop_cancellation_on_push(struct pop_cancellation *cancellation, struct txn *txn,
                              struct slice key, const struct bulk *pushed);

#endif
