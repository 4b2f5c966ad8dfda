// Deletes the expired fields of a hash, when a command opens it or when its timer is due.
//
// As with keys, the deletion is a write. On a replica it fails the transaction with ERR_RETRY, and
// the primary runs the request instead (rule 40).
#ifndef BRUSIO_CORE_COMMAND_FIELD_EXPIRY_H
#define BRUSIO_CORE_COMMAND_FIELD_EXPIRY_H

#include "core/tree/hash.h"

// Like collection_open, but first deletes the expired fields of a hash.
WARN_UNUSED bool field_expiry_open(struct txn *txn, struct slice text, enum value_type type,
                                   struct collection *out);

// Deletes the expired fields of an opened key of any type, and updates `key`. Returns whether the
// key exists afterwards.
bool field_expiry_apply(struct txn *txn, struct key *key);

// Runs one step of the background task in the record `timer` (core/txn/field_timer.h).
void field_expiry_step(struct txn *txn, struct slice timer);

#endif
