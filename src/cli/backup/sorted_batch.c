#include "cli/backup/sorted_batch.h"

#include "base/check.h"
#include "base/prefetch.h"

#include <stdlib.h>

enum { SORTED_BYTES = 32 << 20, SORTED_VALUE_BYTES_MAX = 4 << 10 };
// In sorted order, each entry is a cache miss.
enum { PREFETCH_DISTANCE = 8, PREFETCH_BYTES = 256 };

struct place {
    uint32_t rank; // by database and slot
    uint32_t offset;
};

void sorted_batch_init(struct sorted_batch *sorted, struct batch *batch)
{
    sorted->batch = batch;
    buf_init(&sorted->entries, SIZE_MAX);
    buf_init(&sorted->places, SIZE_MAX);
}

static int order_places(const void *a, const void *b)
{
    const struct place *first = a;
    const struct place *second = b;
    return (first->rank > second->rank) - (first->rank < second->rank);
}

static bool pass_on(struct sorted_batch *sorted)
{
    struct place *places = (void *)sorted->places.bytes;
    size_t count = sorted->places.length / sizeof *places;
    bool is_accepted = true;
    if (count > 0)
        qsort(places, count, sizeof *places, order_places);
    for (size_t i = 0; i < count && is_accepted; i++) {
        struct cursor in = cursor_of(buf_slice(&sorted->entries));
        struct snapshot_entry entry;
        if (i + PREFETCH_DISTANCE < count)
            prefetch(sorted->entries.bytes + places[i + PREFETCH_DISTANCE].offset, PREFETCH_BYTES);
        (void)cursor_bytes(&in, places[i].offset);
        CHECK(snapshot_entry_next(&in, &entry));
        is_accepted = batch_add(sorted->batch, entry.keyspace, &entry);
    }
    buf_clear(&sorted->entries);
    buf_clear(&sorted->places);
    return is_accepted;
}

bool sorted_batch_add(struct sorted_batch *sorted, const struct snapshot_entry *entry)
{
    struct chunk_header chunk = snapshot_entry_chunk(entry);
    if (chunk.position > 0 || !chunk.is_last || entry->value.length > SORTED_VALUE_BYTES_MAX)
        return batch_add(sorted->batch, entry->keyspace, entry);
    const struct place place = {entry->keyspace * SLOTS + slot_of_key(entry->key),
                                (uint32_t)sorted->entries.length};
    buf_append(&sorted->places, &place, sizeof place);
    snapshot_entry_append(&sorted->entries, entry);
    return sorted->entries.length + sorted->places.length < SORTED_BYTES || pass_on(sorted);
}

void sorted_batch_end(struct sorted_batch *sorted)
{
    (void)pass_on(sorted);
    buf_release(&sorted->entries);
    buf_release(&sorted->places);
}
