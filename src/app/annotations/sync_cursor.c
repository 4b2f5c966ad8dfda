#include "app/annotations/sync_cursor.h"

#include "base/base64.h"

enum { FORMAT = 1, DECODED_BYTES_MAX = SYNC_CURSOR_BYTES_MAX / 4 * 3 };

void sync_cursor_release(struct sync_cursor *cursor)
{
    change_cursor_release(&cursor->notes);
    knowledge_release(&cursor->control);
    knowledge_release(&cursor->held);
    knowledge_release(&cursor->awaited);
    *cursor = (struct sync_cursor){0};
}

enum err sync_cursor_format(const struct sync_cursor *cursor, struct buf *out)
{
    struct buf bytes;
    buf_init(&bytes, DECODED_BYTES_MAX);
    buf_append_u8(&bytes, FORMAT);
    buf_append_u64_be(&bytes, cursor->notes.space);
    buf_append_varint(&bytes, cursor->generation);
    buf_append_u64_be(&bytes, cursor->notes.digest);
    knowledge_encode(&bytes, &cursor->notes.seen);
    knowledge_encode(&bytes, &cursor->notes.tentative);
    knowledge_encode(&bytes, &cursor->control);
    knowledge_encode(&bytes, &cursor->held);
    knowledge_encode(&bytes, &cursor->notes.floor);
    if (!knowledge_is_empty(&cursor->awaited)) {
        knowledge_encode(&bytes, &cursor->awaited);
        buf_append_varint(&bytes, cursor->awaited_ms);
    }
    base64_append(out, buf_slice(&bytes));
    enum err error = bytes.overflown || out->overflown ? ERR_TOO_LARGE : ERR_OK;
    buf_release(&bytes);
    return error;
}

static bool decode(struct slice bytes, struct sync_cursor *out)
{
    struct cursor in = cursor_of(bytes);
    if (cursor_u8(&in) != FORMAT)
        return false;
    out->notes.space = cursor_u64_be(&in);
    out->generation = cursor_varint(&in);
    out->notes.digest = cursor_u64_be(&in);
    knowledge_decode(&in, &out->notes.seen);
    knowledge_decode(&in, &out->notes.tentative);
    knowledge_decode(&in, &out->control);
    knowledge_decode(&in, &out->held);
    knowledge_decode(&in, &out->notes.floor);
    if (cursor_left(&in) > 0) {
        knowledge_decode(&in, &out->awaited);
        out->awaited_ms = cursor_varint(&in);
        in.failed |= knowledge_is_empty(&out->awaited);
    }
    return cursor_finish(&in) == ERR_OK;
}

enum err sync_cursor_parse(struct slice text, struct sync_cursor *out)
{
    struct buf bytes;
    *out = (struct sync_cursor){0};
    buf_init(&bytes, DECODED_BYTES_MAX);
    bool is_valid = base64_read(&bytes, text) == ERR_OK && decode(buf_slice(&bytes), out);
    buf_release(&bytes);
    if (!is_valid)
        sync_cursor_release(out);
    return is_valid ? ERR_OK : ERR_INVALID;
}
