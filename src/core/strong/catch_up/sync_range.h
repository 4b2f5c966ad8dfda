// The records of some slots within a range of store keys, as items for set reconciliation.
//
// A range ends after a bounded number of records, so the work of one catch-up step does not depend
// on the size of a slot.
#ifndef BRUSIO_CORE_STRONG_CATCH_UP_SYNC_RANGE_H
#define BRUSIO_CORE_STRONG_CATCH_UP_SYNC_RANGE_H

#include "core/reconcile/riblt.h"
#include "model/cluster_map.h"
#include "model/store_key.h"
#include "port/store.h"
#include "wire/slot_set.h"

#define SYNC_RANGE_ITEMS 32768u

struct range_item {
    struct hash128 hash; // hash of the record's store key and version
    struct stamp stamp;
    uint32_t name_offset;
    uint32_t name_length;
};

struct sync_range {
    struct range_item *items; // in the order of store keys, until sync_range_sort
    size_t count;
    size_t capacity;
    struct buf names;
    struct store_key end; // the first store key after the range
};

// Selects the records that sync_range_list lists for a comparison between two replicas.
struct range_bounds {
    const struct slot_set *slots;
    struct slice first;
    struct slice end;
    size_t items_max;
    uint64_t salt;
    bool hashes_values;
};

// Returns whether a comparison must include the records' values. After a resolved rollback, two
// replicas can have different values with the same version (rule 53).
static inline bool sync_range_needs_values(const struct cluster_map *map)
{
    return map->generation > 0;
}

void sync_range_init(struct sync_range *range);
// Frees the items, and leaves the range empty and usable.
void sync_range_release(struct sync_range *range);

// Lists the records within `bounds`. If a size limit stops the listing early, `range->end` is lower
// than `bounds->end`.
WARN_UNUSED enum err sync_range_list(struct sync_range *range, const struct store *store,
                                     const struct range_bounds *bounds);

// Returns the number of slots in which the range has user keys. The range must not be sorted yet.
size_t sync_range_slot_count(const struct sync_range *range);

// Shortens the range, by dropping the items whose store keys are `end` or greater.
void sync_range_cut(struct sync_range *range, struct slice end);

// sync_range_sort sorts the items by hash, and must be called before sync_range_find.
// sync_range_find returns NULL if no item has the hash.
void sync_range_sort(struct sync_range *range);
const struct range_item *sync_range_find(const struct sync_range *range, struct hash128 hash);

static inline struct slice sync_range_name(const struct sync_range *range,
                                           const struct range_item *item)
{
    return slice_of(range->names.bytes + item->name_offset, item->name_length);
}

#endif
