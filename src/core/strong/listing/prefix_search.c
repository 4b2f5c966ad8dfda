#include "core/strong/listing/prefix_search.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/limit.h"
#include "core/strong/storage/key_index.h"

#include <stdlib.h>

enum {
    // The work of one page. The largest search takes about as long as the longest scan.
    ENTRIES_MIN = 256,
    ENTRIES_MAX = 32768,
    // Passing a record in a scan costs this many entries, and a lookup costs this many records.
    ENTRIES_PER_RECORD = 4,
    RECORDS_PER_LOOKUP = 8,
    // A failed search is not repeated for this long.
    COMMON_MS = 1000
};

struct selection {
    const struct prefix_search *search;
    struct found_keys *found; // holds up to twice the wanted keys between two calls of `trim`
    size_t entries_left;
    bool has_failed;
};

static int compare_names(const void *left, const void *right)
{
    return slice_compare(store_key_slice(left), store_key_slice(right));
}

// Keeps the lowest keys, each once.
static void trim(struct selection *selection)
{
    struct found_keys *found = selection->found;
    size_t kept = 0;
    qsort(found->names, found->count, sizeof *found->names, compare_names);
    for (size_t i = 0; i < found->count; i++)
        if (kept == 0 || compare_names(&found->names[kept - 1], &found->names[i]) != 0)
            found->names[kept++] = found->names[i];
    found->has_more |= kept > selection->search->wanted;
    found->count = kept < selection->search->wanted ? kept : selection->search->wanted;
}

static void consider(struct selection *selection, struct slice name)
{
    const struct prefix_search *search = selection->search;
    struct found_keys *found = selection->found;
    // Once a trim has dropped keys, only a key below the last wanted one can be in the result.
    struct slice end =
        found->has_more ? store_key_slice(&found->names[search->wanted - 1]) : search->end;
    if (slice_compare(name, search->after) <= 0 || slice_compare(name, end) >= 0)
        return;
    store_key_copy(&found->names[found->count++], name);
    if (found->count == 2 * search->wanted)
        trim(selection);
}

// Removed entries count too, because a prefix is often deleted as a whole.
static bool count_entry(void *context, struct slice key)
{
    struct selection *selection = context;
    (void)key;
    selection->has_failed = selection->entries_left-- == 0;
    return !selection->has_failed;
}

static bool visit_entry(void *context, struct slice key, struct slice value)
{
    struct selection *selection = context;
    struct indexed_key entry;
    struct store_key name;
    selection->has_failed = !key_index_parse(key, value, &entry);
    if (selection->has_failed)
        return false;
    key_position_to_record(entry.position, selection->search->keyspace, entry.slot, &name);
    consider(selection, store_key_slice(&name));
    return count_entry(selection, key);
}

// The store may not have the entries of these writes yet.
static void consider_tail(struct selection *selection, const struct tail *tail, struct slice prefix)
{
    for (struct table_node *node = table_first(&tail->entries); node != NULL;
         node = table_next(&tail->entries, node)) {
        struct slice name = LIST_ITEM(node, struct tail_entry, node)->write.name;
        // The keys of other keyspaces lie outside the range that `consider` accepts.
        if (store_key_kind(name) == RECORD_KEY &&
            slice_begins(key_position_of_record(name), prefix))
            consider(selection, name);
    }
}

// A listing of `entries` keys searches entries / wanted times, and looks up each key.
static bool is_scan_cheaper(const struct prefix_search *search, uint64_t entries)
{
    bool searches_cost_more =
        entries * entries / search->wanted > search->all_keys * ENTRIES_PER_RECORD;
    bool one_search_costs_more = entries > search->range_keys * ENTRIES_PER_RECORD;
    bool lookups_cost_more = entries * RECORDS_PER_LOOKUP > search->all_keys;
    return searches_cost_more || one_search_costs_more || lookups_cost_more;
}

// Returns how many index entries a search may read before a scan of the records is the better way.
static size_t affordable_entries(const struct prefix_search *search)
{
    uint64_t entries = ENTRIES_MAX;
    while (entries > ENTRIES_MIN && is_scan_cheaper(search, entries))
        entries = entries * 3 / 4;
    return LIMIT(LISTING_VISITS, (size_t)entries);
}

static enum err read_index(const struct storage *storage, struct selection *selection,
                           struct slice prefix, struct prefetch *prefetch)
{
    const struct store *store = storage->data;
    uint32_t keyspace = selection->search->keyspace;
    struct key_position end;
    struct index_key bounds[2];
    key_position_after_prefix(&end, prefix);
    const struct store_span span = {
        .table = STORE_KEY_INDEX,
        .first = index_key_make(&bounds[0], keyspace, prefix),
        .end = index_key_make(&bounds[1], keyspace, key_position_slice(&end)),
        .count = (uint32_t)selection->entries_left + 1};
    const struct store_mode mode = {.skipped = count_entry,
                                    .avoids_disk = prefetch_may_wait(prefetch)};
    enum err error = store->ops->scan(store->self, span.table, span.first, span.end, visit_entry,
                                      selection, &mode);
    if (error == ERR_BUSY)
        prefetch_start(prefetch, &span);
    return error;
}

enum err prefix_search_run(struct listings *listings, const struct prefix_search *search,
                           struct prefetch *prefetch, struct found_keys *out)
{
    struct slice prefix = search->prefix;
    uint64_t hash = hash64(prefix, search->keyspace);
    struct common_prefix *common = &listings->common_prefixes[hash % COMMON_PREFIXES_MAX];
    *out = (struct found_keys){0};
    CHECK(search->wanted > 0);
    if (!key_index_is_complete(listings->storage, search->keyspace) ||
        (common->hash == hash && search->now_ms < common->until_ms))
        return ERR_UNAVAILABLE;
    // The index is sorted only by this many bytes. The listing compares each key's whole prefix.
    prefix.length = prefix.length < KEY_SORTED_BYTES ? prefix.length : KEY_SORTED_BYTES;
    out->names = memory_new(2 * search->wanted * sizeof *out->names);
    struct selection selection = {search, out, .entries_left = affordable_entries(search)};
    enum err error = read_index(listings->storage, &selection, prefix, prefetch);
    if (error == ERR_BUSY)
        return ERR_BUSY;
    if (error != ERR_OK || selection.has_failed) {
        *common = (struct common_prefix){hash, search->now_ms + COMMON_MS};
        return ERR_UNAVAILABLE;
    }
    consider_tail(&selection, &listings->storage->tail, prefix);
    trim(&selection);
    return ERR_OK;
}
