// The size of each slot, which every replica keeps for itself.
//
// The size of a key or a page is the length of its name and value, plus a constant for its header
// and its index entries. It does not depend on the storage engine, so all replicas agree on it.
// Expired and flushed keys count until they are removed. System records do not count.
//
// Sizes are stored, built and checked together with the digests (digests.h).
#ifndef BRUSIO_CORE_STRONG_STORAGE_SLOT_SIZES_H
#define BRUSIO_CORE_STRONG_STORAGE_SLOT_SIZES_H

#include "core/strong/storage/storage.h"

#define SIZE_OVERHEAD_BYTES 64

static inline int64_t size_of_record(struct slice name, const struct txn_former *version)
{
    if (!version->exists || store_key_kind(name) == RECORD_SYSTEM)
        return 0;
    return (int64_t)(store_key_name(name).length + version->length + SIZE_OVERHEAD_BYTES);
}

// Returns by how much a write changes the size of its slot.
static inline int64_t size_growth(const struct txn_write *write)
{
    const struct txn_former next = txn_former_of(&write->record);
    return size_of_record(write->name, &next) - size_of_record(write->name, &write->former);
}

// Adds up the sizes of `slots`, or of all slots if that is NULL. Returns false while the digests
// are being built; `out` is then a lower bound.
bool slot_sizes_sum(const struct storage *storage, uint32_t keyspace, const struct slot_set *slots,
                    uint64_t *out);

// Replaces the sizes of a finished tally's slots, which must match their digests.
void slot_sizes_correct(struct storage *storage, struct digests *digests,
                        const struct tally *tally);

#endif
