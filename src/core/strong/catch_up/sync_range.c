#include "core/strong/catch_up/sync_range.h"

#include "base/check.h"

#include <stdlib.h>

enum {
    CAPACITY_FIRST = 64,
    LISTED_BYTES_MAX = 64 << 20,
    JOURNAL_VISITS_MAX = 65536,
    // Requests wait behind these in the store's queue.
    PREFETCHES_MAX = 32
};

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

// The hash covers the version, so two versions of one record are different items.
static struct hash128 hash_of(uint64_t salt, struct slice name, struct stamp stamp)
{
    uint8_t bytes[16];
    for (unsigned i = 0; i < 8; i++) {
        bytes[i] = (uint8_t)(stamp.counter >> 8 * i);
        bytes[8 + i] = (uint8_t)(stamp.id >> 8 * i);
    }
    return riblt_item(hash128(name, hash64(slice_of(bytes, sizeof bytes), salt)));
}

struct range_item *sync_range_add(struct sync_range *range, struct slice name, struct stamp stamp)
{
    if (range->count == range->capacity) {
        range->capacity = range->capacity > 0 ? range->capacity * 2 : CAPACITY_FIRST;
        range->items = memory_resize(range->items, range->capacity * sizeof *range->items);
    }
    range->items[range->count] = (struct range_item){.stamp = stamp,
                                                     .name_offset = (uint32_t)range->names.length,
                                                     .name_length = (uint32_t)name.length};
    buf_append_slice(&range->names, name);
    return &range->items[range->count++];
}

struct step {
    struct sync_range *range;
    struct range_listing *listing;
    bool hashes_values;
};

static bool visit(void *context, struct slice name, const struct record *record, struct slice bytes)
{
    const struct step *step = context;
    struct range_listing *listing = step->listing;
    if (step->range->count >= listing->items_max || listing->bytes >= LISTED_BYTES_MAX)
        return false;
    listing->bytes += name.length + bytes.length;
    // The values then enter the hash through its salt. Stored tombstones are left out, because
    // only some replicas may have them (cleanup/migration.h).
    uint64_t salt = step->hashes_values ? hash64(bytes, listing->salt) : listing->salt;
    if (!record->dead)
        sync_range_add(step->range, name, record->stamp)->hash = hash_of(salt, name, record->stamp);
    return true;
}

bool sync_range_list(struct sync_range *range, struct range_listing *listing,
                     struct storage *storage, const struct slot_set *slots)
{
    // After a resolved rollback, two replicas can have different values with the same version
    // (rule 53).
    struct step step = {range, listing, storage->local->agreement->map.generation > 0};
    const struct record_visitor visitor = {.slots = slots, .stored = visit, .context = &step};
    struct budget budget = budget_begin(storage->local->progress);
    enum scan_result result = record_scan_step(&listing->scan, storage, &visitor, &budget);
    if (result != SCAN_FINISHED && result != SCAN_STOPPED)
        return false;
    store_key_copy(&range->end, record_scan_position(&listing->scan));
    return true;
}

uint64_t sync_range_list_journal(struct sync_range *range, const struct journal *journal,
                                 uint64_t position, node_id node, uint32_t keyspace,
                                 const struct slot_set *slots)
{
    for (unsigned visits = 0; visits < JOURNAL_VISITS_MAX && range->count < SYNC_COMPARED_ITEMS;
         visits++) {
        const struct journal_entry *entry = journal_at(journal, position++);
        if (entry == NULL)
            return 0;
        if (node_set_has(entry->missed_by, node) && store_key_keyspace(entry->name) == keyspace &&
            slot_set_has(slots, store_key_slot(entry->name)))
            (void)sync_range_add(range, entry->name, entry->version);
    }
    return position;
}

bool sync_range_prefetch(struct sync_range *range, struct background *background)
{
    uint64_t limit = background->fetches_started + PREFETCHES_MAX;
    if (!background_is_ready(background, range->ticket))
        return false;
    while (range->prefetched < range->count && background->fetches_started < limit) {
        const struct store_span span = {
            .table = STORE_RECORDS,
            .first = sync_range_name(range, &range->items[range->prefetched++])};
        background_fetch_key(background, &span, &range->ticket);
    }
    return background_is_ready(background, range->ticket);
}

size_t sync_range_slot_count(const struct sync_range *range)
{
    size_t count = 0;
    unsigned last = SLOTS;
    for (size_t i = 0; i < range->count; i++) {
        struct slice name = sync_range_name(range, &range->items[i]);
        if (store_key_kind(name) == RECORD_KEY && store_key_slot(name) != last)
            count++;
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
