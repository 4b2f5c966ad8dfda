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
// Returns the version that a flush record holds, or zero if the record is dead.
struct stamp flush_decode(const struct record *record);

// Makes all keys absent. Fails the transaction unless it may use all slots.
void flush_keyspace(struct txn *txn);

// Performs one step of the background task.
void flush_collect(struct txn *txn);

#endif
