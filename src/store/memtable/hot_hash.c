#include "store/memtable/hot_hash.h"

#include "adapter/os/huge_pages.h"
#include "base/prefetch.h"

enum { CAPACITY_FIRST = 64 };

struct hot_bucket {
    struct hot_entry *entry; // NULL if the bucket is empty
    uint64_t hash;
};

void hot_hash_release(struct hot_hash *index)
{
    huge_pages_free(index->buckets, index->capacity * sizeof index->buckets[0]);
    *index = (struct hot_hash){0};
}

void hot_hash_prefetch(const struct hot_hash *index, uint64_t hash)
{
    if (index->count > 0)
        prefetch_line(&index->buckets[hash & (index->capacity - 1)]);
}

struct hot_entry *hot_hash_guess(const struct hot_hash *index, uint64_t hash)
{
    if (index->count == 0)
        return NULL;
    size_t mask = index->capacity - 1;
    size_t at = hash & mask;
    while (index->buckets[at].entry != NULL && index->buckets[at].hash != hash)
        at = (at + 1) & mask;
    return index->buckets[at].entry;
}

struct hot_entry *hot_hash_find(const struct hot_hash *index, uint64_t hash, struct slice key)
{
    if (index->count == 0)
        return NULL;
    size_t mask = index->capacity - 1;
    for (size_t at = hash & mask; index->buckets[at].entry != NULL; at = (at + 1) & mask) {
        const struct hot_bucket *bucket = &index->buckets[at];
        if (bucket->hash == hash && slice_equal(hot_entry_key(bucket->entry), key))
            return bucket->entry;
    }
    return NULL;
}

static void insert(const struct hot_hash *index, const struct hot_bucket *bucket)
{
    size_t mask = index->capacity - 1;
    size_t at = bucket->hash & mask;
    while (index->buckets[at].entry != NULL)
        at = (at + 1) & mask;
    index->buckets[at] = *bucket;
}

static size_t hot_hash_grow(struct hot_hash *index)
{
    struct hot_hash former = *index;
    index->capacity = former.capacity > 0 ? former.capacity * 2 : CAPACITY_FIRST;
    index->buckets = huge_pages_new(index->capacity * sizeof index->buckets[0]);
    for (size_t i = 0; i < former.capacity; i++)
        if (former.buckets[i].entry != NULL)
            insert(index, &former.buckets[i]);
    huge_pages_free(former.buckets, former.capacity * sizeof former.buckets[0]);
    return (index->capacity - former.capacity) * sizeof index->buckets[0];
}

size_t hot_hash_add(struct hot_hash *index, uint64_t hash, struct hot_entry *entry)
{
    size_t grown = index->count >= index->capacity / 4 * 3 ? hot_hash_grow(index) : 0;
    struct hot_bucket bucket = {.entry = entry, .hash = hash};
    insert(index, &bucket);
    index->count++;
    return grown;
}

struct hot_entry *hot_hash_next(const struct hot_hash *index, size_t *position)
{
    while (*position < index->capacity) {
        struct hot_entry *entry = index->buckets[(*position)++].entry;
        if (entry != NULL)
            return entry;
    }
    return NULL;
}

// Backward-shift deletion: later entries of the probe sequence move into the gap, so that no lookup
// stops early.
void hot_hash_remove(struct hot_hash *index, uint64_t hash, const struct hot_entry *entry)
{
    size_t mask = index->capacity - 1;
    size_t gap = hash & mask;
    while (index->buckets[gap].entry != entry)
        gap = (gap + 1) & mask;
    for (size_t at = (gap + 1) & mask; index->buckets[at].entry != NULL; at = (at + 1) & mask) {
        size_t home = index->buckets[at].hash & mask;
        if (((at - home) & mask) < ((at - gap) & mask))
            continue;
        index->buckets[gap] = index->buckets[at];
        gap = at;
    }
    index->buckets[gap].entry = NULL;
    index->count--;
}
