// Loads a key's headers (its versions without their values) into space->versions, where the caller
// modifies them, and stores them again. The loaded key is called the key "in hand".
#ifndef BRUSIO_CORE_SPACE_SPACE_CHANGE_H
#define BRUSIO_CORE_SPACE_SPACE_CHANGE_H

#include "core/space/space.h"

// Maximum number of writes per call of space_reissue.
#define SPACE_REISSUED_MAX 64u

// Loads the headers of the key's versions into space->versions. The headers point into `key`, which
// must stay valid. Returns ERR_CORRUPT if the stored headers are inconsistent.
WARN_UNUSED enum err space_hand_load(struct space *space, struct slice key);
// Like space_hand_load, and also marks headers that can be garbage-collected (rule R10).
WARN_UNUSED enum err space_hand_load_tidy(struct space *space, struct slice key);
// Stores the loaded key's modified versions, and updates the slot's digest and the replica's
// counts. `arrived` is the new operation that supplies a value, or NULL. The caller must then call
// space_put_state.
void space_hand_store(struct space *space, struct effects *effects, struct slice key,
                      const struct operation *arrived);
// Like space_hand_store, but also removes the headers that stable reads would need (rule R15).
void space_hand_store_as_is(struct space *space, struct effects *effects, struct slice key,
                            const struct operation *arrived);

// Like space_write, but supersedes only what `context` names. The write has no condition and no
// expiry time, and a delete leaves a tombstone even if the key has no current version.
WARN_UNUSED enum err space_write_exact(struct space *space, struct effects *effects,
                                       const struct space_write *write,
                                       const struct context *context, struct space_written *out);

// Gives the parts of a transaction their dots and their common version, and stores them (rule R41).
// `bytes` is the size of their values.
WARN_UNUSED enum err space_issue_parts(struct space *space, struct effects *effects,
                                       struct operation *parts, uint32_t count, size_t bytes);

// Repeats a batch of this process's writes under a new origin (writer ID). These writes used an
// origin that was abandoned because a clone also uses it (rule R1). Returns true if no such writes
// remain.
bool space_reissue(struct space *space, struct effects *effects);

#endif
