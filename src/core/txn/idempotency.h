// Remembers the results of writes that had an idempotency key from the client (rule 26).
//
// A key's record lists its last RECORD_DONE_MAX such writes. A result that leaves this list,
// because it is the oldest or the key is deleted, moves to a system record of its own, which
// expires after IDEMPOTENCY_REMEMBER_MS.
//
// Below LEVEL_0_8, results move only when the key is deleted, and they share the slot's
// IDEMPOTENCY_PLACES permanent records. Those records are still read.
#ifndef BRUSIO_CORE_TXN_IDEMPOTENCY_H
#define BRUSIO_CORE_TXN_IDEMPOTENCY_H

#include "core/txn/keys.h"
#include "model/done_operation.h"

#define IDEMPOTENCY_REMEMBER_MS (UINT64_C(10) * 60 * 1000)
#define IDEMPOTENCY_PLACES 64

// Returns the results that the next version of the record `name` must carry: those that the record
// lists, plus that of its own write. The list is built in `out`. Saves a result that does not fit.
// `name` is the store key of the user's key `key`.
struct slice idempotency_carry_over(struct txn *txn, struct slice name, struct slice key,
                                    struct done_operations *out);

// Saves the result of one idempotent write outside the key's record.
void idempotency_save(struct txn *txn, struct slice name, struct slice key,
                      const struct done_operation *done);
// Saves the results of all idempotent writes that the record `name` lists, before it is deleted.
void idempotency_save_record(struct txn *txn, struct slice name, struct slice key);

// Looks for the result of an earlier put or delete of the key with this idempotency key.
bool idempotency_find(struct txn *txn, const struct key *key, struct operation_id operation,
                      bool deletes, struct done_operation *out);

// Returns the store key under which a result is saved from LEVEL_0_8 on.
void idempotency_saved_name(struct store_key *out, struct slice name, struct operation_id operation,
                            bool deletes);

#endif
