#include "base/rope.h"

#include "base/check.h"

#include <stdlib.h>

enum { PARTS_FIRST = 16, KEPT_BYTES_MAX = 2 << 20 };

void rope_init(struct rope *rope, size_t own_bytes_max)
{
    *rope = (struct rope){.frozen = NULL};
    buf_init(&rope->own, own_bytes_max);
}

static void release_parts(struct rope *rope)
{
    for (size_t i = 0; i < rope->part_count; i++)
        shared_release(rope->parts[i].bytes.owner);
    rope->part_count = rope->part_bytes = 0;
}

void rope_release(struct rope *rope)
{
    release_parts(rope);
    free(rope->parts);
    if (rope->frozen != NULL)
        shared_release(rope->frozen);
    else
        buf_release(&rope->own);
    rope_init(rope, rope->own.max);
}

void rope_clear(struct rope *rope)
{
    CHECK(rope->frozen == NULL);
    release_parts(rope);
    buf_clear(&rope->own);
    if (rope->own.capacity > KEPT_BYTES_MAX)
        rope_release(rope);
}

void rope_append(struct rope *rope, struct shared_slice bytes)
{
    CHECK(rope->frozen == NULL);
    if (bytes.owner == NULL || bytes.slice.length < ROPE_PART_BYTES_MIN) {
        buf_append_slice(&rope->own, bytes.slice);
        return;
    }
    if (rope->part_count == rope->part_capacity) {
        rope->part_capacity = rope->part_capacity > 0 ? 2 * rope->part_capacity : PARTS_FIRST;
        rope->parts = memory_resize(rope->parts, rope->part_capacity * sizeof *rope->parts);
    }
    (void)shared_retain(bytes.owner);
    rope->parts[rope->part_count++] = (struct rope_part){.at = rope->own.length, .bytes = bytes};
    rope->part_bytes += bytes.slice.length;
}

void rope_append_view(struct rope *rope, struct rope_view view)
{
    while (view.length > 0)
        rope_append(rope, rope_view_next(&view, SIZE_MAX));
}

void rope_freeze(struct rope *rope)
{
    CHECK(rope->frozen == NULL);
    rope->frozen = shared_adopt(rope->own.bytes);
}

const struct rope_part *rope_part_at(const struct rope *rope, size_t at)
{
    size_t first = 0;
    for (size_t end = rope->part_count; first < end;) {
        size_t middle = first + (end - first) / 2;
        if (rope->parts[middle].at < at)
            first = middle + 1;
        else
            end = middle;
    }
    return first < rope->part_count && rope->parts[first].at == at ? &rope->parts[first] : NULL;
}

struct rope_view rope_range(const struct rope *rope, size_t own_at, size_t part_count,
                            size_t length)
{
    CHECK(own_at <= rope->own.length && part_count <= rope->part_count);
    size_t parts_left = rope->part_count - part_count;
    return (struct rope_view){.length = length,
                              .own = rope->own.bytes,
                              .own_owner = rope->frozen,
                              .own_at = own_at,
                              .parts = parts_left > 0 ? &rope->parts[part_count] : NULL,
                              .parts_left = parts_left};
}

static size_t least(size_t one, size_t other)
{
    return one < other ? one : other;
}

static struct shared_slice next_of_part(struct rope_view *view, size_t bytes_max)
{
    struct shared_slice part = view->parts->bytes;
    size_t length = least(part.slice.length - view->skipped, bytes_max);
    struct slice next = slice_of(part.slice.bytes + view->skipped, length);
    view->length -= length;
    view->skipped += length;
    if (view->skipped == part.slice.length) {
        view->parts++;
        view->parts_left--;
        view->skipped = 0;
    }
    return (struct shared_slice){next, part.owner};
}

struct shared_slice rope_view_next(struct rope_view *view, size_t bytes_max)
{
    size_t length = least(view->length, bytes_max);
    if (length == 0)
        return (struct shared_slice){.owner = NULL};
    if (view->parts_left > 0 && view->parts->at == view->own_at)
        return next_of_part(view, length);
    if (view->parts_left > 0)
        length = least(length, view->parts->at - view->own_at);
    struct slice next = slice_of(view->own + view->own_at, length);
    view->length -= length;
    view->own_at += length;
    return (struct shared_slice){next, view->own_owner};
}

struct rope_view rope_view_take(struct rope_view *view, size_t length)
{
    struct rope_view taken = *view;
    CHECK(length <= view->length);
    taken.length = length;
    while (length > 0)
        length -= rope_view_next(view, length).slice.length;
    return taken;
}

void rope_view_copy(struct rope_view view, uint8_t *out)
{
    while (view.length > 0)
        (void)slice_copy_to(&out, rope_view_next(&view, SIZE_MAX).slice);
}

void rope_view_append_to(struct rope_view view, struct buf *out)
{
    uint8_t *room = view.length > 0 ? buf_extend(out, view.length) : NULL;
    if (room != NULL)
        rope_view_copy(view, room);
}
