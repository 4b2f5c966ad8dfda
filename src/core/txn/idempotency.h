// Remembers the results of writes that had an idempotency key from the client (rule 26).
//
// A key's record lists its last RECORD_DONE_MAX such writes. When the key is deleted, the results
// move to system records. Each slot has IDEMPOTENCY_PLACES of them, chosen by the idempotency key,
// and a new result overwrites the old one.
#ifndef BRUSIO_CORE_TXN_IDEMPOTENCY_H
#define BRUSIO_CORE_TXN_IDEMPOTENCY_H

#include "core/txn/keys.h"
#include "model/done_operation.h"

#define IDEMPOTENCY_PLACES 64

// Returns the results of idempotent writes that the next version of the record `name` must carry:
// those that the record lists, plus that of its own write. The list is built in `out`.
struct slice idempotency_list(struct txn *txn, struct slice name, struct done_operations *out);

// Saves the result of one idempotent write to a key that is being deleted, so that a retry is still
// recognized. `name` is the key's store key.
void idempotency_save(struct txn *txn, struct slice name, struct slice key,
                      const struct done_operation *done);
// Saves the results of all idempotent writes that the record `name` lists, before it is deleted.
void idempotency_save_record(struct txn *txn, struct slice name, struct slice key);

// Looks for the result of an earlier put or delete of the key with this idempotency key.
bool idempotency_find(struct txn *txn, const struct key *key, struct operation_id operation,
                      bool deletes, struct done_operation *out);

#endif
