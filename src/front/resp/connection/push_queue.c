#include "front/resp/connection/push_queue.h"

#include "base/check.h"

#include <stdlib.h>

enum { CAPACITY_FIRST = 4, SLOT_BYTES = sizeof(struct push *) };

struct push {
    size_t *counter;
    size_t references;
    size_t length;
    uint8_t bytes[];
};

struct push *push_new(struct slice bytes, size_t *counter)
{
    CHECK(bytes.length > 0);
    struct push *push = memory_new(sizeof *push + bytes.length);
    *push = (struct push){.counter = counter, .references = 1, .length = bytes.length};
    memcpy(push->bytes, bytes.bytes, bytes.length);
    *counter += sizeof *push + bytes.length;
    return push;
}

void push_release(struct push *push)
{
    if (push == NULL || --push->references > 0)
        return;
    *push->counter -= sizeof *push + push->length;
    free(push);
}

static struct push **slot_at(const struct push_queue *queue, size_t index)
{
    return &queue->ring[(queue->first + index) & (queue->capacity - 1)];
}

static void grow(struct push_queue *queue, size_t *counter)
{
    size_t added = queue->capacity > 0 ? queue->capacity : CAPACITY_FIRST;
    queue->ring = memory_resize(queue->ring, (queue->capacity + added) * SLOT_BYTES);
    memcpy(queue->ring + queue->capacity, queue->ring, queue->first * SLOT_BYTES);
    queue->capacity += added;
    *counter += added * SLOT_BYTES;
}

void push_queue_add(struct push_queue *queue, struct push *push)
{
    if (queue->count == queue->capacity)
        grow(queue, push->counter);
    push->references++;
    *slot_at(queue, queue->count++) = push;
    queue->bytes += push->length;
}

void push_queue_move(struct push_queue *queue, struct push_queue *from)
{
    CHECK(from->consumed == 0);
    for (size_t i = 0; i < from->count; i++)
        push_queue_add(queue, *slot_at(from, i));
    push_queue_clear(from);
}

static struct slice bytes_at(const struct push_queue *queue, size_t index)
{
    const struct push *push = *slot_at(queue, index);
    size_t skipped = index == 0 ? queue->consumed : 0;
    return slice_of(push->bytes + skipped, push->length - skipped);
}

struct slice push_queue_peek(const struct push_queue *queue, uint8_t *scratch, size_t room)
{
    CHECK(queue->count > 0);
    size_t length = 0;
    if (queue->count == 1 || bytes_at(queue, 0).length >= room)
        return bytes_at(queue, 0);
    for (size_t i = 0; i < queue->count && length < room; i++) {
        struct slice next = bytes_at(queue, i);
        size_t copied = next.length < room - length ? next.length : room - length;
        memcpy(scratch + length, next.bytes, copied);
        length += copied;
    }
    return slice_of(scratch, length);
}

static void remove_first(struct push_queue *queue)
{
    struct push *push = *slot_at(queue, 0);
    queue->consumed -= push->length;
    queue->first = (queue->first + 1) & (queue->capacity - 1);
    if (--queue->count == 0) {
        *push->counter -= queue->capacity * SLOT_BYTES;
        free(queue->ring);
        *queue = (struct push_queue){.ring = NULL};
    }
    push_release(push);
}

void push_queue_consume(struct push_queue *queue, size_t bytes)
{
    CHECK(bytes <= queue->bytes);
    queue->bytes -= bytes;
    queue->consumed += bytes;
    while (queue->count > 0 && queue->consumed >= (*slot_at(queue, 0))->length)
        remove_first(queue);
}

void push_queue_drain(struct push_queue *queue, struct buf *out)
{
    for (size_t i = 0; i < queue->count; i++)
        buf_append_slice(out, bytes_at(queue, i));
    push_queue_clear(queue);
}
