#include "host/snapshot_fetch.h"

#include "core/tree/page.h"
#include "model/value_type.h"

enum { NUMBER_BYTES = 8, RANGE_PAGES = 2048, SIBLINGS_MAX = 256, REFERENCES_BYTES_MAX = 64 << 10 };

void snapshot_fetch_init(struct snapshot_fetch *fetch)
{
    *fetch = (struct snapshot_fetch){0};
    buf_init(&fetch->references, REFERENCES_BYTES_MAX);
}

void snapshot_fetch_release(struct snapshot_fetch *fetch)
{
    buf_release(&fetch->references);
}

void snapshot_fetch_begin_collection(struct snapshot_fetch *fetch, uint8_t type, struct slice head)
{
    fetch->extent = extent_of_value(type, head);
    fetch->is_tree = type != VALUE_PAGED_STRING;
    fetch->has_missed = false;
}

static bool is_large_tree(const struct snapshot_fetch *fetch)
{
    return fetch->is_tree && fetch->extent.end > RANGE_PAGES;
}

void snapshot_fetch_end_attempt(struct snapshot_fetch *fetch, enum err error)
{
    // A small tree is fetched from its first page on, and the store fetches a long range only in
    // part. Its attempts can therefore stop at the same page although the cache has lost nothing.
    // An attempt that stops at an earlier page always proves a loss.
    bool is_small_tree = fetch->is_tree && !is_large_tree(fetch);
    bool has_read_more = fetch->page_reads > fetch->most_page_reads;
    bool has_lost_pages = fetch->page_reads < fetch->most_page_reads;
    if (error == ERR_BUSY) {
        fetch_retry_add_miss(&fetch->retry, is_small_tree ? !has_lost_pages : has_read_more);
        fetch->most_page_reads = has_read_more ? fetch->page_reads : fetch->most_page_reads;
    } else {
        fetch->retry = (struct fetch_retry){0};
        fetch->most_page_reads = 0;
    }
    fetch->page_reads = 0;
    buf_clear(&fetch->references);
}

// Returns the range that a miss of the page `name` fetches. It borrows from `name` and `end`.
static struct store_span range_around(struct snapshot_fetch *fetch, struct slice name,
                                      struct store_key *end)
{
    uint32_t keyspace = store_key_keyspace(name);
    struct store_span span = {.table = STORE_RECORDS, .first = name, .count = RANGE_PAGES};
    if (memcmp(fetch->fetched_slot, name.bytes, STORE_KEY_PREFIX_BYTES) != 0) {
        memcpy(fetch->fetched_slot, name.bytes, STORE_KEY_PREFIX_BYTES);
        span.first.length = STORE_KEY_PREFIX_BYTES;
        store_key_of(end, keyspace, RECORD_PAGE, SLOTS, slice_of(NULL, 0));
    } else {
        if (fetch->is_tree)
            span.first.length = STORE_KEY_PREFIX_BYTES + EXTENT_ID_BYTES;
        extent_page_name_in(end, keyspace, &fetch->extent, store_key_slot(name), UINT64_MAX);
    }
    span.end = store_key_slice(end);
    return span;
}

// Fetches the page `name`, and the pages that its parent lists after it.
static void fetch_siblings(const struct snapshot_fetch *fetch, struct background *background,
                           struct slice name, uint64_t *ticket)
{
    struct cursor in = cursor_of(buf_slice(&fetch->references));
    struct store_span span = {.table = STORE_RECORDS, .first = name};
    background_fetch(background, &span, ticket);
    while (cursor_left(&in) >= NUMBER_BYTES && cursor_u64_be(&in) != extent_page_number(name))
        continue;
    for (unsigned i = 0; i < SIBLINGS_MAX && cursor_left(&in) >= NUMBER_BYTES; i++) {
        struct store_key sibling;
        extent_page_name(&sibling, store_key_keyspace(name), &fetch->extent, cursor_u64_be(&in));
        span.first = store_key_slice(&sibling);
        background_fetch(background, &span, ticket);
    }
}

static void start_fetches(struct snapshot_fetch *fetch, struct background *background,
                          struct slice name, uint64_t *ticket)
{
    struct store_key end;
    fetch->has_missed = true;
    if (is_large_tree(fetch)) {
        fetch_siblings(fetch, background, name, ticket);
    } else {
        const struct store_span span = range_around(fetch, name, &end);
        background_fetch(background, &span, ticket);
    }
}

// The references are only hints, so a malformed page is left for the tree to report.
static void note_references(struct snapshot_fetch *fetch, struct slice name, struct slice value)
{
    struct page page;
    if (fetch->has_missed && is_large_tree(fetch) && !extent_is_blob(extent_page_number(name)) &&
        page_decode(value, &page))
        (void)page_list_references(&page, 0, page.count, &fetch->references);
}

enum err snapshot_fetch_get(struct snapshot_fetch *fetch, struct snapshot_view *view,
                            struct background *background, struct slice name, struct record *out)
{
    bool is_page = store_key_kind(name) == RECORD_PAGE;
    struct slice value;
    if (is_page)
        fetch->page_reads++;
    const struct store_mode mode = {.avoids_disk =
                                        is_page && fetch_retry_avoids_disk(&fetch->retry)};
    enum err error = snapshot_view_get(view, background->store, name, &value, &mode);
    if (error == ERR_BUSY)
        start_fetches(fetch, background, name, &view->scan.ticket);
    if (error != ERR_OK)
        return error;
    if (record_decode(value, out) != ERR_OK || out->type == VALUE_LOST)
        return ERR_CORRUPT;
    if (is_page)
        note_references(fetch, name, out->value);
    return out->dead ? ERR_NOT_FOUND : ERR_OK;
}
