#include "core/gossip/sync_record.h"

bool sync_record_set_release(struct sync_record *record, struct slice release)
{
    char text[sizeof record->release] = "";
    for (size_t i = 0; i < release.length; i++) {
        if (i == SYNC_RELEASE_BYTES_MAX || release.bytes[i] <= ' ' || release.bytes[i] > '~')
            return false;
        text[i] = (char)release.bytes[i];
    }
    memcpy(record->release, text, sizeof text);
    return true;
}

void sync_record_encode(struct buf *out, const struct sync_record *record)
{
    buf_append_u64_be(out, record->peer);
    buf_append_u64_be(out, record->space);
    buf_append_varint(out, record->time_ms);
    buf_append_varint(out, record->received);
    buf_append_varint(out, record->unsent);
    buf_append_u8(out, record->is_device);
    buf_append_counted(out, slice_of_text(record->release));
}

bool sync_record_next(struct cursor *in, struct sync_record *out)
{
    if (cursor_left(in) == 0)
        return false;
    out->peer = cursor_u64_be(in);
    out->space = cursor_u64_be(in);
    out->time_ms = cursor_varint_max(in, INT64_MAX);
    out->received = cursor_varint(in);
    out->unsent = cursor_varint_max(in, UINT32_MAX);
    out->is_device = cursor_varint_max(in, 1) == 1;
    if (!sync_record_set_release(out, cursor_counted(in)))
        in->failed = true;
    return !in->failed;
}
