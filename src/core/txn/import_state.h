// The system record of a keyspace that follows a Redis server (`brusio import --follow`).
//
// Invariants
//  1. While the record exists, no key of the keyspace expires. The source may have extended a TTL
//     with a command that has not arrived yet, and it reports each expiry as a delete.
//  2. The record changes in the same transaction as the keys, so it says exactly how many of
//     the source's commands have been applied.
//  3. A background task removes the record IMPORT_PATIENCE_MS after its last write, or when the
//     keyspace gets several primaries.
#ifndef BRUSIO_CORE_TXN_IMPORT_STATE_H
#define BRUSIO_CORE_TXN_IMPORT_STATE_H

#include "core/txn/txn.h"

#define IMPORT_PATIENCE_MS (10 * 60 * 1000)

struct import_state {
    uint64_t id;      // chosen by the importer
    uint64_t applied; // the number of commands
};

// Returns the record's store key, which points into `name`.
struct slice import_state_name(uint32_t keyspace, struct store_key *name);

// Returns false if the keyspace follows no server.
bool import_state_read(struct txn *txn, struct import_state *out);
// Fails the transaction unless all slots of the keyspace are on one primary.
void import_state_write(struct txn *txn, struct import_state state);
void import_state_remove(struct txn *txn);

#endif
