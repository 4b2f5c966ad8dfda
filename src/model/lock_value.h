// Recognizes the keys of `brusio lock`, which are never evicted (rule 68).
//
// The mark is in the value. A lock therefore has the same key in all releases, and stays a lock in
// a backup or an export. The TTL and the size limit keep marked keys from filling a cache.
#ifndef BRUSIO_MODEL_LOCK_VALUE_H
#define BRUSIO_MODEL_LOCK_VALUE_H

#include "model/store_key.h"
#include "model/value_type.h"

#define LOCK_VALUE_PREFIX "brusio-lock:"
#define LOCK_VALUE_BYTES_MAX 128

// Returns whether lock_value_is_in needs the record's value.
static inline bool lock_value_may_be_in(struct slice name, const struct record *record)
{
    // A long key is stored in front of the value, after a length of at most three bytes.
    size_t key_bytes = store_key_is_long(name) ? 3 + LONG_KEY_BYTES_MAX : 0;
    return record->type == VALUE_STRING && record->expiry_ms != 0 &&
           record->value.length <= key_bytes + LOCK_VALUE_BYTES_MAX;
}

static inline bool lock_value_is_in(struct slice name, const struct record *record)
{
    struct slice key;
    struct slice value;
    return lock_value_may_be_in(name, record) && store_key_unpack(name, record, &key, &value) &&
           value.length <= LOCK_VALUE_BYTES_MAX &&
           slice_begins(value, slice_of_text(LOCK_VALUE_PREFIX));
}

#endif
