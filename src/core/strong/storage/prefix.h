// The notes from which a store that lost its most recent writes tells how much of each slot it
// still has (rule 28).
#ifndef BRUSIO_CORE_STRONG_STORAGE_PREFIX_H
#define BRUSIO_CORE_STRONG_STORAGE_PREFIX_H

#include "core/strong/storage/storage.h"

// The newest map names this process `self`: notes the slots that it is listed for. Returns
// whether a keyspace that had such a note was deleted.
bool prefix_on_map(struct storage *storage, struct effects *effects, node_id self);
// Notes that a catch-up has completed these slots, before the map lists this node for them.
void prefix_on_caught_up(struct storage *storage, struct effects *effects, uint32_t keyspace,
                         const struct slot_set *slots);
// Like prefix_on_swept, for a slot that has no write on its way to the store.
void prefix_raise_swept(const struct store *data, struct effects *effects, uint32_t keyspace,
                        uint16_t slot, struct stamp greatest);
// Certificates of up to this stamp were swept from a slot.
void prefix_on_swept(const struct storage *storage, struct effects *effects, uint32_t keyspace,
                     uint16_t slot, struct stamp greatest);
// Everything was swept from a slot.
void prefix_forget(struct storage *storage, struct effects *effects, uint32_t keyspace,
                   uint16_t slot);

// A keyspace that this node has been listed for, and that was deleted since; false: there is none.
// As the store shows it.
bool prefix_find_deleted(const struct storage *storage, uint32_t *keyspace);
// Nothing is left of it.
void prefix_forget_keyspace(struct effects *effects, uint32_t keyspace);

// Reads the slots of which the store has a prefix. Leaves `out` empty after an error.
WARN_UNUSED enum err prefix_read_mark(const struct storage *storage, uint32_t keyspace,
                                      struct slot_set *out);
// Reads what prefix_on_swept has noted for each slot. `out` must be zeroed.
void prefix_read_swept(const struct storage *storage, uint32_t keyspace, struct stamp out[SLOTS]);

#endif
