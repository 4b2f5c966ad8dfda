// Restores the entries of the key index and of the expiry index that a keyspace's records lack.
//
// A superfluous entry needs no check, because every reader of an index also reads the record.
#ifndef BRUSIO_CORE_STRONG_REPAIR_INDEX_CHECK_H
#define BRUSIO_CORE_STRONG_REPAIR_INDEX_CHECK_H

#include "core/strong/catch_up/sync_range.h"

struct index_check {
    struct record_scan scan;
    bool is_scanned;
    struct buf records; // the names and expiry times of those whose entries are being fetched
    uint64_t ticket;
};

// A zeroed struct can be begun and released.
void index_check_begin(struct index_check *check, uint32_t keyspace);
void index_check_release(struct index_check *check);

// Continues the check, and returns whether it is finished.
bool index_check_step(struct index_check *check, struct storage *storage, struct effects *effects,
                      struct budget *budget);

#endif
