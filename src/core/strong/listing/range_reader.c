#include "core/strong/listing/range_reader.h"

#include "base/limit.h"
#include "core/strong/storage/key_index.h"
#include "core/strong/storage/record_header.h"
#include "core/strong/listing/key_iterator.h"
#include "core/strong/listing/range_page.h"
#include "core/txn/keys.h"
#include "model/value_type.h"

enum { VISITS_MAX = 8192, VISITED_BYTES_MAX = 64 << 20 };

struct reader {
    const struct listings *listings;
    const struct request *request;
    struct prefetch *prefetch;
    struct range_query query;
    struct stamp flushed;
    struct key_position from; // the sort position of the next key to read
    struct key_position end;
    size_t visited_bytes;
    enum err error;
    struct buf entries;
    struct buf assembled; // the key and the value of a paged string
    uint32_t count;
    struct range_page page;
};

// Returns the first KEY_SORTED_BYTES bytes of a key. The index orders all keys by these bytes, but
// may order longer keys by a hash after them (key_position.h).
static struct slice sorted_part(struct slice key)
{
    return slice_of(key.bytes, key.length < KEY_SORTED_BYTES ? key.length : KEY_SORTED_BYTES);
}

static struct slice greater(struct slice a, struct slice b)
{
    return slice_compare(a, b) > 0 ? a : b;
}

// Finds a range of positions that contains all keys that the query asks for.
static void set_bounds(struct reader *reader)
{
    const struct range_query *query = &reader->query;
    struct slice prefix = sorted_part(reader->request->list.prefix);
    struct key_position end;
    key_position_set(&reader->from,
                     greater(query->from, greater(prefix, sorted_part(query->start))));
    key_position_after_prefix(&reader->end, prefix);
    // Keys that share their sorted part with a long end key can lie on either side of it. The range
    // includes them all, and is_requested compares the whole keys.
    if (query->end.length > KEY_SORTED_BYTES)
        key_position_after_prefix(&end, sorted_part(query->end));
    else
        key_position_set(&end, query->end);
    if (end.length > 0 &&
        slice_compare(key_position_slice(&end), key_position_slice(&reader->end)) < 0)
        reader->end = end;
}

static void find_missing_slots(const struct listings *listings, uint32_t keyspace,
                               struct slot_set *out)
{
    const struct map_keyspace *placement =
        cluster_map_keyspace(&listings->local->agreement->map, keyspace);
    slot_set_clear(out);
    if (local_has_all(listings->local, keyspace))
        return;
    for (unsigned slot = 0; slot < SLOTS; slot++)
        if (!node_set_has(map_keyspace_slot(placement, (uint16_t)slot)->in_sync,
                          listings->local->self))
            slot_set_add(out, slot);
}

static bool is_requested(const struct reader *reader, struct slice key)
{
    const struct range_query *query = &reader->query;
    return slice_begins(key, reader->request->list.prefix) &&
           slice_compare(key, query->start) >= 0 &&
           (query->end.length == 0 || slice_compare(key, query->end) < 0);
}

static enum err read_page(void *context, struct slice name, struct record *out)
{
    const struct tail *tail = &((const struct reader *)context)->listings->storage->tail;
    return tail_read(tail, tail_find(tail, name), name, out);
}

// Reads the value of a paged string. The key is copied first, because it may point into the store.
static bool assemble(struct reader *reader, struct slice head, struct range_entry *entry)
{
    const struct page_source source = {read_page, reader, reader->request->keyspace};
    struct buf *bytes = &reader->assembled;
    buf_clear(bytes);
    buf_append_slice(bytes, entry->key);
    reader->error = paged_string_append(head, &source, bytes);
    reader->visited_bytes += bytes->length;
    struct cursor parts = cursor_of(buf_slice(bytes));
    entry->key = cursor_bytes(&parts, entry->key.length);
    entry->value = cursor_bytes(&parts, cursor_left(&parts));
    return reader->error == ERR_OK;
}

// Reads a key's record, and returns false if the listing must not show it. `out` borrows from
// `name` and from the store.
static bool read_key(struct reader *reader, struct slice name, struct range_entry *out)
{
    const struct tail *tail = &reader->listings->storage->tail;
    struct record record;
    struct slice value;
    store_value_limit *limit = reader->query.with_values ? NULL : record_header_bytes;
    // Assume that the key is listed, so that one pass finds all records that the page needs.
    if (prefetch_record(reader->prefetch, name, limit))
        return true;
    const struct store_mode mode = {.limit = limit};
    enum err error = tail_read_in(tail, tail_find(tail, name), name, &record, &mode);
    if (error != ERR_OK) {
        reader->error = error == ERR_NOT_FOUND ? ERR_OK : error;
        return false;
    }
    reader->visited_bytes +=
        reader->query.with_values ? record.value.length : record_header_bytes(name);
    // An expired key stays in listings until the primary has deleted it (rule 40).
    if (!key_is_visible(&record, reader->flushed, 0) ||
        !store_key_unpack(name, &record, &out->key, &value) || !is_requested(reader, out->key))
        return false;
    out->stamp = record.stamp;
    out->type = value_type_visible(record.type);
    out->value_bytes = paged_string_listed_bytes(record.type, value);
    out->expiry_ms = record.expiry_ms;
    if (reader->query.with_values && record.type == VALUE_STRING)
        out->value = value;
    if (reader->query.with_values && record.type == VALUE_PAGED_STRING &&
        out->value_bytes <= VALUE_BYTES_MAX)
        return assemble(reader, value, out);
    return true;
}

// If the key contains the query's delimiter, replaces its entry with one for the key's prefix up to
// and including the delimiter, like a directory in a file listing.
static void roll_up(const struct range_query *query, struct range_entry *entry)
{
    struct slice text = sorted_part(entry->position);
    struct slice delimiter = query->delimiter;
    if (delimiter.length == 0)
        return;
    for (size_t at = query->delimiter_offset; at + delimiter.length <= text.length; at++) {
        if (memcmp(text.bytes + at, delimiter.bytes, delimiter.length) != 0)
            continue;
        *entry = (struct range_entry){.position = slice_of(text.bytes, at + delimiter.length),
                                      .is_prefix = true};
        return;
    }
}

// Adds a key from the index to the page, unless the listing hides it. Returns false if the page has
// no room for the key. A page thus counts as cut short only if another entry exists, so the client
// never has to fetch an empty last page.
static bool add_indexed_key(struct reader *reader, const struct indexed_key *key)
{
    struct range_entry entry = {.position = key->position};
    struct store_key name;
    key_position_after(&reader->from, key->position);
    key_position_to_record(key->position, reader->request->keyspace, key->slot, &name);
    // This node's copy of a missing slot may be outdated, so another node lists that slot.
    if (slot_set_has(&reader->page.missing, key->slot) ||
        !read_key(reader, store_key_slice(&name), &entry))
        return reader->error == ERR_OK;
    roll_up(&reader->query, &entry);
    if (reader->count == reader->query.limit || reader->entries.length >= RANGE_PAGE_FULL_BYTES) {
        key_position_set(&reader->page.next, entry.position);
        return false;
    }
    range_entry_append(&reader->entries, &entry);
    reader->count++;
    // The entry stands for all keys with this prefix, so the listing continues behind them.
    if (entry.is_prefix)
        key_position_after_prefix(&reader->from, entry.position);
    return true;
}

static void read_entries(struct reader *reader)
{
    struct key_iterator iterator;
    struct indexed_key key;
    key_iterator_init(&iterator, &reader->listings->storage->tail, reader->request->keyspace,
                      key_position_slice(&reader->from), key_position_slice(&reader->end));
    key_position_set_end(&reader->page.next);
    for (unsigned visits = 0; key_iterator_seek(&iterator, key_position_slice(&reader->from), &key);
         visits++) {
        if (LIMIT_REACHED(LISTING_VISITS, visits, VISITS_MAX) ||
            reader->visited_bytes >= VISITED_BYTES_MAX) {
            key_position_set(&reader->page.next, key.position);
            break;
        }
        if (!add_indexed_key(reader, &key))
            break;
    }
    if (iterator.error != ERR_OK)
        reader->error = iterator.error;
    key_iterator_release(&iterator);
}

static bool prefetch_index(struct reader *reader)
{
    uint32_t keyspace = reader->request->keyspace;
    struct index_key first;
    struct index_key end;
    const struct store_span span = {
        .table = STORE_KEY_INDEX,
        .first = index_key_make(&first, keyspace, key_position_slice(&reader->from)),
        .end = index_key_make(&end, keyspace, key_position_slice(&reader->end)),
        .count = reader->query.limit + 1};
    return prefetch_span(reader->prefetch, &span);
}

struct reply range_read(const struct listings *listings, const struct request *request,
                        struct prefetch *prefetch, struct buf *out)
{
    struct reader reader = {.listings = listings,
                            .request = request,
                            .prefetch = prefetch,
                            .flushed = shards_last_flush(listings->replication, request->keyspace)};
    if (!range_query_decode(request->value, &reader.query))
        return (struct reply){.error = ERR_INVALID};
    if (key_index_state(listings->storage, request->keyspace) != KEY_INDEX_READY)
        return (struct reply){.error = ERR_NOT_YET};
    set_bounds(&reader);
    if (prefetch_index(&reader))
        return (struct reply){.error = ERR_BUSY};
    find_missing_slots(listings, request->keyspace, &reader.page.missing);
    buf_init(&reader.entries, RANGE_PAGE_BYTES_MAX);
    buf_init(&reader.assembled, LONG_KEY_BYTES_MAX + VALUE_BYTES_MAX);
    read_entries(&reader);
    buf_release(&reader.assembled);
    reader.page.entries = buf_slice(&reader.entries);
    range_page_encode(out, &reader.page);
    buf_release(&reader.entries);
    return reader.error == ERR_OK ? (struct reply){.value = buf_slice(out)}
                                  : (struct reply){.error = reader.error};
}
