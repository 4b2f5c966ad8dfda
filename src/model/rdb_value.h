// Reads a value in any RDB encoding of Redis 6 to 8 or Valkey as a series of items (chunk.h).
//
// It keeps one element or one packed array in memory, and the pending entries of one consumer
// group. It does not look for duplicate members.
#ifndef BRUSIO_MODEL_RDB_VALUE_H
#define BRUSIO_MODEL_RDB_VALUE_H

#include "model/chunk.h"
#include "model/rdb.h"
#include "model/value_type.h"

// Receives each item, which is valid only during the call. A string is the value of a single item.
// An error becomes the reader's error.
typedef enum err rdb_visit(void *context, const struct chunk_item *item);

struct rdb_value {
    rdb_visit *visit; // may be NULL
    void *context;

    // Set by rdb_value_read:
    enum value_type type; // is set before the first visit
    uint64_t item_count;
    bool is_module;      // the value belongs to a module, and has no items
    bool is_array;       // the value is an array of Redis 8.8, and has no items
    bool is_too_large;   // an element exceeds a limit, so it and all later ones were not visited
    bool has_field_ttls; // hash fields with a TTL were visited without it
    bool has_producers;  // the stream's record of idempotent producers (IDMP) was skipped
};

// Reads a value whose encoding is `rdb_type`. Fails the reader with ERR_VERSION if that is unknown.
void rdb_value_read(struct rdb_reader *reader, uint64_t rdb_type, struct rdb_value *value);

// Skips a module's id and data.
void rdb_skip_module(struct rdb_reader *reader);

#endif
