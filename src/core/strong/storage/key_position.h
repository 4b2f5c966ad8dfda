// A position in the sorted order of a keyspace's keys.
//
// The position of a key of up to KEY_BYTES_MAX bytes is the key itself. The position of a longer
// key is the name of its record: the key's first KEY_SORTED_BYTES bytes, followed by its hash. Keys
// are therefore in byte order, unless they agree in their first KEY_SORTED_BYTES bytes and one of
// them is a long key. In return, every position fits into a store key and into a cursor in a URL.
#ifndef BRUSIO_CORE_STRONG_STORAGE_KEY_POSITION_H
#define BRUSIO_CORE_STRONG_STORAGE_KEY_POSITION_H

#include "base/sha256.h"
#include "model/store_key.h"

#define KEY_SORTED_BYTES (LONG_NAME_BYTES - SHA256_BYTES)
// One extra byte lets key_position_after append a byte to the longest position.
#define KEY_POSITION_BYTES_MAX (LONG_NAME_BYTES + 1)

struct key_position {
    uint8_t bytes[KEY_POSITION_BYTES_MAX];
    size_t length;
};

static inline struct slice key_position_slice(const struct key_position *position)
{
    return slice_of(position->bytes, position->length);
}

// Returns the sort position of the user key whose store key is `name`. The result points into
// `name`.
struct slice key_position_of_record(struct slice name);
// Builds the store key of the user key that has this sort position.
void key_position_to_record(struct slice position, uint32_t keyspace, uint16_t slot,
                            struct store_key *out);

void key_position_set(struct key_position *out, struct slice position);
// Sets `out` to the first position after the key at `position`.
void key_position_after(struct key_position *out, struct slice position);
// Sets `out` to the first position after all positions that start with `prefix`.
void key_position_after_prefix(struct key_position *out, struct slice prefix);

// Set and test the end position, which sorts after all keys.
void key_position_set_end(struct key_position *out);
bool key_position_is_end(const struct key_position *position);

#endif
