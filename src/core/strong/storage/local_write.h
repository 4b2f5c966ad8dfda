// Writes records to this node's store, and updates the indexes, key counters and digests with them.
// Every change to a strong keyspace's records passes through this file.
#ifndef BRUSIO_CORE_STRONG_STORAGE_LOCAL_WRITE_H
#define BRUSIO_CORE_STRONG_STORAGE_LOCAL_WRITE_H

#include "core/strong/storage/storage.h"

// Queues a record of a replication batch for the store. The caller must call effects_token before
// it returns to the event loop, because the entry refers to that token (a write sequence number).
void local_write_replicated(struct storage *storage, struct effects *effects,
                            struct tail_entry *entry);

// Writes a record outside of replication: either a record that catch-up has fetched, or the removal
// of a record that this node must not keep. The key must have no uncommitted write. The caller must
// call effects_token before it returns to the event loop.
void local_write_committed(struct storage *storage, struct effects *effects, struct slice name,
                           const struct record *record);

// Like local_write_committed, for a damaged slot. The digest and the key counters stay as they are,
// because they describe the slot without the damage.
void local_write_repair(struct storage *storage, struct effects *effects, struct slice name,
                        const struct record *record);

// Queues only the entry's record, without its indexes, counters and digest, which must already
// describe it. The caller must call effects_token before it returns to the event loop.
void local_write_record(struct effects *effects, struct tail_entry *entry);

// Remembers the version of a delete, so that a WATCH on an absent key can detect that the key was
// created and deleted in the meantime (rule 47).
void local_write_note_delete(struct storage *storage, const struct txn_write *write);

#endif
