#include "model/snapshot_entry.h"

enum { CONTENTS_SEED = 1 };

void snapshot_entry_append(struct buf *out, const struct snapshot_entry *entry)
{
    buf_append_varint(out, entry->keyspace);
    buf_append_u8(out, entry->type);
    buf_append_varint(out, entry->expiry_ms);
    buf_append_counted(out, entry->key);
    buf_append_counted(out, entry->value);
}

bool snapshot_entry_next(struct cursor *in, struct snapshot_entry *out)
{
    if (cursor_left(in) == 0)
        return false;
    out->keyspace = (uint32_t)cursor_varint_max(in, UINT32_MAX);
    out->type = cursor_u8(in);
    out->expiry_ms = cursor_varint(in);
    out->key = cursor_counted(in);
    out->value = cursor_counted(in);
    if (out->key.length > LONG_KEY_BYTES_MAX ||
        out->value.length > (out->type == VALUE_STRING ? VALUE_BYTES_MAX : CHUNK_BYTES_MAX))
        in->failed = true;
    return !in->failed;
}

void snapshot_entries_append_if_absent(struct buf *out, struct slice entries)
{
    snapshot_entry_append(out, &(struct snapshot_entry){.type = SNAPSHOT_IF_ABSENT});
    buf_append_slice(out, entries);
}

bool snapshot_entries_take_if_absent(struct slice *entries)
{
    struct cursor in = cursor_of(*entries);
    struct snapshot_entry first;
    if (!snapshot_entry_next(&in, &first) || first.type != SNAPSHOT_IF_ABSENT)
        return false;
    *entries = cursor_bytes(&in, cursor_left(&in));
    return true;
}

struct hash128 snapshot_entry_hash(const struct snapshot_entry *entry)
{
    // The key's hash seeds the value's hash. This avoids concatenating them, and keeps pairs such
    // as ("ab", "c") and ("a", "bc") distinct.
    struct hash128 key = hash128(entry->key, CONTENTS_SEED + entry->type);
    struct hash128 value = hash128(entry->value, key.low ^ entry->expiry_ms);
    return (struct hash128){.high = value.high ^ key.high, .low = value.low};
}

struct chunk_header snapshot_entry_chunk(const struct snapshot_entry *entry)
{
    struct cursor in = cursor_of(entry->value);
    return value_type_has_chunks(entry->type) ? chunk_read_header(&in)
                                              : (struct chunk_header){.is_last = true};
}

struct hash128 snapshot_entry_summand(const struct snapshot_entry *entry)
{
    struct snapshot_entry key = {
        .type = entry->type, .expiry_ms = entry->expiry_ms, .key = entry->key};
    struct cursor in = cursor_of(entry->value);
    struct hash128 sum = {0};
    struct chunk_item item;
    if (!value_type_has_chunks(entry->type))
        return snapshot_entry_hash(entry);
    uint64_t seed = snapshot_entry_hash(&key).low;
    for (uint64_t position = chunk_read_header(&in).position; chunk_next_item(&in, &item);
         position++) {
        uint64_t place = entry->type == VALUE_LIST ? position : item.part;
        struct hash128 hash = hash128(item.value, hash128(item.key, seed + place).low);
        sum.low += hash.low;
        sum.high += hash.high + (sum.low < hash.low);
    }
    return sum;
}
