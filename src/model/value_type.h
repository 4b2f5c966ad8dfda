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
    VALUE_TYPE_COUNT,
    // Only in backup entries: a string that does not fit into one record, as chunks (chunk.h).
    VALUE_LONG_STRING = 66
};

// The record of a string that is stored in pages (core/txn/paged_string.h).
#define VALUE_PAGED_STRING 64

// The placeholder of a record that damage has destroyed (core/strong/storage/lost_record.h).
#define VALUE_LOST 65

// Returns the type that clients see for a record's type.
static inline uint8_t value_type_visible(uint8_t type)
{
    return type == VALUE_PAGED_STRING ? VALUE_STRING : type;
}

static inline bool value_type_is_collection(uint8_t type)
{
    return type != VALUE_STRING && type < VALUE_TYPE_COUNT;
}

// Returns whether a backup entry of this type holds a chunk.
static inline bool value_type_has_chunks(uint8_t type)
{
    return value_type_is_collection(type) || type == VALUE_LONG_STRING;
}

// Returns whether the record's value is a head, which refers to pages.
static inline bool value_type_has_pages(uint8_t type)
{
    return value_type_is_collection(type) || type == VALUE_PAGED_STRING;
}

// Returns the name that the Redis command TYPE reports, or "unknown" for a type of a later release.
static inline const char *value_type_name(uint8_t type)
{
    static const char *const names[] = {"string", "list", "set", "zset", "hash", "stream"};
    if (type == VALUE_LONG_STRING)
        return "long-string";
    type = value_type_visible(type);
    return type < VALUE_TYPE_COUNT ? names[type] : "unknown";
}

#endif
