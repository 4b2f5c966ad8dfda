// Reads a value in any RDB encoding of Redis 6 to 8 or Valkey as a series of items (chunk.h).
//
// It keeps one string, one element or one packed array in memory, and the pending entries of
// one consumer group. It does not look for duplicate members.
#ifndef BRUSIO_REDIS_FORMAT_RDB_VALUE_H
#define BRUSIO_REDIS_FORMAT_RDB_VALUE_H

#include "model/chunk.h"
#include "redis_format/rdb.h"
#include "model/value_type.h"

// Receives each element of a value. `item` is valid only during the call. A string is delivered as
// the value of a single item, unless its type is VALUE_LONG_STRING. Returning an error fails the
// reader with that error.
typedef enum err rdb_visit(void *context, const struct chunk_item *item);

struct rdb_value {
    rdb_visit *visit; // called for each element; may be NULL
    void *context;

    // Set by rdb_value_read:
    enum value_type type; // the value's type; set before `visit` is first called
    uint64_t item_count;
    bool is_module;     // the value belongs to a Redis module and was skipped
    bool is_array;      // the value is a Redis 8.8 array and was skipped
    bool is_too_large;  // an element was too large, so it and all later ones were skipped
    bool has_producers; // the stream's record of idempotent producers (IDMP) was skipped
};

// Reads one value with the encoding `rdb_type`, and passes its elements to `value->visit`. Fails
// the reader with ERR_VERSION if the encoding is unknown.
void rdb_value_read(struct rdb_reader *reader, uint64_t rdb_type, struct rdb_value *value);

// Skips a Redis module's ID and data.
void rdb_skip_module(struct rdb_reader *reader);

#endif
