// The metadata records of a replica: its state, version vectors and digests.
#ifndef BRUSIO_CORE_SPACE_SPACE_RECORDS_H
#define BRUSIO_CORE_SPACE_SPACE_RECORDS_H

#include "core/space/space.h"
#include "core/space/space_store.h"

// Loads all metadata from the store into a newly initialized `space`.
WARN_UNUSED enum err space_records_load(struct space *space);
// Writes the replica's state record, which includes its logical clock.
void space_put_state(struct space *space, struct effects *effects);
void space_put_digest(struct space *space, struct effects *effects, uint16_t slot);
// Removes the record if `value` is empty.
void space_put_record(struct space *space, struct effects *effects, enum record_kind kind,
                      uint64_t number, const struct buf *value);
// Writes the record of one origin of a set.
void space_put_origin(struct space *space, struct effects *effects, enum record_kind kind,
                      const struct knowledge *set, uint64_t origin);
// Writes the records that differ between two states of one of the replica's sets.
void space_put_set(struct space *space, struct effects *effects, enum record_kind kind,
                   const struct knowledge *before, const struct knowledge *after);
// Writes the records that differ between the replica's chain of baselines and `chain`.
void space_put_baselines(struct space *space, struct effects *effects, struct baseline *chain);

// Adds the operation ID `dot` to the replica's version vector. Returns ERR_TOO_LARGE and changes
// nothing if a limit is exceeded.
WARN_UNUSED enum err space_learn(struct space *space, struct effects *effects, struct dot dot);
// These two functions add and remove a stray. A stray is the ID of an operation of which only the
// header has arrived, without the value.
WARN_UNUSED enum err space_add_stray(struct space *space, struct effects *effects, struct dot dot);
void space_remove_stray(struct space *space, struct effects *effects, struct dot dot);

// Returns whether `bytes` more may be queued for the store.
bool space_has_room(const struct space *space, size_t bytes);
// Even a store without headroom takes headers, so that deletes work on a full disk.
bool space_fits_on_disk(const struct space *space, size_t value_bytes);

// Returns whether the key starts with the fingerprint of the public signing key `author`.
bool space_key_is_of(struct slice key, const struct signing_key *author);

#endif
