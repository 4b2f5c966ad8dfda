#include "cli/session/batch.h"

#include "base/check.h"
#include "model/value_type.h"

#include <time.h>

enum { ENTRIES_MAX = 512, FULL_BYTES = 1 << 18 };
// Beyond this many items, a collection has so many pages that each item of a merged chunk could
// change another one. That transaction would delay other clients.
enum { MERGED_POSITION_MAX = 1 << 17 };

#define BATCH_BYTES_MAX (FULL_BYTES + VALUE_BYTES_MAX + SNAPSHOT_ENTRY_OVERHEAD_BYTES_MAX)
// A value larger than this is sent in a request of its own.
#define ALONE_BYTES (1u << 20)

void batch_init(struct batch *batch, struct worker_pool *pool)
{
    *batch = (struct batch){.pool = pool};
    buf_init(&batch->entries, BATCH_BYTES_MAX);
}

static bool submit(struct batch *batch)
{
    struct worker_job job = {.number = batch->number, .value = batch->entries};
    bool has_entries = batch->count > 0;
    buf_init(&job.key, 0);
    if (has_entries)
        buf_init(&batch->entries, BATCH_BYTES_MAX);
    batch->count = 0;
    return !has_entries || worker_pool_submit(batch->pool, &job);
}

// Adds the items of a chunk to the pending chunk before it, if both are small. A sparse bitmap has
// up to a thousand such chunks, and each would need a round trip of its own. In a collection that
// is ordered by hash, each would rewrite most of the pages that exist so far.
static bool merge_chunk(struct batch *batch, const struct snapshot_entry *entry)
{
    uint64_t position = snapshot_entry_chunk(entry).position;
    if (position == 0 || position > MERGED_POSITION_MAX || batch->count == 0 ||
        batch->entries.length + entry->value.length >= FULL_BYTES)
        return false;
    struct cursor in = cursor_of(buf_slice(&batch->entries));
    struct snapshot_entry last;
    (void)cursor_bytes(&in, batch->last_offset);
    CHECK(snapshot_entry_next(&in, &last));
    if (last.type != entry->type || !slice_equal(last.key, entry->key))
        return false;
    struct buf chunk;
    buf_init(&chunk, CHUNK_BYTES_MAX);
    bool is_merged = chunk_merge(&chunk, last.value, entry->value);
    if (is_merged) {
        struct snapshot_entry merged = *entry;
        merged.value = buf_slice(&chunk);
        batch->entries.length = batch->last_offset;
        snapshot_entry_append(&batch->entries, &merged);
    }
    buf_release(&chunk);
    return is_merged;
}

static bool append(struct batch *batch, uint64_t number, const struct snapshot_entry *entry)
{
    bool is_large = entry->value.length > ALONE_BYTES;
    bool continues = snapshot_entry_chunk(entry).position > 0;
    if ((is_large || continues || number != batch->number) && !submit(batch))
        return false;
    if (continues)
        worker_pool_wait(batch->pool);
    batch->number = number;
    batch->last_offset = batch->entries.length;
    snapshot_entry_append(&batch->entries, entry);
    return true;
}

bool batch_add(struct batch *batch, uint64_t number, const struct snapshot_entry *entry)
{
    bool is_merged = number == batch->number && merge_chunk(batch, entry);
    if (!is_merged && !append(batch, number, entry))
        return false;
    batch->count++;
    CHECK(!batch->entries.overflown);
    return (batch->count < ENTRIES_MAX && batch->entries.length < FULL_BYTES) || submit(batch);
}

bool batch_end(struct batch *batch)
{
    bool submitted = submit(batch);
    buf_release(&batch->entries);
    return submitted;
}

// Returns the seconds until `time_ms`, rounded up, or 0 if that time has passed.
static uint64_t seconds_until(uint64_t time_ms)
{
    uint64_t now_ms = (uint64_t)time(NULL) * 1000;
    return time_ms <= now_ms ? 0 : (time_ms - now_ms + 999) / 1000;
}

enum err batch_write_one(struct client *client, const char *keyspace, struct slice bytes,
                         const struct kv_condition *condition, uint64_t *written,
                         struct errmsg *detail)
{
    struct cursor in = cursor_of(bytes);
    struct snapshot_entry entry;
    struct kv_outcome outcome;
    CHECK(snapshot_entry_next(&in, &entry));
    uint64_t ttl_s = entry.expiry_ms == 0 ? 0 : seconds_until(entry.expiry_ms);
    *written = entry.expiry_ms == 0 || ttl_s > 0;
    return *written == 0 ? ERR_OK
                         : kv_put_for(client, keyspace, entry.key, entry.value, ttl_s, condition,
                                      &outcome, detail);
}

enum err batch_delete(struct client *client, const char *keyspace, struct slice key,
                      struct errmsg *detail)
{
    struct buf chunk;
    struct buf body;
    uint64_t written;
    if (key_is_valid(key))
        return kv_delete(client, keyspace, key, NULL, detail);
    // This key cannot be part of a URL. Delete it through the batch route instead, where writing an
    // empty list deletes a key.
    buf_init(&chunk, CHUNK_BYTES_MAX);
    buf_init(&body, BATCH_BYTES_MAX);
    chunk_append_header(&chunk, &(struct chunk_header){.is_last = true});
    snapshot_entry_append(&body, &(struct snapshot_entry){
                                     .type = VALUE_LIST, .key = key, .value = buf_slice(&chunk)});
    enum err error = kv_put_many(client, keyspace, buf_slice(&body), &written, detail);
    buf_release(&chunk);
    buf_release(&body);
    return error;
}
