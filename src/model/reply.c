#include "model/reply.h"

void list_entry_append(struct buf *out, const struct list_entry *entry)
{
    buf_append_counted(out, entry->key);
    stamp_encode(out, entry->stamp);
    buf_append_varint(out, entry->value_bytes);
}

bool list_entry_next(struct cursor *in, struct list_entry *out)
{
    if (cursor_left(in) == 0)
        return false;
    out->key = cursor_counted(in);
    out->stamp = stamp_decode(in);
    out->value_bytes = cursor_varint(in);
    in->failed |= out->key.length > LONG_KEY_BYTES_MAX;
    return !in->failed;
}

void version_entry_append(struct buf *out, const struct version_entry *entry)
{
    stamp_encode(out, entry->stamp);
    buf_append_u8(out, entry->is_stable);
    buf_append_varint(out, entry->expiry_ms);
    buf_append_counted(out, entry->value);
}

bool version_entry_next(struct cursor *in, struct version_entry *out)
{
    if (cursor_left(in) == 0)
        return false;
    out->stamp = stamp_decode(in);
    uint8_t is_stable = cursor_u8(in);
    out->is_stable = is_stable == 1;
    out->expiry_ms = cursor_varint(in);
    out->value = cursor_counted(in);
    in->failed |= is_stable > 1 || out->value.length > VALUE_BYTES_MAX;
    return !in->failed;
}

void scan_entry_append(struct buf *out, const struct scan_entry *entry)
{
    buf_append_counted(out, entry->key);
    buf_append_counted(out, entry->versions);
    buf_append_counted(out, entry->operation);
}

bool scan_entry_next(struct cursor *in, struct scan_entry *out)
{
    if (cursor_left(in) == 0)
        return false;
    out->key = cursor_counted(in);
    out->versions = cursor_counted(in);
    out->operation = cursor_counted(in);
    in->failed |= !key_is_valid(out->key);
    return !in->failed;
}

enum err err_at_level(enum err error, uint32_t level)
{
    IF_MADE_UP(if (error == ERR_MADE_UP && level < LEVEL_MADE_UP) return ERR_NOT_FOUND;)
    (void)level;
    return error;
}

void list_cursor_encode(struct buf *out, const struct list_cursor *cursor)
{
    buf_append_varint(out, cursor->slot);
    buf_append_counted(out, cursor->key);
}

struct list_cursor list_cursor_decode(struct cursor *in)
{
    struct list_cursor cursor = {.slot = (uint16_t)cursor_varint_max(in, SLOTS)};
    cursor.key = cursor_counted(in);
    return cursor;
}

void reply_encode(struct buf *out, const struct reply *reply)
{
    buf_append_u8(out, (uint8_t)reply->error);
    buf_append_u8(out, reply->existed);
    stamp_encode(out, reply->stamp);
    buf_append_varint(out, reply->awaited);
    list_cursor_encode(out, &reply->cursor);
    buf_append_counted(out, reply->entries);
    buf_append_u8(out, reply->is_stable);
    buf_append_varint(out, reply->expiry_ms);
    buf_append_varint(out, reply->bundle.operations);
    buf_append_varint(out, reply->bundle.news);
    buf_append_u8(out, reply->bundle.closed);
    buf_append_counted(out, reply->versions);
    buf_append_slice(out, reply->value);
}

enum err reply_decode(struct slice bytes, struct reply *out)
{
    struct cursor in = cursor_of(bytes);
    struct reply reply = {.error = (enum err)cursor_varint_max(&in, ERR_COUNT - 1)};
    reply.existed = cursor_varint_max(&in, 1) == 1;
    reply.stamp = stamp_decode(&in);
    reply.awaited = cursor_varint(&in);
    reply.cursor = list_cursor_decode(&in);
    reply.entries = cursor_counted(&in);
    reply.is_stable = cursor_varint_max(&in, 1) == 1;
    reply.expiry_ms = cursor_varint(&in);
    reply.bundle.operations = cursor_varint(&in);
    reply.bundle.news = cursor_varint(&in);
    reply.bundle.closed = cursor_varint_max(&in, 1) == 1;
    reply.versions = cursor_counted(&in);
    reply.value = cursor_bytes(&in, cursor_left(&in));
    if (cursor_finish(&in) != ERR_OK || reply.value.length > RUN_REPLY_BYTES_MAX ||
        reply.cursor.key.length > LONG_NAME_BYTES)
        return ERR_INVALID;
    *out = reply;
    return ERR_OK;
}
