#include "model/conditional_codec.h"

void conditional_begin(struct buf *value, struct operation_id operation)
{
    buf_init(value, RUN_BYTES_MAX);
    buf_append_u64_be(value, operation.high);
    buf_append_u64_be(value, operation.low);
}

void conditional_append(struct buf *value, const struct conditional_step *step)
{
    buf_append_u8(value, (uint8_t)step->kind);
    buf_append_counted(value, step->key);
    buf_append_counted(value, step->value);
    stamp_encode(value, step->stamp);
    buf_append_varint(value, step->ttl_ms);
}

struct cursor conditional_steps(struct slice value, struct slice *operation)
{
    struct cursor in = cursor_of(value);
    *operation = cursor_bytes(&in, CONDITIONAL_ID_BYTES);
    return in;
}

bool conditional_next_step(struct cursor *in, struct conditional_step *out)
{
    if (cursor_left(in) == 0)
        return false;
    out->kind = (enum step_kind)cursor_varint_max(in, STEP_ELSE);
    out->key = cursor_counted(in);
    out->value = cursor_counted(in);
    out->stamp = stamp_decode(in);
    out->ttl_ms = cursor_varint_max(in, REQUEST_EXPIRY_MS_MAX);
    in->failed |= out->key.length > LONG_KEY_BYTES_MAX || out->value.length > VALUE_BYTES_MAX;
    return !in->failed;
}

struct request conditional_request(uint32_t keyspace, struct slice value)
{
    struct request request = {.kind = REQUEST_CONDITIONAL, .keyspace = keyspace, .value = value};
    struct slice operation;
    struct cursor in = conditional_steps(value, &operation);
    struct conditional_step step;
    for (bool is_first = true; conditional_next_step(&in, &step); is_first = false) {
        if (is_first)
            request.slot = slot_of_key(step.key);
        request.run.for_primary |= step_writes(step.kind);
    }
    return request;
}

void step_result_append(struct buf *out, const struct step_result *result)
{
    buf_append_u8(out, (uint8_t)result->kind);
    buf_append_counted(out, result->key);
    buf_append_u8(out, result->existed);
    buf_append_u8(out, result->type);
    stamp_encode(out, result->stamp);
    buf_append_varint(out, result->expiry_ms);
    buf_append_counted(out, result->value);
}

enum err conditional_outcome(const struct reply *reply)
{
    struct cursor in = cursor_of(reply->value);
    return reply->error == ERR_OK && cursor_varint(&in) != 0 ? ERR_MISMATCH : reply->error;
}

bool step_result_next(struct cursor *in, struct step_result *out)
{
    if (cursor_left(in) == 0)
        return false;
    out->kind = (enum step_kind)cursor_varint_max(in, STEP_DELETE);
    out->key = cursor_counted(in);
    out->existed = cursor_u8(in) != 0;
    out->type = cursor_u8(in);
    out->stamp = stamp_decode(in);
    out->expiry_ms = cursor_varint(in);
    out->value = cursor_counted(in);
    return !in->failed;
}
