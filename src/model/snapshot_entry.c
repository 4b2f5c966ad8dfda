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
    if (!key_is_valid(out->key) || out->value.length > VALUE_BYTES_MAX)
        in->failed = true;
    return !in->failed;
}

struct hash128 snapshot_entry_hash(const struct snapshot_entry *entry)
{
    // The key's hash seeds the value's hash. This avoids concatenating them, and keeps pairs such
    // as ("ab", "c") and ("a", "bc") distinct.
    struct hash128 key = hash128(entry->key, CONTENTS_SEED + entry->type);
    struct hash128 value = hash128(entry->value, key.low ^ entry->expiry_ms);
    return (struct hash128){.high = value.high ^ key.high, .low = value.low};
}
