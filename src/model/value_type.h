// The types of values in strong keyspaces. The numbers are stored in `record.type`.
#ifndef BRUSIO_MODEL_VALUE_TYPE_H
#define BRUSIO_MODEL_VALUE_TYPE_H

#include <stdbool.h>
#include <stdint.h>

enum value_type {
    VALUE_STRING,
    VALUE_LIST,
    VALUE_SET,
    VALUE_SORTED_SET,
    VALUE_HASH,
    VALUE_STREAM,
    VALUE_TYPE_COUNT
};

static inline bool value_type_is_collection(uint8_t type)
{
    return type != VALUE_STRING && type < VALUE_TYPE_COUNT;
}

// Returns the name that the Redis command TYPE reports, or "unknown" for a type of a later release.
static inline const char *value_type_name(uint8_t type)
{
    static const char *const names[] = {"string", "list", "set", "zset", "hash", "stream"};
    return type < VALUE_TYPE_COUNT ? names[type] : "unknown";
}

#endif
