// FLUSHDB in constant time, for a keyspace with a single primary.
//
// A flush writes one system record that holds the flush's version. Keys with a lower version count
// as absent from then on. The record is also a background task that deletes those keys in small
// transactions, and finally removes itself.
#ifndef BRUSIO_CORE_TXN_FLUSH_H
#define BRUSIO_CORE_TXN_FLUSH_H

#include "core/txn/txn.h"

// Builds the store key of a keyspace's flush record.
void flush_name(struct store_key *out, uint32_t keyspace);
bool flush_is_name(struct slice name);
// Returns the version of the FLUSHDB that the record describes, or zero if the record is deleted.
struct stamp flush_decode(const struct record *record);

// Executes FLUSHDB: hides all existing keys at once. Fails the transaction unless all slots of the
// keyspace are on one primary.
void flush_keyspace(struct txn *txn);

// Performs one step of the background task that deletes the keys hidden by FLUSHDB.
void flush_collect(struct txn *txn);

#endif
