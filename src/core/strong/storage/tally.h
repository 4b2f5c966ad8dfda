// Adds up the stored records of some slots, for a comparison with their digests and key counts.
//
// Invariant: a tally covers exactly the records that its scan has passed, with every later write to
// them applied. Writes therefore continue while it runs.
#ifndef BRUSIO_CORE_STRONG_STORAGE_TALLY_H
#define BRUSIO_CORE_STRONG_STORAGE_TALLY_H

#include "core/strong/storage/digests.h"
#include "core/strong/storage/lost_table.h"
#include "core/strong/storage/record_scan.h"

// The slots of one tally lie in one aligned window of this size.
#define TALLY_SLOTS (SLOTS / 16u)

struct slot_tally {
    uint64_t sum;
    int64_t size;
    uint32_t keys;
    uint32_t expiring;
    uint32_t lost;
};

struct tally {
    bool is_running;
    uint32_t keyspace;
    struct slot_set slots;
    struct stamp flushed; // keys with a lower version are not counted as keys
    struct record_scan scan;
    struct slot_tally of[TALLY_SLOTS]; // by slot % TALLY_SLOTS
};

// Begins a tally of the slots from `first` to the end of its window that are in `slots`, which may
// be NULL for all slots.
void tally_begin(struct tally *tally, uint32_t keyspace, const struct slot_set *slots,
                 unsigned first, struct stamp flushed);

// Adds a record if `sign` is 1, and subtracts it if it is -1.
void tally_count(struct tally *tally, struct slice name, const struct txn_former *version,
                 int sign);

// Must be called for every record that is queued for the store.
void tally_on_write(struct tally *tally, const struct txn_write *write);

// Removes the slot of a record that could not be read, because its sum may be wrong.
void tally_drop(struct tally *tally, struct slice name);

#endif
