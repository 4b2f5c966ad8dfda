// The sorted index of a strong keyspace's keys, which every replica keeps for itself.
//
// Records are stored by slot, so the store cannot list them in key order. The table STORE_KEY_INDEX
// has an entry for each key, made of the keyspace ID and the key's sort position (key_position.h).
// The entry's value is empty, except for a long key: its slot cannot be computed from its position,
// so the value holds the slot. An entry is written in the store batch that creates its record, and
// removed in the one that deletes it. An overwrite does not touch the index. A keyspace that was
// stored without an index is indexed by a background scan. If a keyspace's options turn the index
// off or on again, background scans remove or add its entries.
//
// Invariant: once a keyspace's index is ready, each of its stored keys has an entry. That includes
// keys that have expired, that a flush hides, or whose slots this node no longer serves.
#ifndef BRUSIO_CORE_STRONG_STORAGE_KEY_INDEX_H
#define BRUSIO_CORE_STRONG_STORAGE_KEY_INDEX_H

#include "core/strong/storage/key_position.h"
#include "core/strong/storage/storage.h"

#define KEY_INDEX_PREFIX_BYTES 4

enum key_index_state {
    KEY_INDEX_STARTING, // indexing has just begun; for a small keyspace it ends within moments
    KEY_INDEX_BUILDING, // or being removed
    KEY_INDEX_READY,
    KEY_INDEX_OFF // the keyspace has no entries, and wants none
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
// Decodes an entry of the key index. `key` must start with a keyspace ID. Returns false if the
// entry is malformed. `out` points into `key`.
bool key_index_parse(struct slice key, struct slice value, struct indexed_key *out);

void key_index_load(struct storage *storage);
void key_index_release(struct storage *storage);
void key_index_on_map(struct storage *storage, struct effects *effects);

// Updates the key index if the write creates or deletes a key. Must be called for every record that
// is queued for the store.
void key_index_on_write(const struct storage *storage, struct effects *effects,
                        const struct txn_write *write);

enum key_index_state key_index_state(const struct storage *storage, uint32_t keyspace);

// The index has gaps from the removal of a damaged entry until the scrub has restored the entries
// of all records. The state survives a restart.
void key_index_set_gaps(struct storage *storage, struct effects *effects, bool has_gaps);

// Returns whether a key of the keyspace that the index lacks does not exist.
bool key_index_is_complete(const struct storage *storage, uint32_t keyspace);

// Performs one step of the background scan, if a keyspace needs it.
void key_index_tick(struct storage *storage, struct effects *effects);

// These functions take the store key of a user's key.
struct slice index_key_of_record(struct index_key *out, struct slice name);
// Does nothing while the keyspace's index is not maintained.
void key_index_add(const struct storage *storage, struct effects *effects, struct slice name);

#endif
