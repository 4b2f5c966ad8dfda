// How recent this node's copy of each slot is. A node keeps this record next to its cluster map, so
// that a recovery can choose the best copy of a slot whose in-sync replicas are lost (rule 11).
//
// A replica that leaves the in-sync set keeps a complete copy, which is the result of a prefix of
// the slot's transactions. The copy stays complete until a catch-up begins to change it.
//
// The record is the epoch of the map that it belongs to, followed by each keyspace's ID and its
// slots as runs of (age, length), all as varints.
#ifndef BRUSIO_CORE_MAP_COPY_AGES_H
#define BRUSIO_CORE_MAP_COPY_AGES_H

#include "core/map/voter_state.h"

// A greater age denotes a better copy. A complete copy has the age COPY_COMPLETE + e, where e is
// the last epoch in which the node served as an in-sync replica.
enum {
    COPY_NONE,
    COPY_INCOMPLETE, // a catch-up has mixed old and new records
    COPY_UNKNOWN,    // no record was kept, so it may be complete, incomplete or empty
    COPY_COMPLETE
};

// Writes the age of each slot of `keyspace` to `out`, which has SLOTS entries. `map` is the node's
// own map. If `record` is malformed or belongs to another map, the ages are estimated from `map`.
void copy_ages_read(struct slice record, const struct cluster_map *map, uint64_t store_id,
                    uint32_t keyspace, uint32_t *out);

// Updates `record` from the node's map `before` to `next`. Returns whether a complete copy is about
// to be overwritten by a catch-up.
bool copy_ages_advance(struct buf *record, const struct cluster_map *before,
                       const struct cluster_map *next, const struct identity *identity);

#endif
