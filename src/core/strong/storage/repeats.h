// The idempotency keys of deleted keys, as releases up to commit 27053bd stored them.
//
// A record carries its key's most recent idempotent operations (model/done_operation.h). When a
// replica removes a tombstone from its store, it saves these operations in node-local metadata
// entries ("notes"). Each slot has REPEATS_PER_SLOT such entries. The operation ID selects one and
// overwrites its old contents. Replicated records have taken over this
// role (core/txn/idempotency.h), and the notes are only read.
#ifndef BRUSIO_CORE_STRONG_STORAGE_REPEATS_H
#define BRUSIO_CORE_STRONG_STORAGE_REPEATS_H

#include "core/strong/storage/storage.h"
#include "core/txn/idempotency.h"

// The two counts must be equal, because repeats_read maps each entry of the current idempotency
// table to one entry of this older table.
#define REPEATS_PER_SLOT IDEMPOTENCY_PLACES
// Size of an entry: a hash of the key, then the operation.
#define REPEAT_BYTES (8 + DONE_OPERATION_BYTES)
#define REPEAT_NAME_BYTES (sizeof NOTE_DONE - 1 + 7)

struct repeat_name {
    uint8_t bytes[REPEAT_NAME_BYTES];
};

struct repeat_name repeats_name(uint32_t keyspace, uint16_t slot, unsigned place);
void repeats_put(struct effects *effects, uint32_t keyspace, uint16_t slot, struct slice note);

// Saves the idempotent operations of a tombstone that is being removed.
void repeats_on_retired(struct effects *effects, uint32_t keyspace, uint16_t slot, struct slice key,
                        const struct record *record);

// Reads the entry that an older release saved in place of the idempotency record `name`
// (core/txn/idempotency.h). Returns ERR_NOT_FOUND if there is none.
WARN_UNUSED enum err repeats_read(const struct store *store, struct slice name, struct record *out);

#endif
