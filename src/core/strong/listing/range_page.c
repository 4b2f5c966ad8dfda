#include "core/strong/listing/range_page.h"

static struct slice decode_bytes(struct cursor *in, size_t length_max)
{
    return cursor_bytes(in, (size_t)cursor_varint_max(in, length_max));
}

static bool decode_flag(struct cursor *in)
{
    return cursor_varint_max(in, 1) == 1;
}

void range_query_encode(struct buf *out, const struct range_query *query)
{
    buf_append_counted(out, query->start);
    buf_append_counted(out, query->end);
    buf_append_counted(out, query->delimiter);
    buf_append_varint(out, query->delimiter_offset);
    buf_append_counted(out, query->from);
    buf_append_varint(out, query->limit);
    buf_append_u8(out, query->with_values);
}

bool range_query_decode(struct slice bytes, struct range_query *out)
{
    struct cursor in = cursor_of(bytes);
    out->start = decode_bytes(&in, KEY_BYTES_MAX);
    out->end = decode_bytes(&in, KEY_BYTES_MAX);
    out->delimiter = decode_bytes(&in, KEY_BYTES_MAX);
    out->delimiter_offset = (size_t)cursor_varint_max(&in, KEY_BYTES_MAX);
    out->from = decode_bytes(&in, LONG_NAME_BYTES);
    out->limit = (uint32_t)cursor_varint_max(&in, LIST_LIMIT_MAX);
    out->with_values = decode_flag(&in);
    return cursor_finish(&in) == ERR_OK && out->limit > 0;
}

void range_entry_append(struct buf *out, const struct range_entry *entry)
{
    buf_append_counted(out, entry->position);
    buf_append_u8(out, entry->is_prefix);
    if (entry->is_prefix)
        return;
    buf_append_counted(out, entry->key);
    stamp_encode(out, entry->stamp);
    buf_append_u8(out, entry->type);
    buf_append_varint(out, entry->value_bytes);
    buf_append_varint(out, entry->expiry_ms);
    buf_append_counted(out, entry->value);
}

bool range_entry_next(struct cursor *in, struct range_entry *out)
{
    if (cursor_left(in) == 0)
        return false;
    *out = (struct range_entry){.position = decode_bytes(in, LONG_NAME_BYTES)};
    out->is_prefix = decode_flag(in);
    if (out->is_prefix)
        return !in->failed;
    out->key = decode_bytes(in, LONG_KEY_BYTES_MAX);
    out->stamp = stamp_decode(in);
    out->type = cursor_u8(in);
    out->value_bytes = cursor_varint(in);
    out->expiry_ms = cursor_varint(in);
    out->value = decode_bytes(in, VALUE_BYTES_MAX);
    return !in->failed;
}

void range_page_encode(struct buf *out, const struct range_page *page)
{
    buf_append_counted(out, page->entries);
    buf_append_counted(out, key_position_slice(&page->next));
    slot_set_encode(out, &page->missing);
}

// A page comes from another node, and merging the pages of several nodes relies on their order.
static bool is_sorted(struct slice entries)
{
    struct cursor in = cursor_of(entries);
    struct range_entry entry;
    struct slice previous = slice_of(NULL, 0);
    for (bool is_first = true; range_entry_next(&in, &entry); is_first = false) {
        in.failed |= !is_first && slice_compare(previous, entry.position) >= 0;
        previous = entry.position;
    }
    return !in.failed;
}

bool range_page_decode(struct slice bytes, struct range_page *out)
{
    struct cursor in = cursor_of(bytes);
    out->entries = cursor_counted(&in);
    key_position_set(&out->next, decode_bytes(&in, KEY_POSITION_BYTES_MAX));
    slot_set_decode(&in, &out->missing);
    // Only the position after all keys is longer than a record's name.
    return cursor_finish(&in) == ERR_OK && is_sorted(out->entries) &&
           (out->next.length <= LONG_NAME_BYTES || key_position_is_end(&out->next));
}
