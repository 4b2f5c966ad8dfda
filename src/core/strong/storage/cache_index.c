#include "core/strong/storage/cache_index.h"

#include "base/check.h"

#include <stdlib.h>

enum { CAPACITY_FIRST = 4 };

struct cache_slot {
    uint64_t hash;
    struct cached_record *record; // NULL if the slot is empty
};

void cache_index_release(struct cache_index *index)
{
    for (size_t i = 0; i < CACHE_INDEX_PARTITIONS; i++)
        free(index->partitions[i].slots);
}

static size_t partition_of(uint64_t hash)
{
    return (hash >> 32) % CACHE_INDEX_PARTITIONS;
}

// Returns the slot that has the hash, or else the empty slot for it.
static size_t probe(const struct cache_partition *partition, uint64_t hash)
{
    size_t mask = partition->capacity - 1;
    size_t at = hash & mask;
    while (partition->slots[at].record != NULL && partition->slots[at].hash != hash)
        at = (at + 1) & mask;
    return at;
}

struct cached_record *cache_index_find(const struct cache_index *index, uint64_t hash)
{
    const struct cache_partition *partition = &index->partitions[partition_of(hash)];
    return partition->count > 0 ? partition->slots[probe(partition, hash)].record : NULL;
}

void cache_index_prefetch(const struct cache_index *index, uint64_t hash)
{
    const struct cache_partition *partition = &index->partitions[partition_of(hash)];
    if (partition->count > 0)
        __builtin_prefetch(&partition->slots[hash & (partition->capacity - 1)]);
}

static void grow(struct cache_partition *partition)
{
    const struct cache_partition old = *partition;
    partition->capacity = old.capacity > 0 ? 2 * old.capacity : CAPACITY_FIRST;
    partition->slots = memory_zeroed(partition->capacity, sizeof *partition->slots);
    for (size_t i = 0; i < old.capacity; i++)
        if (old.slots[i].record != NULL)
            partition->slots[probe(partition, old.slots[i].hash)] = old.slots[i];
    free(old.slots);
}

void cache_index_add(struct cache_index *index, uint64_t hash, struct cached_record *record)
{
    struct cache_partition *partition = &index->partitions[partition_of(hash)];
    if (++partition->count > partition->capacity / 4 * 3)
        grow(partition);
    partition->slots[probe(partition, hash)] = (struct cache_slot){hash, record};
}

// The rest of the probe sequence is inserted again, so that no lookup stops at the gap.
void cache_index_remove(struct cache_index *index, uint64_t hash)
{
    struct cache_partition *partition = &index->partitions[partition_of(hash)];
    size_t mask = partition->capacity - 1;
    size_t gap = probe(partition, hash);
    CHECK(partition->slots[gap].record != NULL);
    partition->slots[gap].record = NULL;
    partition->count--;
    for (size_t at = (gap + 1) & mask; partition->slots[at].record != NULL; at = (at + 1) & mask) {
        const struct cache_slot moved = partition->slots[at];
        partition->slots[at].record = NULL;
        partition->slots[probe(partition, moved.hash)] = moved;
    }
}
