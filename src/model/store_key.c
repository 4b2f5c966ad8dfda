#include "model/store_key.h"

#include "base/check.h"
#include "base/sha256.h"

_Static_assert(SLOTS <= 1 << 14, "a slot and a kind share two bytes");

void store_key_of(struct store_key *out, uint32_t keyspace, enum store_kind kind, unsigned slot,
                  struct slice name)
{
    CHECK(name.length <= LONG_NAME_BYTES && slot <= SLOTS && kind < RECORD_KIND_COUNT);
    unsigned position = (unsigned)kind * SLOTS + slot;
    put_be(out->bytes, 4, keyspace);
    put_be(out->bytes + 4, 2, position);
    if (name.length > 0)
        memcpy(out->bytes + STORE_KEY_PREFIX_BYTES, name.bytes, name.length);
    out->length = STORE_KEY_PREFIX_BYTES + name.length;
}

void store_key_make(struct store_key *out, uint32_t keyspace, unsigned slot, struct slice key)
{
    store_key_of(out, keyspace, RECORD_KEY, slot, key);
}

void store_key_of_key(struct store_key *out, uint32_t keyspace, struct slice key)
{
    if (key_is_valid(key)) {
        store_key_make(out, keyspace, slot_of_key(key), key);
        return;
    }
    uint8_t name[LONG_NAME_BYTES] = {0};
    struct sha256 hash = sha256_of(key);
    if (key.length > 0)
        memcpy(name, key.bytes, LONG_NAME_BYTES - SHA256_BYTES);
    memcpy(name + LONG_NAME_BYTES - SHA256_BYTES, hash.bytes, SHA256_BYTES);
    store_key_make(out, keyspace, slot_of_key(key), slice_of(name, sizeof name));
}

void store_key_copy(struct store_key *out, struct slice bytes)
{
    CHECK(bytes.length <= sizeof out->bytes);
    if (bytes.length > 0)
        memmove(out->bytes, bytes.bytes, bytes.length);
    out->length = bytes.length;
}

void store_key_after(struct store_key *out, struct slice bytes)
{
    CHECK(bytes.length < sizeof out->bytes);
    store_key_copy(out, bytes);
    out->bytes[out->length++] = 0;
}

bool store_key_is_valid(struct slice bytes)
{
    return bytes.length > STORE_KEY_PREFIX_BYTES && store_key_kind(bytes) < RECORD_KIND_COUNT &&
           (key_is_valid(store_key_name(bytes)) || store_key_is_long(bytes));
}

bool store_key_tracks_pages(struct slice name)
{
    uint8_t tag = store_key_kind(name) == RECORD_SYSTEM ? store_key_name(name).bytes[0] : 0;
    return tag == SYSTEM_GARBAGE || tag == SYSTEM_STAGING || tag == SYSTEM_ORPHANS ||
           tag == SYSTEM_RELOCATION;
}

bool store_key_unpack(struct slice store_key, const struct record *record, struct slice *key,
                      struct slice *value)
{
    struct cursor in = cursor_of(record->value);
    *key = store_key_is_long(store_key) ? cursor_counted(&in) : store_key_name(store_key);
    *value = cursor_bytes(&in, cursor_left(&in));
    return !in.failed;
}
