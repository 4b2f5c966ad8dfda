// Converts the oldest stored forms of a strong keyspace, before the core starts:
//
//   - Tombstones among the records are removed, and their versions go to the slot's prefix.
//   - Write intents that name one record each become one write intent (replication/intents.h).
//   - Node-local idempotency keys are dropped. Replicated records have that role.
//
// All changes are one store batch, so a crash only repeats the migration. It reads only the slots
// that a write intent or a stored note names. A tombstone in another slot stays, and readers skip
// it.
#ifndef BRUSIO_CORE_STRONG_CLEANUP_MIGRATION_H
#define BRUSIO_CORE_STRONG_CLEANUP_MIGRATION_H

#include "core/effect/effects.h"

// Takes a token of the data store if it has written anything. Damaged pairs are left to the core.
WARN_UNUSED enum err migration_run(const struct store *data, struct effects *effects);

#endif
