// Builds a collection of any size from a series of chunks (model/chunk.h), one per transaction.
// A long string is built in the same way.
//
// Until the last chunk arrives, the partial collection is kept in a temporary "staging" record and
// the key is unchanged. The last chunk replaces the key's value atomically. If no chunk arrives for
// STAGING_PATIENCE_MS, a background task deletes the staging record and its pages.
//
// Chunks must arrive in order, but each may be repeated. The first chunk always starts over.
#ifndef BRUSIO_CORE_TREE_STAGING_H
#define BRUSIO_CORE_TREE_STAGING_H

#include "core/tree/collection.h"
#include "model/chunk.h"

#define STAGING_PATIENCE_MS (10 * 60 * 1000)

// A decoded staging record: the state of a collection that is being received in chunks.
struct staging {
    uint8_t type;      // as in the record that it becomes
    uint64_t position; // the number of items received so far
    struct slice head; // the encoded partial collection (borrowed); empty after the last chunk
};

// Decodes the value of a staging record. Returns false if the value is malformed.
bool staging_decode(struct slice value, struct staging *out);

// Adds a chunk to the collection that will replace `key`. Fails the transaction with ERR_INVALID if
// the chunk is malformed, and with ERR_MISMATCH if an earlier chunk is missing.
void staging_add(struct txn *txn, struct slice key, enum value_type type, uint64_t expiry_ms,
                 struct slice chunk);

// Returns true if a chunk must be left out because its key exists, or existed when an earlier chunk
// arrived. The chunks that were staged so far are then discarded.
bool staging_skip_if_exists(struct txn *txn, struct slice key, enum value_type type,
                            struct slice chunk);

// Writes one item of a long string. Fails the transaction with ERR_INVALID if it is malformed.
void staging_add_piece(struct txn *txn, struct paged_string *string, const struct chunk_item *item);

// Deletes a partly received collection: the staging record `name` and its pages.
void staging_discard(struct txn *txn, struct slice name);

#endif
