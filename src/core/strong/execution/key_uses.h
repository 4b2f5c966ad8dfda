// Tracks the reads and writes of the keyspaces that evict, so that a primary knows which of its
// keys were used recently at any replica (rule 68).
//
// A replica sends the primary the hashes of the keys that it has read. These reports are hints:
// they are neither acknowledged nor stored, and the loss of one can only lower the hit rate.
//
// The memory is fixed, and a node allocates it only for the LRU and LFU policies. Otherwise `uses`
// is NULL, which all functions but key_uses_recency accept.
#ifndef BRUSIO_CORE_STRONG_EXECUTION_KEY_USES_H
#define BRUSIO_CORE_STRONG_EXECUTION_KEY_USES_H

#include "core/strong/execution/recency.h"
#include "core/strong/storage/local_node.h"
#include "core/txn/txn.h"

struct key_uses;

// Takes ownership of `uses`, and returns the state for the new map. `local` is borrowed.
struct key_uses *key_uses_on_map(struct key_uses *uses, const struct local_node *local);
void key_uses_free(struct key_uses *uses);

// These functions take records of any kind and keyspace.
void key_uses_on_read(struct key_uses *uses, struct slice name);
void key_uses_on_write(struct key_uses *uses, const struct txn_write *write);

// Returns false unless the key's keyspace evicts by frequency. A replica knows only its own reads.
bool key_uses_frequency(const struct key_uses *uses, struct slice name, uint8_t *out);

// Sends the reads since the last call to the primaries.
void key_uses_report(struct key_uses *uses, struct effects *effects);
void key_uses_on_report(struct key_uses *uses, const struct message_keys_read *report);

// Returns the borrowed table of uses. A key's hash is hash64 of its store key, with the seed 0.
const struct recency *key_uses_recency(const struct key_uses *uses);

#endif
