// The metadata records of a replica: its state, version vectors and digests.
#ifndef BRUSIO_CORE_SPACE_SPACE_RECORDS_H
#define BRUSIO_CORE_SPACE_SPACE_RECORDS_H

#include "core/space/space.h"
#include "core/space/space_store.h"

// Loads all metadata into an empty space.
WARN_UNUSED enum err space_records_load(struct space *space);
// Writes the space's current state record.
void space_put_state(struct space *space, struct effects *effects);
void space_put_digest(struct space *space, struct effects *effects, uint16_t slot);
// Writes the intervals of `set` for each origin that appears in `which`.
void space_put_origins(struct space *space, struct effects *effects, enum record_kind kind,
                       const struct knowledge *set, const struct knowledge *which);

// Adds the dot to the known set. Returns ERR_TOO_LARGE and changes nothing if a limit is exceeded.
WARN_UNUSED enum err space_learn(struct space *space, struct effects *effects, struct dot dot);
// Add and remove a stray: the dot of a header that is stored although its operation has not
// arrived.
WARN_UNUSED enum err space_add_stray(struct space *space, struct effects *effects, struct dot dot);
void space_remove_stray(struct space *space, struct effects *effects, struct dot dot);

// Removes all dots of `less` from the set.
void space_subtract(struct knowledge *set, const struct knowledge *less);

// Returns whether `bytes` more may be queued for the store.
bool space_has_room(const struct space *space, size_t bytes);

// Returns whether the key starts with the author's fingerprint.
bool space_key_is_of(struct slice key, const struct signing_key *author);

#endif
