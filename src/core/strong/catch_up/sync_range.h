// A bounded list of record names and versions: a range of the store for set reconciliation, a part
// of the journal, or the records that one fetch asks for.
#ifndef BRUSIO_CORE_STRONG_CATCH_UP_SYNC_RANGE_H
#define BRUSIO_CORE_STRONG_CATCH_UP_SYNC_RANGE_H

#include "core/reconcile/riblt.h"
#include "core/strong/replication/journal.h"
#include "core/strong/storage/storage.h"

// The first limit applies if one side has no records. The second keeps the computation of a set
// reconciliation within a few milliseconds.
#define SYNC_RANGE_ITEMS 32768u
#define SYNC_COMPARED_ITEMS 8192u

struct range_item {
    struct hash128 hash; // hash of the record's store key and version
    struct stamp stamp;
    uint32_t name_offset;
    uint32_t name_length;
};

struct sync_range {
    struct range_item *items; // in the order in which they were added, until sync_range_sort
    size_t count;
    size_t capacity;
    struct buf names;
    struct store_key end; // the first store key after the range
    size_t prefetched;    // the progress of sync_range_prefetch
    uint64_t ticket;
};

// A listing of the store that is in progress.
struct range_listing {
    struct record_scan scan;
    size_t items_max;
    uint64_t salt;
    size_t bytes;
};

void sync_range_init(struct sync_range *range);

// Frees the items, and leaves the range empty and usable.
void sync_range_release(struct sync_range *range);

// Returns the new item, which is valid until the next one is added.
struct range_item *sync_range_add(struct sync_range *range, struct slice name, struct stamp stamp);

// Performs one step of a listing of the records in `slots`, and returns whether it is finished. If
// a size limit has ended it, `range->end` is lower than the scan's end.
bool sync_range_list(struct sync_range *range, struct range_listing *listing,
                     struct storage *storage, const struct slot_set *slots);

// Adds the journal's entries of `slots` that `node` has missed, from `position` on, up to a limit.
// Returns the position at which to continue, or 0 at the end.
uint64_t sync_range_list_journal(struct sync_range *range, const struct journal *journal,
                                 uint64_t position, node_id node, uint32_t keyspace,
                                 const struct slot_set *slots);

// Continues to bring the items' records into the cache, and returns whether that is finished.
bool sync_range_prefetch(struct sync_range *range, struct background *background);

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
