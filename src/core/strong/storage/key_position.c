#include "core/strong/storage/key_position.h"

#include "base/check.h"

// Returns whether `name` is the store key of the empty user key. That key is stored like a long
// key, under a name that starts with zeros.
static bool is_empty_key(struct slice name)
{
    struct store_key empty;
    if (!store_key_is_long(name) || store_key_name(name).bytes[0] != 0)
        return false;
    store_key_of_key(&empty, store_key_keyspace(name), slice_of(NULL, 0));
    return slice_equal(name, store_key_slice(&empty));
}

struct slice key_position_of_record(struct slice name)
{
    return is_empty_key(name) ? slice_of(NULL, 0) : store_key_name(name);
}

void key_position_to_record(struct slice position, uint32_t keyspace, uint16_t slot,
                            struct store_key *out)
{
    if (position.length == 0)
        store_key_of_key(out, keyspace, position);
    else
        store_key_make(out, keyspace, slot, position);
}

void key_position_set(struct key_position *out, struct slice position)
{
    CHECK(position.length <= sizeof out->bytes);
    if (position.length > 0)
        memmove(out->bytes, position.bytes, position.length);
    out->length = position.length;
}

void key_position_after(struct key_position *out, struct slice position)
{
    CHECK(position.length < sizeof out->bytes);
    key_position_set(out, position);
    // Appending a zero yields the lowest position above the given one.
    out->bytes[out->length++] = 0;
}

void key_position_after_prefix(struct key_position *out, struct slice prefix)
{
    key_position_set(out, prefix);
    // The lowest position above all extensions of the prefix is the prefix with its last byte
    // incremented. A byte of 0xff cannot be incremented, so it is dropped.
    while (out->length > 0 && out->bytes[out->length - 1] == UINT8_MAX)
        out->length--;
    if (out->length > 0)
        out->bytes[out->length - 1]++;
    else
        key_position_set_end(out);
}

void key_position_set_end(struct key_position *out)
{
    memset(out->bytes, UINT8_MAX, sizeof out->bytes);
    out->length = sizeof out->bytes;
}

bool key_position_is_end(const struct key_position *position)
{
    struct key_position end;
    key_position_set_end(&end);
    return slice_equal(key_position_slice(position), key_position_slice(&end));
}
