// The lag note: a record in the store that lists the slots in which this node acknowledges batches
// before it has synced them (rule 82). For each slot it gives the *lag limit*, the number of
// in-sync replicas whose disks may lack a committed write.
//
// Invariants
//  1. The store loses only its last writes. A committed write that a restarted node lacks was
//     therefore acknowledged under the note that the node finds.
//  2. The note changes only while a cluster map has admitted this process.
#ifndef BRUSIO_CORE_STRONG_STORAGE_LAG_NOTE_H
#define BRUSIO_CORE_STRONG_STORAGE_LAG_NOTE_H

#include "core/effect/effects.h"
#include "model/cluster_map.h"

#define NOTE_LAG "lag"

struct lag_note {
    struct buf bytes; // as last read or written; empty if the store has no note
    uint64_t token;   // of the last write
};

// lag_note_release must be called after an error too.
WARN_UNUSED enum err lag_note_load(struct lag_note *note, const struct store *data);
void lag_note_release(struct lag_note *note);

// Makes the note list the slots of `self` that have a lag limit in `map`. NODE_NONE removes it.
void lag_note_update(struct lag_note *note, struct effects *effects, const struct cluster_map *map,
                     node_id self);

// Writes the lag limits of all slots of a keyspace to `out`. Returns false if `bytes` is malformed.
bool lag_note_decode(struct slice bytes, uint32_t keyspace, uint8_t out[SLOTS]);

#endif
