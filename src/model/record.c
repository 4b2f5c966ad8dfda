#include "model/record.h"

enum {
    FLAG_DEAD = 1,
    FLAG_OPERATION = 2,
    FLAG_EXPIRY = 4,
    FLAG_REPLACED = 8,
    FLAG_REPEATABLE = 32,
    FLAG_DONE = 64,
    FLAG_TYPE = 128,
#ifdef BRUSIO_MUTANTS
    FLAG_MADE_UP = 16,
#endif
    FLAGS_KNOWN = 15 + FLAG_REPEATABLE + FLAG_DONE + FLAG_TYPE IF_MADE_UP(+FLAG_MADE_UP)
};

void record_encode(struct buf *out, const struct record *record)
{
    unsigned flags =
        (record->dead ? FLAG_DEAD : 0u) | (record->replaced ? FLAG_REPLACED : 0u) |
        (operation_id_is_zero(record->operation) ? 0u : FLAG_OPERATION) |
        (record->expiry_ms != 0 ? FLAG_EXPIRY : 0u) | (record->repeatable ? FLAG_REPEATABLE : 0u) |
        (record->done.length > 0 ? FLAG_DONE : 0u) | (record->type != 0 ? FLAG_TYPE : 0u);
    IF_MADE_UP(flags |= record->made_up ? FLAG_MADE_UP : 0u;)
    buf_append_u8(out, (uint8_t)flags);
    stamp_encode(out, record->stamp);
    if (!operation_id_is_zero(record->operation)) {
        buf_append_u64_be(out, record->operation.high);
        buf_append_u64_be(out, record->operation.low);
    }
    // No flag is left for the extension, so it follows a 0, which is not a valid expiry time.
    if (record->extended_ms != 0) {
        buf_append_varint(out, 0);
        buf_append_varint(out, record->extended_ms);
    }
    if (record->expiry_ms != 0)
        buf_append_varint(out, record->expiry_ms);
    if (record->done.length > 0) {
        buf_append_u8(out, (uint8_t)(record->done.length / DONE_OPERATION_BYTES));
        buf_append_slice(out, record->done);
    }
    if (record->type != 0)
        buf_append_u8(out, record->type);
    buf_append_slice(out, record->value);
}

enum err record_decode(struct slice bytes, struct record *out)
{
    struct cursor in = cursor_of(bytes);
    uint8_t flags = cursor_u8(&in);
    struct record record = {.stamp = stamp_decode(&in),
                            .replaced = (flags & FLAG_REPLACED) != 0,
                            .dead = (flags & FLAG_DEAD) != 0,
                            .repeatable = (flags & FLAG_REPEATABLE) != 0};
    IF_MADE_UP(record.made_up = (flags & FLAG_MADE_UP) != 0;)
    if ((flags & FLAG_OPERATION) != 0) {
        record.operation.high = cursor_u64_be(&in);
        record.operation.low = cursor_u64_be(&in);
        in.failed |= operation_id_is_zero(record.operation);
    }
    if ((flags & FLAG_EXPIRY) != 0) {
        record.expiry_ms = cursor_varint(&in);
        if (record.expiry_ms == 0) {
            record.extended_ms = (uint32_t)cursor_varint_max(&in, UINT32_MAX);
            record.expiry_ms = cursor_varint(&in);
            in.failed |= record.extended_ms == 0 || record.extended_ms >= record.expiry_ms;
        }
    }
    if ((flags & FLAG_DONE) != 0) {
        uint8_t count = cursor_u8(&in);
        record.done = cursor_bytes(&in, count * (size_t)DONE_OPERATION_BYTES);
        in.failed |= count == 0 || count > RECORD_DONE_MAX;
    }
    if ((flags & FLAG_TYPE) != 0) {
        record.type = cursor_u8(&in);
        in.failed |= record.type == 0;
    }
    record.value = cursor_bytes(&in, cursor_left(&in));
    if (in.failed || (flags & ~(unsigned)FLAGS_KNOWN) != 0 ||
        record.value.length > VALUE_BYTES_MAX || (record.dead && record.value.length > 0))
        return ERR_INVALID;
    *out = record;
    return ERR_OK;
}
