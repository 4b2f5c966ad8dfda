// Encodes the operations of one batch of decisions (rule R31), and ends it with a checkpoint if the
// keyspace has transactions (rule R42). This module applies nothing.
#ifndef BRUSIO_CORE_SPACE_DECISION_BUILDER_H
#define BRUSIO_CORE_SPACE_DECISION_BUILDER_H

#include "core/space/checkpoint.h"

// A batch ends after the first decision that passes this size.
#define DECISION_BATCH_BYTES (256u << 10)

// The last dots of a primary's two origins, which are used for nothing else. A zeroed struct has
// not chosen them yet.
struct decision_origins {
    struct dot main;
    // For tombstones that leave the key's final value in place. Under the value's origin, whatever
    // supersedes such a tombstone would supersede the value too (rule R16).
    struct dot cleanup;
    bool has_checkpoints;
};

// All pointers are borrowed.
struct decision_builder {
    struct decision_origins *origins;
    struct space *space;
    struct buf *out;
    uint64_t clock; // not below the counter of any operation that the batch supersedes
    struct checkpoint checkpoint;
};

// Every call must be followed by decision_builder_finish, also after an error.
WARN_UNUSED enum err decision_builder_begin(struct decision_builder *builder,
                                            struct decision_origins *origins, struct space *space,
                                            struct buf *out);
// Returns `error`, or else its own. The batch and the origins must be discarded after an error.
WARN_UNUSED enum err decision_builder_finish(struct decision_builder *builder, enum err error);

// Call this before deciding a transaction. Returns false if that must wait for another batch.
bool decision_builder_use_checkpoints(struct decision_builder *builder);

// Gives the operation the dot after `last`, which is one of the builder's origins.
void decision_builder_append(struct decision_builder *builder, struct dot *last,
                             struct operation *operation);

// Adds a key's older operations to `context`. Its live values are added only if `replaces_value` is
// set, so conflicting final values (rule R32) stay until a write replaces the key's value.
void decision_builder_supersede(struct decision_builder *builder, const struct versions *versions,
                                bool replaces_value, struct context *context);

// Replaces the record under a reserved key, or deletes it if `value` is NULL.
WARN_UNUSED enum err decision_builder_replace(struct decision_builder *builder, struct slice key,
                                              const struct slice *value);

#endif
