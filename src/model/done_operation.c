#include "model/done_operation.h"

#include "base/hash.h"

#include <string.h>

enum { FLAG_DELETED = 1, DONE_OPERATION_FLAG_REPLACED = 2 };

uint32_t done_operation_sum(struct slice value)
{
    return (uint32_t)hash64(value, 0);
}

struct done_operation done_operation_of(const struct record *record)
{
    return (struct done_operation){.id = record->operation,
                                   .stamp = record->stamp,
                                   .deleted = record->dead,
                                   .replaced = record->replaced,
                                   .sum = done_operation_sum(record->value)};
}

void done_operation_encode(struct buf *out, const struct done_operation *done)
{
    buf_append_u64_be(out, done->id.high);
    buf_append_u64_be(out, done->id.low);
    buf_append_u64_be(out, done->stamp.counter);
    buf_append_u64_be(out, done->stamp.id);
    buf_append_u8(out, (uint8_t)((done->deleted ? FLAG_DELETED : 0) |
                                 (done->replaced ? DONE_OPERATION_FLAG_REPLACED : 0)));
    buf_append_u32_be(out, done->sum);
}

struct done_operation done_operation_decode(struct cursor *in)
{
    struct done_operation done;
    done.id.high = cursor_u64_be(in);
    done.id.low = cursor_u64_be(in);
    done.stamp.counter = cursor_u64_be(in);
    done.stamp.id = cursor_u64_be(in);
    uint8_t flags = cursor_u8(in);
    done.deleted = (flags & FLAG_DELETED) != 0;
    done.replaced = (flags & DONE_OPERATION_FLAG_REPLACED) != 0;
    done.sum = cursor_u32_be(in);
    return done;
}

bool done_operation_find(struct slice all, struct operation_id id, bool deletes,
                         struct done_operation *out)
{
    struct cursor in = cursor_of(all);
    while (cursor_left(&in) >= DONE_OPERATION_BYTES) {
        *out = done_operation_decode(&in);
        if (operation_id_equal(out->id, id) && out->deleted == deletes)
            return true;
    }
    return false;
}

void done_operations_add(struct done_operations *all, const struct done_operation *done)
{
    struct buf bytes;
    if (all->length == sizeof all->bytes) {
        all->length -= DONE_OPERATION_BYTES;
        memmove(all->bytes, all->bytes + DONE_OPERATION_BYTES, all->length);
    }
    buf_init(&bytes, DONE_OPERATION_BYTES);
    done_operation_encode(&bytes, done);
    memcpy(all->bytes + all->length, bytes.bytes, bytes.length);
    all->length += bytes.length;
    buf_release(&bytes);
}
