#include "core/strong/listing/key_iterator.h"

#include "base/check.h"

#include <stdlib.h>

// Records cannot be read during a scan of the store, so index entries are fetched in chunks. A
// listing with a delimiter skips all keys that share a prefix, and thus often uses only the first
// entry of a chunk. Each chunk therefore has twice as many entries as were used of the previous
// one.
enum {
    CHUNK_ENTRIES_FIRST = 16,
    CHUNK_ENTRIES_MAX = 128,
    CHUNK_BYTES_MAX = CHUNK_ENTRIES_MAX * (KEY_POSITION_BYTES_MAX + 4)
};

static int compare_positions(const void *left, const void *right)
{
    return slice_compare(((const struct indexed_key *)left)->position,
                         ((const struct indexed_key *)right)->position);
}

static void collect_pending(struct key_iterator *iterator, const struct tail *tail,
                            struct slice first)
{
    iterator->pending = memory_new((tail->entries.count + 1) * sizeof *iterator->pending);
    for (struct table_node *node = table_first(&tail->entries); node != NULL;
         node = table_next(&tail->entries, node)) {
        const struct txn_write *write = &LIST_ITEM(node, struct tail_entry, node)->write;
        if (write->record.dead || store_key_keyspace(write->name) != iterator->keyspace ||
            store_key_kind(write->name) != RECORD_KEY)
            continue;
        struct slice position = key_position_of_record(write->name);
        if (slice_compare(position, first) >= 0 && slice_compare(position, iterator->end) < 0)
            iterator->pending[iterator->pending_count++] =
                (struct indexed_key){position, store_key_slot(write->name)};
    }
    qsort(iterator->pending, iterator->pending_count, sizeof *iterator->pending, compare_positions);
}

void key_iterator_init(struct key_iterator *iterator, const struct tail *tail, uint32_t keyspace,
                       struct slice first, struct slice end)
{
    *iterator = (struct key_iterator){.store = tail->store,
                                      .keyspace = keyspace,
                                      .end = end,
                                      .unread = cursor_of(slice_of(NULL, 0))};
    buf_init(&iterator->chunk, CHUNK_BYTES_MAX);
    collect_pending(iterator, tail, first);
}

void key_iterator_release(struct key_iterator *iterator)
{
    free(iterator->pending);
    buf_release(&iterator->chunk);
}

static bool add_to_chunk(void *context, struct slice key, struct slice value)
{
    struct key_iterator *iterator = context;
    struct indexed_key entry;
    if (!key_index_parse(key, value, &entry)) {
        iterator->error = ERR_CORRUPT;
        return false;
    }
    buf_append_counted(&iterator->chunk, entry.position);
    buf_append_u16_be(&iterator->chunk, entry.slot);
    return --iterator->entries_wanted > 0;
}

static void fetch_chunk(struct key_iterator *iterator, struct slice from)
{
    const struct store *store = iterator->store;
    struct index_key first;
    struct index_key end;
    buf_clear(&iterator->chunk);
    unsigned wanted = iterator->entries_used > 0 ? 2 * iterator->entries_used : CHUNK_ENTRIES_FIRST;
    iterator->entries_wanted = wanted < CHUNK_ENTRIES_MAX ? wanted : CHUNK_ENTRIES_MAX;
    iterator->entries_used = 0;
    enum err error = store->ops->scan(store->self, STORE_KEY_INDEX,
                                      index_key_make(&first, iterator->keyspace, from),
                                      index_key_make(&end, iterator->keyspace, iterator->end),
                                      add_to_chunk, iterator, STORE_PLAIN);
    // Another replica can answer while the scrub restores a damaged entry.
    if (error != ERR_OK)
        iterator->error = error == ERR_CORRUPT ? ERR_RETRY : error;
    // A partial chunk means that the scan reached the end of the range.
    iterator->is_last_chunk = iterator->entries_wanted > 0;
    iterator->unread = cursor_of(buf_slice(&iterator->chunk));
}

static bool seek_in_chunk(struct key_iterator *iterator, struct slice from, struct indexed_key *out)
{
    // `unread` stays in front of the entry that is found, because the next seek may need it again
    // if a pending key comes first.
    for (struct cursor in = iterator->unread; cursor_left(&in) > 0; iterator->unread = in) {
        out->position = cursor_counted(&in);
        out->slot = cursor_u16_be(&in);
        if (slice_compare(out->position, from) >= 0) {
            iterator->entries_used++;
            return true;
        }
    }
    return false;
}

static bool seek_stored(struct key_iterator *iterator, struct slice from, struct indexed_key *out)
{
    if (seek_in_chunk(iterator, from, out))
        return true;
    if (iterator->is_last_chunk)
        return false;
    fetch_chunk(iterator, from);
    return seek_in_chunk(iterator, from, out);
}

// Returns the first key at or after `from` among the writes that the store may not have applied
// yet, or NULL if there is none.
static const struct indexed_key *seek_pending(struct key_iterator *iterator, struct slice from)
{
    for (; iterator->next_pending < iterator->pending_count; iterator->next_pending++)
        if (slice_compare(iterator->pending[iterator->next_pending].position, from) >= 0)
            return &iterator->pending[iterator->next_pending];
    return NULL;
}

bool key_iterator_seek(struct key_iterator *iterator, struct slice from, struct indexed_key *out)
{
    if (slice_compare(from, iterator->end) >= 0)
        return false;
    bool is_stored = seek_stored(iterator, from, out);
    const struct indexed_key *pending = seek_pending(iterator, from);
    if (pending != NULL && (!is_stored || compare_positions(pending, out) < 0))
        *out = *pending;
    return iterator->error == ERR_OK && (is_stored || pending != NULL);
}
