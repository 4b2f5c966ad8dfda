#include "core/strong/storage/slot_sizes.h"

bool slot_sizes_sum(const struct storage *storage, uint32_t keyspace, const struct slot_set *slots,
                    uint64_t *out)
{
    const struct digests *digests = digests_find(storage, keyspace);
    if (digests != NULL && digests->built == SLOTS && slots == NULL) {
        *out = digests->total_bytes;
        return true;
    }
    uint64_t bytes = 0;
    for (unsigned slot = 0; digests != NULL && slot < digests->built; slot++)
        if (slots == NULL || slot_set_has(slots, slot))
            bytes += digests_slot_bytes(digests, slot);
    *out = bytes;
    return digests != NULL && digests->built == SLOTS;
}

void slot_sizes_correct(struct storage *storage, struct digests *digests, const struct tally *tally)
{
    for (unsigned slot = 0; slot_set_find(&tally->slots, &slot) && slot < digests->built; slot++) {
        int64_t size = tally->of[slot % TALLY_SLOTS].size;
        if (digests->sizes[slot] == size)
            continue;
        digests_set_size(digests, slot, size);
        digests_touch(digests, slot);
        integrity_report(&storage->integrity, INTEGRITY_REWRITTEN, tally->keyspace, slot);
    }
}
