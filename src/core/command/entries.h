// Writes the entries of a backup or an import (model/snapshot_entry.h).
#ifndef BRUSIO_CORE_COMMAND_ENTRIES_H
#define BRUSIO_CORE_COMMAND_ENTRIES_H

#include "core/txn/txn.h"

// Writes all entries in the current transaction. Fails it with ERR_INVALID if one is malformed, or
// is a function library although `allows_libraries` is false. See staging.h for the other errors.
void entries_write(struct txn *txn, struct slice entries, bool allows_libraries);

#endif
