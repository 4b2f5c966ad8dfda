// Reads of records that leave out large values, for listings and scans of keys.
#ifndef BRUSIO_CORE_STRONG_STORAGE_RECORD_HEADER_H
#define BRUSIO_CORE_STRONG_STORAGE_RECORD_HEADER_H

#include "model/store_key.h"

// A store_value_limit for the record of a user's key. It covers the header, a long key and the
// first bytes of the value, whose length is still known. Other kinds of records are read whole.
static inline size_t record_header_bytes(struct slice name)
{
    enum { VALUE_START_BYTES = 256 };
    if (name.length < STORE_KEY_PREFIX_BYTES || store_key_kind(name) != RECORD_KEY)
        return SIZE_MAX;
    size_t key_bytes = store_key_is_long(name) ? LONG_KEY_BYTES_MAX : 0;
    return RECORD_OVERHEAD_MAX + key_bytes + VALUE_START_BYTES;
}

#endif
