// The sorted index of a strong keyspace's keys, which every replica keeps for itself.
//
// Records are stored by slot, so the store cannot list them in key order. The table STORE_KEY_INDEX
// has an entry (keyspace, position) for each key. Its value is empty, except for a long key, whose
// slot cannot be computed from its position. An entry is written in the store batch that creates
// its record, and removed in the one that deletes it. An overwrite does not touch the index. A
// keyspace that an older release has written is indexed by a scan in the background.
//
// Invariant: once a keyspace's index is ready, each of its stored keys has an entry. That includes
// keys that have expired, that a flush hides, or whose slots this node no longer serves.
#ifndef BRUSIO_CORE_STRONG_KEY_INDEX_H
#define BRUSIO_CORE_STRONG_KEY_INDEX_H

#include "core/strong/key_position.h"
#include "core/strong/strong.h"

#define KEY_INDEX_PREFIX_BYTES 4

enum key_index_state {
    KEY_INDEX_STARTING, // the scan has just begun, and ends within moments if the keyspace is small
    KEY_INDEX_BUILDING,
    KEY_INDEX_READY
};

struct index_key {
    uint8_t bytes[KEY_INDEX_PREFIX_BYTES + KEY_POSITION_BYTES_MAX];
};

struct indexed_key {
    struct slice position;
    uint16_t slot;
};

// Builds a key of STORE_KEY_INDEX. The result borrows from `out`.
struct slice index_key_make(struct index_key *out, uint32_t keyspace, struct slice position);
// Decodes an entry whose key starts with a keyspace id. Returns false if it is malformed. `out`
// borrows from `key`.
bool key_index_parse(struct slice key, struct slice value, struct indexed_key *out);

void key_index_release(struct strong *strong);
void key_index_on_map(struct strong *strong, struct effects *effects);

// Must be called for every record that is queued for the store.
void key_index_on_write(struct effects *effects, const struct txn_write *write);

enum key_index_state key_index_state(const struct strong *strong, uint32_t keyspace);

// Returns true, with the keyspace, if a background scan has work to do.
bool key_index_find_scan(const struct strong *strong, uint32_t *keyspace);
// Continues that scan. The caller must first seal the keyspace's open batches. Otherwise the scan
// would skip a key whose delete a crash can still undo.
void key_index_scan(struct strong *strong, struct effects *effects, uint32_t keyspace);

#endif
