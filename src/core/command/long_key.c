#include "core/command/long_key.h"

// A program starts with its RESP version, so it never starts with this byte.
enum { MARKER = 1, HEADER_BYTES = 3 };

struct request long_key_wrap(const struct request *inner, struct buf *value)
{
    bool deletes = inner->kind == REQUEST_DELETE;
    buf_init(value, RUN_BYTES_MAX);
    buf_append_u8(value, MARKER);
    buf_append_u8(value, deletes);
    buf_append_u8(value, inner->condition == CONDITION_ABSENT);
    buf_append_slice(value, inner->key);
    return (struct request){.kind = REQUEST_RUN,
                            .keyspace = inner->keyspace,
                            .slot = slot_of_key(inner->key),
                            .for_primary = deletes,
                            .value = buf_slice(value)};
}

bool long_key_unwrap(const struct request *request, struct request *inner)
{
    struct slice value = request->value;
    if (value.length < HEADER_BYTES || value.bytes[0] != MARKER)
        return false;
    *inner =
        (struct request){.kind = value.bytes[1] != 0 ? REQUEST_DELETE : REQUEST_READ,
                         .keyspace = request->keyspace,
                         .condition = value.bytes[2] != 0 ? CONDITION_ABSENT : CONDITION_NONE,
                         .key = slice_of(value.bytes + HEADER_BYTES, value.length - HEADER_BYTES)};
    return true;
}
