#include "model/chunk.h"

#include "base/zeros.h"

struct chunk_item chunk_piece(struct slice piece, uint64_t offset, bool is_last, uint8_t key[8])
{
    size_t first = 0;
    size_t end = is_last ? piece.length : zeros_trim(piece).length;
    while (first + 1 < end && piece.bytes[first] == 0)
        first++;
    put_be(key, 8, offset + first);
    return (struct chunk_item){.key = slice_of(key, 8),
                               .value = slice_of(piece.bytes + first, end - first)};
}

void chunk_append_header(struct buf *out, const struct chunk_header *header)
{
    buf_append_u8(out, header->is_last);
    buf_append_varint(out, header->position);
    buf_append_u64_be(out, header->series);
    buf_append_u64_be(out, header->seed);
}

void chunk_append_item(struct buf *out, const struct chunk_item *item)
{
    buf_append_u8(out, item->part);
    buf_append_counted(out, item->key);
    buf_append_counted(out, item->value);
}

struct chunk_header chunk_read_header(struct cursor *in)
{
    struct chunk_header header = {.is_last = cursor_varint_max(in, 1) == 1};
    header.position = cursor_varint_max(in, INT64_MAX);
    header.series = cursor_u64_be(in);
    header.seed = cursor_u64_be(in);
    return header;
}

bool chunk_next_item(struct cursor *in, struct chunk_item *out)
{
    if (cursor_left(in) == 0)
        return false;
    out->part = cursor_u8(in);
    out->key = cursor_counted(in);
    out->value = cursor_counted(in);
    return !in->failed;
}

bool chunk_merge(struct buf *out, struct slice first, struct slice second)
{
    struct cursor earlier = cursor_of(first);
    struct cursor later = cursor_of(second);
    struct chunk_header header = chunk_read_header(&earlier);
    struct chunk_header next = chunk_read_header(&later);
    struct cursor items = earlier;
    struct chunk_item item;
    uint64_t end = header.position;
    while (chunk_next_item(&items, &item))
        end++;
    if (items.failed || later.failed || header.is_last || next.series != header.series ||
        next.position != end)
        return false;
    header.is_last = next.is_last;
    chunk_append_header(out, &header);
    buf_append_slice(out, cursor_bytes(&earlier, cursor_left(&earlier)));
    buf_append_slice(out, cursor_bytes(&later, cursor_left(&later)));
    return true;
}
