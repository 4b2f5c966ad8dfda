// Operations on the value of a key of any type, for RENAME, COPY, OBJECT and MEMORY.
//
// A `source` key must have been opened with key_open_lazily, must exist and must differ from
// `target`. For the other keys, key_stat is enough.
#ifndef BRUSIO_CORE_COMMAND_VALUES_H
#define BRUSIO_CORE_COMMAND_VALUES_H

#include "core/txn/keys.h"

// Replaces `target` with the value and the expiry time of `source`, and deletes `source`.
void values_move(struct txn *txn, struct key *source, struct key *target);
// Replaces `target` with a copy of the value and the expiry time of `source`.
void values_copy(struct txn *txn, const struct key *source, struct key *target);

// Returns the encoding that Redis would report for the value.
const char *value_encoding(struct txn *txn, const struct key *key);
// Returns the approximate number of bytes that the value occupies.
uint64_t value_bytes(struct txn *txn, const struct key *key);

#endif
