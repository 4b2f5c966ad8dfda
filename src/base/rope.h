// A sequence of bytes that refers to large shared slices instead of copying them. Messages and WAL
// records are ropes, so a value reaches the socket and the file from the memory that already has
// it.
//
// Encoders append to the buffer `own` directly, and check `own.overflown` as for any buffer.
//
// Invariants
//  1. The rope's bytes are those of `own`, with each part inserted at its offset `at`. Parts are
//     ordered by `at`, and none is empty.
//  2. The rope holds one reference for each part.
//  3. A frozen rope does not change until it is released.
#ifndef BRUSIO_BASE_ROPE_H
#define BRUSIO_BASE_ROPE_H

#include "base/buf.h"
#include "base/shared.h"

// Shorter slices are copied, which is cheaper than keeping track of them.
#define ROPE_PART_BYTES_MIN 512u

struct rope_part {
    size_t at;
    struct shared_slice bytes;
};

struct rope {
    struct buf own;
    struct shared *frozen; // the owner of the memory of `own` after rope_freeze, or NULL
    struct rope_part *parts;
    size_t part_count;
    size_t part_capacity;
    size_t part_bytes; // the sum of the parts' lengths
};

// A range of a rope, or a plain slice. It borrows the rope, and is valid until the rope changes.
struct rope_view {
    size_t length;
    const uint8_t *own;
    struct shared *own_owner;
    size_t own_at;                 // the offset in `own` of the next byte that is not in a part
    const struct rope_part *parts; // the next part
    size_t parts_left;
    size_t skipped; // the bytes of the next part that precede the view
};

// `own_bytes_max` limits only the bytes that the rope copies.
void rope_init(struct rope *rope, size_t own_bytes_max);
void rope_release(struct rope *rope);
// Releases the parts and empties the rope, but keeps its memory unless that is large.
void rope_clear(struct rope *rope);

static inline size_t rope_length(const struct rope *rope)
{
    return rope->own.length + rope->part_bytes;
}

// Both refer to slices that have an owner and at least ROPE_PART_BYTES_MIN bytes, and copy the
// rest.
void rope_append(struct rope *rope, struct shared_slice bytes);
void rope_append_view(struct rope *rope, struct rope_view view);

// Makes the rope's own bytes shared too, so that other ropes can refer to all of it.
void rope_freeze(struct rope *rope);

// Returns the first part that is inserted at the offset `at` of `own`, or NULL.
const struct rope_part *rope_part_at(const struct rope *rope, size_t at);

// Returns the `length` bytes that were appended since the rope had `own_at` own bytes and
// `part_count` parts.
struct rope_view rope_range(const struct rope *rope, size_t own_at, size_t part_count,
                            size_t length);

static inline struct rope_view rope_view(const struct rope *rope)
{
    return rope_range(rope, 0, 0, rope_length(rope));
}

static inline struct rope_view rope_view_of(struct slice slice)
{
    return (struct rope_view){.length = slice.length, .own = slice.bytes};
}

// Removes the view's first contiguous bytes, at most `bytes_max`, and returns them. The result is
// empty only if the view is empty or `bytes_max` is 0.
struct shared_slice rope_view_next(struct rope_view *view, size_t bytes_max);

// Removes the view's first `length` bytes, which must exist, and returns them.
struct rope_view rope_view_take(struct rope_view *view, size_t length);

// Copies the view's bytes to `out`, which has room for them.
void rope_view_copy(struct rope_view view, uint8_t *out);
// Appends a copy of the view's bytes to `out`.
void rope_view_append_to(struct rope_view view, struct buf *out);

#endif
