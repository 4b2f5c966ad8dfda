#include "core/strong/storage/lost_table.h"

#include "base/check.h"

#include <stdlib.h>
#include <string.h>

#define POINTER_BYTES sizeof(struct lost_record *)

void lost_table_release(struct lost_table *table)
{
    for (size_t i = 0; i < table->count; i++)
        free(table->records[i]);
    free((void *)table->records);
}

static uint64_t place_of(struct slice name)
{
    return (uint64_t)store_key_keyspace(name) * SLOTS + store_key_slot(name);
}

// Returns the index of the first record that is not below `place` and `name`.
static size_t lower_bound(const struct lost_table *table, uint64_t place, struct slice name)
{
    size_t low = 0;
    for (size_t high = table->count; low < high;) {
        size_t middle = low + (high - low) / 2;
        struct slice other = lost_name(table->records[middle]);
        if (place_of(other) != place ? place_of(other) < place : slice_compare(other, name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool lost_table_find(const struct lost_table *table, struct slice name, size_t *at)
{
    *at = lower_bound(table, place_of(name), name);
    return *at < table->count && slice_equal(lost_name(table->records[*at]), name);
}

struct lost_record *lost_table_put(struct lost_table *table, struct slice name,
                                   uint64_t fingerprint)
{
    size_t at;
    if (!lost_table_find(table, name, &at)) {
        struct lost_record *lost = memory_zeroed(1, sizeof *lost);
        store_key_copy(&lost->name, name);
        lost->key = lost->name;
        table->records = (struct lost_record **)memory_resize((void *)table->records,
                                                              (table->count + 1) * POINTER_BYTES);
        memmove((void *)&table->records[at + 1], (void *)&table->records[at],
                (table->count++ - at) * POINTER_BYTES);
        table->records[at] = lost;
    }
    // A new fingerprint can match copies that were useless before, so salvage.c searches again.
    if (table->records[at]->fingerprint != fingerprint) {
        table->declarations++;
        table->is_searched = false;
    }
    table->records[at]->fingerprint = fingerprint;
    return table->records[at];
}

bool lost_table_remove(struct lost_table *table, struct slice name)
{
    size_t at;
    if (!lost_table_find(table, name, &at))
        return false;
    free(table->records[at]);
    memmove((void *)&table->records[at], (void *)&table->records[at + 1],
            (--table->count - at) * POINTER_BYTES);
    return true;
}

struct lost_span lost_table_span(const struct lost_table *table, uint32_t keyspace, unsigned slot)
{
    uint64_t place = (uint64_t)keyspace * SLOTS + slot;
    size_t first = lower_bound(table, place, slice_of(NULL, 0));
    size_t end = lower_bound(table, place + 1, slice_of(NULL, 0));
    return first < end ? (struct lost_span){&table->records[first], end - first}
                       : (struct lost_span){NULL, 0};
}

void lost_table_on_map(struct lost_table *table, const struct cluster_map *map)
{
    size_t kept = 0;
    for (size_t i = 0; i < table->count; i++) {
        if (cluster_map_keyspace(map, store_key_keyspace(lost_name(table->records[i]))) != NULL)
            table->records[kept++] = table->records[i];
        else
            free(table->records[i]);
    }
    table->count = kept;
}
