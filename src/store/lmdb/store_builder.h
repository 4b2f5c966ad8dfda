// Writes a new store that is not open yet, on the calling thread and without a WAL.
//
// The store is complete and synced only when store_builder_finish has succeeded. After an error,
// further writes are ignored, and store_builder_finish returns the error.
#ifndef BRUSIO_STORE_LMDB_STORE_BUILDER_H
#define BRUSIO_STORE_LMDB_STORE_BUILDER_H

#include "port/rebuild.h"

struct store_builder;

// If `directory` is NULL, the builder only adds up the sizes of what it is given. `size_bytes_max`
// is as in store_lmdb_config. The caller must pass the result to store_builder_finish.
struct store_builder *store_builder_new(const char *directory, uint64_t size_bytes_max);

// The port borrows `builder`.
struct rebuild_target store_builder_port(struct store_builder *builder);

// Returns an upper bound of the disk space that the pairs take.
uint64_t store_builder_bytes(const struct store_builder *builder);

// Syncs the store and frees the builder.
WARN_UNUSED enum err store_builder_finish(struct store_builder *builder);

#endif
