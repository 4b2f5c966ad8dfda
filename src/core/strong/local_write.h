// Writes records to this node's store and keeps the node's own indexes in step. From LEVEL_SHARDS
// on, every change to a strong keyspace's records passes through this file.
#ifndef BRUSIO_CORE_STRONG_LOCAL_WRITE_H
#define BRUSIO_CORE_STRONG_LOCAL_WRITE_H

#include "core/strong/strong.h"

// Queues an entry of a batch for the store. The caller must take a token in the same step.
void local_write_replicated(struct strong *strong, struct effects *effects,
                            struct tail_entry *entry);

// Writes a record that is not part of a batch: one that catch-up has fetched, or the removal of one
// that this node must not have. The name must have no uncommitted entry in the tail, and the caller
// must take a token in the same step.
void local_write_committed(struct strong *strong, struct effects *effects, struct slice name,
                           const struct record *record);

// Removes a tombstone that an older release has written to the store.
void local_write_remove_tombstone(struct strong *strong, struct effects *effects, struct slice name,
                                  const struct record *tombstone);

// Records a delete for watches on absent keys (rule 47).
void local_write_note_delete(struct strong *strong, const struct txn_write *write);

#endif
