#include "json/byte_keys.h"

#include "base/check.h"
#include "base/text.h"

static const char *encode_key(struct slice key, struct buf *out)
{
    buf_init(out, SIZE_MAX);
    text_append_hex(out, key);
    buf_append_u8(out, '\0');
    return (const char *)out->bytes;
}

json_t *byte_keys_get(const json_t *table, struct slice key)
{
    struct buf name;
    json_t *value = json_object_get(table, encode_key(key, &name));
    buf_release(&name);
    return value;
}

void byte_keys_put(json_t *table, struct slice key, json_t *value)
{
    struct buf name;
    CHECK(json_object_set_new_nocheck(table, encode_key(key, &name), value) == 0);
    buf_release(&name);
}
