#include "core/strong/replication/batch_digests.h"

void batch_digests_encode(const struct storage *storage, uint32_t keyspace,
                          const struct slot_set *slots, struct buf *out)
{
    const struct digests *digests = digests_find(storage, keyspace);
    if (digests == NULL || slot_set_is_empty(slots))
        return;
    buf_append_u8(out, TAIL_WRITES_END);
    for (unsigned slot = 0; slot_set_find(slots, &slot) && slot < digests->built; slot++) {
        // An unconfirmed digest may include this node's own damage, which must not spread.
        if (slot_set_has(&digests->unconfirmed, slot))
            continue;
        buf_append_varint(out, slot);
        buf_append_u64_be(out, digests->sums[slot]);
    }
}

void batch_digests_take(struct storage *storage, uint32_t keyspace, const struct slot_set *slots,
                        struct slice bytes)
{
    struct digests *digests = digests_find(storage, keyspace);
    struct cursor in = cursor_of(bytes);
    if (digests == NULL || cursor_u8(&in) != TAIL_WRITES_END)
        return;
    while (cursor_left(&in) > 0) {
        unsigned slot = (unsigned)cursor_varint_max(&in, SLOTS - 1);
        uint64_t sum = cursor_u64_be(&in);
        if (in.failed)
            return;
        if (!slot_set_has(slots, slot))
            continue;
        // The writes are applied, so both nodes should have the same records. The check that
        // follows finds out whether this store does.
        digests->sums[slot] = sum;
        digests_touch(digests, slot);
        slot_set_add(&digests->to_check, slot);
        storage->needs_tick = true;
    }
}
