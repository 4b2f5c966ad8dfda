// The server that is to load an RDB file, and the encodings that it can read.
#ifndef BRUSIO_REDIS_FORMAT_RDB_TARGET_H
#define BRUSIO_REDIS_FORMAT_RDB_TARGET_H

#include "redis_format/rdb_packed.h"

enum { RDB_TARGET_TEXT_BYTES = 32 };

// Redis and Valkey encode the TTLs of fields differently, and neither reads the other's encoding.
enum rdb_dialect { RDB_DIALECT_REDIS, RDB_DIALECT_VALKEY };

struct rdb_target {
    enum rdb_dialect dialect;
    uint64_t version_max; // of the RDB format
    enum listpack_links links;
    bool names_release;
    bool accepts_any; // contents that the server cannot load are written all the same
};

// Parses "redis" or "valkey", which stand for the current releases, or a text such as "redis-6.2"
// or "valkey-8.1.3". A final "+" sets `accepts_any`.
WARN_UNUSED bool rdb_target_parse(const char *text, struct rdb_target *out);

#endif
