// The idempotency keys of deleted keys, as releases before LEVEL_SHARDS stored them.
//
// A record carries its key's most recent idempotent operations (model/done_operation.h). When a
// replica removes a tombstone from its store, it saves these operations as node-local notes. Each
// slot has REPEATS_PER_SLOT places for notes, chosen by operation id, and a new note overwrites the
// old one. From LEVEL_SHARDS on, system records take over this role (core/txn/idempotency.h), and
// the notes are only read.
#ifndef BRUSIO_CORE_STRONG_REPEATS_H
#define BRUSIO_CORE_STRONG_REPEATS_H

#include "core/strong/strong_parts.h"
#include "core/txn/idempotency.h"

#define REPEATS_PER_SLOT IDEMPOTENCY_PLACES     // repeats_read maps each system record to one note
#define REPEAT_BYTES (8 + DONE_OPERATION_BYTES) // a hash of the key, and the operation
#define REPEAT_NAME_BYTES (sizeof NOTE_DONE - 1 + 7)

struct repeat_name {
    uint8_t bytes[REPEAT_NAME_BYTES];
};

struct repeat_name repeats_name(uint32_t keyspace, uint16_t slot, unsigned place);
void repeats_put(struct effects *effects, uint32_t keyspace, uint16_t slot, struct slice note);

// Saves the idempotent operations of a tombstone that is being removed.
void repeats_on_retired(struct effects *effects, uint32_t keyspace, uint16_t slot, struct slice key,
                        const struct record *record);

// Reads a note in place of the system record `name`. Returns ERR_NOT_FOUND if there is none.
WARN_UNUSED enum err repeats_read(const struct store *store, struct slice name, struct record *out);

#endif
