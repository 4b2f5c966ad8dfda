#include "core/command/long_key.h"

#include "core/command/markers.h"

struct request long_key_wrap(const struct request *inner, struct buf *value)
{
    buf_init(value, RUN_BYTES_MAX);
    buf_append_u8(value, MARKER_LONG_KEY);
    buf_append_varint(value, inner->kind);
    buf_append_varint(value, inner->condition);
    stamp_encode(value, inner->expected);
    buf_append_u64_be(value, inner->operation.high);
    buf_append_u64_be(value, inner->operation.low);
    buf_append_varint(value, inner->ttl_ms);
    buf_append_counted(value, inner->key);
    buf_append_counted(value, inner->value);
    return (struct request){.kind = REQUEST_RUN,
                            .keyspace = inner->keyspace,
                            .slot = slot_of_key(inner->key),
                            .for_primary = inner->kind != REQUEST_READ,
                            .value = buf_slice(value)};
}

bool long_key_unwrap(const struct request *request, struct request *inner)
{
    if (!request_has_marker(request, MARKER_LONG_KEY))
        return false;
    struct cursor in = cursor_of(request->value);
    *inner = (struct request){.keyspace = request->keyspace};
    (void)cursor_u8(&in);
    inner->kind = (enum request_kind)cursor_varint_max(&in, REQUEST_DELETE);
    inner->condition = (enum condition)cursor_varint_max(&in, CONDITION_STAMP);
    inner->expected = stamp_decode(&in);
    inner->operation.high = cursor_u64_be(&in);
    inner->operation.low = cursor_u64_be(&in);
    inner->repeatable = !operation_id_is_zero(inner->operation);
    inner->ttl_ms = cursor_varint_max(&in, REQUEST_EXPIRY_MS_MAX);
    inner->key = cursor_counted(&in);
    inner->value = cursor_counted(&in);
    return cursor_finish(&in) == ERR_OK && inner->value.length <= VALUE_BYTES_MAX;
}
