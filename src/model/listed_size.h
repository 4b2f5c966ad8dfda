// A listing of a strong keyspace reports a key's type in the highest byte of
// `list_entry.value_bytes`. That byte is 0 for a string.
#ifndef BRUSIO_MODEL_LISTED_SIZE_H
#define BRUSIO_MODEL_LISTED_SIZE_H

#include <stdint.h>

#define LISTED_TYPE_SHIFT 56

static inline uint64_t listed_size_pack(uint8_t type, uint64_t bytes)
{
    return (uint64_t)type << LISTED_TYPE_SHIFT | bytes;
}

static inline uint8_t listed_size_type(uint64_t packed)
{
    return (uint8_t)(packed >> LISTED_TYPE_SHIFT);
}

static inline uint64_t listed_size_bytes(uint64_t packed)
{
    return packed & ((UINT64_C(1) << LISTED_TYPE_SHIFT) - 1);
}

#endif
