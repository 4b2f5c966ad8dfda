// Decides whether a replica's store can take a batch. A primary checks only its own free space, and
// learns of a replica's full disk with the next heartbeat, which can be too late.
#ifndef BRUSIO_CORE_STRONG_REPLICATION_BATCH_ROOM_H
#define BRUSIO_CORE_STRONG_REPLICATION_BATCH_ROOM_H

#include "core/strong/storage/storage.h"

// Returns whether the store can take a batch that enlarges the records by `growth_bytes`.
bool batch_room_suffices(const struct storage *storage, uint64_t growth_bytes);

// Returns by how much the received `entries` (struct tail_entry) enlarge the records. The result
// is 0 for deletes and pops. This reads the records that the writes replace.
uint64_t batch_room_growth(const struct storage *storage, const struct list *entries);

#endif
