// Replicates a change to a head or page of a collection, or to a part or the TTL of a long string,
// as a delta (base/delta.h) from the record that it replaces (rule 69).
//
// Invariants
//  1. A delta exists only in the first transmission of a batch to the in-sync replicas, and in the
//     WAL. The tail always has the whole record.
//  2. A replica accepts a delta only if it has the base's version and the result has the primary's
//     checksum.
#ifndef BRUSIO_CORE_STRONG_REPLICATION_RECORD_DELTA_H
#define BRUSIO_CORE_STRONG_REPLICATION_RECORD_DELTA_H

#include "core/strong/storage/storage.h"

// For a shorter record, reading the base would cost a replica more than the delta saves.
#define RECORD_DELTA_BYTES_MIN 256u
// A string whose TTL changes must be this many times as long, because its base need not be in
// memory.
#define STRING_DELTA_FACTOR 32u
// A longer string is paged when a part of it changes, so its last write has replaced all of it.
#define EDITED_STRING_BYTES_MAX (32u << 10)
// A base is warm for this long after it was written. A replica might have to read an older one from
// its disk.
#define RECORD_DELTA_WARM_US (UINT64_C(10) * 1000 * 1000)
// Limits the deltas of a batch, and thus the disk reads for which its acknowledgment can wait.
#define RECORD_DELTAS_MAX 2048u

// Sets `entry->delta` and returns true if a delta is worthwhile. `bytes_min` is
// RECORD_DELTA_BYTES_MIN, except in tests. The entry must be queued for the store next. The delta
// points into `scratch`.
bool record_delta_make(struct storage *storage, struct tail_entry *entry, size_t bytes_min,
                       uint64_t now_us, struct buf *scratch);

// Computes the record of each entry in the list that has a delta. Returns ERR_INVALID if a base is
// missing, damaged or different. If `ticket` is not NULL and bases are not in memory, fetches them
// (background_fetch) and returns ERR_BUSY.
WARN_UNUSED enum err record_deltas_apply(struct storage *storage, struct list *entries,
                                         uint64_t *ticket);

#endif
