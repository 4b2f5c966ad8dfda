#include "front/http/keys/key_path.h"

#include "base/percent.h"

bool key_path_take(struct exchange *exchange, struct key_path *out)
{
    struct slice rest = exchange->rest;
    const uint8_t *slash = memchr(rest.bytes, '/', rest.length);
    size_t name_bytes = slash == NULL ? rest.length : (size_t)(slash - rest.bytes);
    size_t start = slash == NULL ? rest.length : name_bytes + 1;
    struct slice text = slice_of(rest.bytes + start, rest.length - start);
    buf_init(&out->room, LONG_KEY_BYTES_MAX);
    if (!target_holder(exchange, slice_of(rest.bytes, name_bytes), &out->named))
        return false;
    if (out->named.strong == NULL || text.length <= KEY_BYTES_MAX) {
        bool is_valid = target_key(exchange, text, false);
        out->key = exchange->key;
        return is_valid;
    }
    size_t capacity = text.length < LONG_KEY_BYTES_MAX ? text.length : LONG_KEY_BYTES_MAX;
    size_t length = 0;
    uint8_t *bytes = buf_extend(&out->room, capacity);
    if (percent_decode(text, bytes, capacity, &length) != ERR_OK) {
        exchange_fail(exchange, 400, "invalid",
                      "the key must be percent-encoded and at most %u bytes long",
                      LONG_KEY_BYTES_MAX);
        return false;
    }
    out->key = slice_of(bytes, length);
    return true;
}
