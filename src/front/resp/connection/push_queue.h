// Push messages that wait to be sent to a client.
//
// A message is stored once, and each receiver's queue holds a reference to it. A broadcast thus
// needs one pointer per receiver, whatever its size.
//
// Invariant: a counter, which all messages and queues of a server share, includes their memory.
#ifndef BRUSIO_FRONT_RESP_CONNECTION_PUSH_QUEUE_H
#define BRUSIO_FRONT_RESP_CONNECTION_PUSH_QUEUE_H

#include "base/buf.h"

struct push;

// Copies the bytes, which must not be empty, and returns one reference. Borrows the counter.
struct push *push_new(struct slice bytes, size_t *counter);
// Accepts NULL.
void push_release(struct push *push);

// A zeroed queue is empty, and an empty queue owns no memory.
struct push_queue {
    struct push **ring;
    size_t capacity;
    size_t first;
    size_t count;
    size_t consumed; // bytes of the first message
    size_t bytes;    // that have not been consumed
};

// Takes a reference of its own.
void push_queue_add(struct push_queue *queue, struct push *push);
// Appends all messages of `from`, none of which may be partly consumed, and empties it.
void push_queue_move(struct push_queue *queue, struct push_queue *from);

// Returns the next bytes: either the rest of the first message, or several messages that were
// copied to `scratch`. Until they are consumed, later results start with the same bytes.
struct slice push_queue_peek(const struct push_queue *queue, uint8_t *scratch, size_t room);
void push_queue_consume(struct push_queue *queue, size_t bytes);

static inline void push_queue_clear(struct push_queue *queue)
{
    push_queue_consume(queue, queue->bytes);
}

// Appends all bytes to `out`, and empties the queue.
void push_queue_drain(struct push_queue *queue, struct buf *out);

#endif
