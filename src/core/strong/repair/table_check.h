// Verifies the checksums of the tables other than STORE_RECORDS, and removes the damaged pairs that
// can be restored from other data. Replaces the stored digests and key counts with those in memory.
#ifndef BRUSIO_CORE_STRONG_REPAIR_TABLE_CHECK_H
#define BRUSIO_CORE_STRONG_REPAIR_TABLE_CHECK_H

#include "core/strong/storage/storage.h"

struct table_check {
    struct table_scan scan;
    uint64_t token;         // the scan waits until this is durable
    uint64_t next_keyspace; // the notes of lower IDs have been replaced
    uint64_t removed;       // index entries; the records must be checked for missing entries again
    uint64_t unrepaired;    // damaged pairs that nothing can restore
    bool has_lost_optimistic; // a pair of an optimistic keyspace was removed
};

void table_check_begin(struct table_check *check, struct effects *effects);

// Continues the check, and returns whether it is finished.
bool table_check_step(struct table_check *check, struct storage *storage, struct effects *effects,
                      struct budget *budget);

#endif
