#include "core/strong/catch_up/sync_range.h"

#include "base/check.h"

#include <stdlib.h>

enum { CAPACITY_FIRST = 64, LISTED_BYTES_MAX = 64 << 20, SEEKS_MAX = 8192 };

void sync_range_init(struct sync_range *range)
{
    *range = (struct sync_range){.count = 0};
    buf_init(&range->names, (size_t)SYNC_RANGE_ITEMS * STORE_KEY_BYTES_MAX);
}

void sync_range_release(struct sync_range *range)
{
    free(range->items);
    buf_release(&range->names);
    sync_range_init(range);
}

struct listing {
    struct sync_range *range;
    const struct range_bounds *bounds;
    size_t bytes;
    // The key at which the scan resumes after skipping unwanted slots, or empty.
    struct store_key resume;
    bool is_damaged;
};

static struct hash128 hash_of(uint64_t salt, struct slice name, struct stamp stamp)
{
    uint8_t bytes[16];
    for (unsigned i = 0; i < 8; i++) {
        bytes[i] = (uint8_t)(stamp.counter >> 8 * i);
        bytes[8 + i] = (uint8_t)(stamp.id >> 8 * i);
    }
    return riblt_item(hash128(name, hash64(slice_of(bytes, sizeof bytes), salt)));
}

static void add_item(struct listing *listing, struct slice name, struct stamp stamp,
                     struct slice value)
{
    struct sync_range *range = listing->range;
    const struct range_bounds *bounds = listing->bounds;
    uint64_t salt = bounds->hashes_values ? hash64(value, bounds->salt) : bounds->salt;
    if (range->count == range->capacity) {
        range->capacity = range->capacity > 0 ? range->capacity * 2 : CAPACITY_FIRST;
        range->items = memory_resize(range->items, range->capacity * sizeof *range->items);
    }
    range->items[range->count++] = (struct range_item){.hash = hash_of(salt, name, stamp),
                                                       .stamp = stamp,
                                                       .name_offset = (uint32_t)range->names.length,
                                                       .name_length = (uint32_t)name.length};
    buf_append_slice(&range->names, name);
}

static bool visit(void *context, struct slice name, struct slice value)
{
    struct listing *listing = context;
    struct record record;
    listing->is_damaged = !store_key_is_valid(name) || record_decode(value, &record) != ERR_OK;
    if (listing->is_damaged)
        return false;
    if (listing->range->count >= listing->bounds->items_max || listing->bytes >= LISTED_BYTES_MAX) {
        store_key_copy(&listing->range->end, name);
        return false;
    }
    unsigned slot = slot_set_next(listing->bounds->slots, store_key_slot(name));
    if (slot != store_key_slot(name)) {
        store_key_of(&listing->resume, store_key_keyspace(name), store_key_kind(name), slot,
                     slice_of(NULL, 0));
        return false;
    }
    listing->bytes += name.length + value.length;
    if (!record.dead)
        add_item(listing, name, record.stamp, value);
    return true;
}

enum err sync_range_list(struct sync_range *range, const struct store *store,
                         const struct range_bounds *bounds)
{
    struct listing listing = {.range = range, .bounds = bounds};
    struct store_key first;
    enum err error = ERR_OK;
    sync_range_release(range);
    store_key_copy(&range->end, bounds->end);
    store_key_copy(&first, bounds->first);
    for (unsigned seeks = 0; error == ERR_OK && first.length > 0 &&
                             slice_compare(store_key_slice(&first), bounds->end) < 0;
         seeks++) {
        if (seeks == SEEKS_MAX) {
            range->end = first;
            break;
        }
        listing.resume.length = 0;
        error = store->ops->scan(store->self, STORE_RECORDS, store_key_slice(&first), bounds->end,
                                 visit, &listing);
        store_key_copy(&first, store_key_slice(&listing.resume));
    }
    return error == ERR_OK && listing.is_damaged ? ERR_CORRUPT : error;
}

size_t sync_range_slot_count(const struct sync_range *range)
{
    size_t count = 0;
    unsigned last = SLOTS;
    for (size_t i = 0; i < range->count; i++) {
        struct slice name = sync_range_name(range, &range->items[i]);
        count += store_key_kind(name) == RECORD_KEY && store_key_slot(name) != last;
        last = store_key_slot(name);
    }
    return count;
}

void sync_range_cut(struct sync_range *range, struct slice end)
{
    while (range->count > 0 &&
           slice_compare(sync_range_name(range, &range->items[range->count - 1]), end) >= 0)
        range->count--;
    store_key_copy(&range->end, end);
}

static int compare_items(const void *left, const void *right)
{
    struct hash128 a = ((const struct range_item *)left)->hash;
    struct hash128 b = ((const struct range_item *)right)->hash;
    if (a.high != b.high)
        return a.high < b.high ? -1 : 1;
    return (a.low > b.low) - (a.low < b.low);
}

void sync_range_sort(struct sync_range *range)
{
    if (range->count > 0)
        qsort(range->items, range->count, sizeof *range->items, compare_items);
}

const struct range_item *sync_range_find(const struct sync_range *range, struct hash128 hash)
{
    const struct range_item wanted = {.hash = hash};
    if (range->count == 0)
        return NULL;
    return bsearch(&wanted, range->items, range->count, sizeof wanted, compare_items);
}
