// Loads a key's headers into space->versions, where the caller modifies them, and stores them
// again. The loaded key is called the key "in hand".
#ifndef BRUSIO_CORE_SPACE_SPACE_CHANGE_H
#define BRUSIO_CORE_SPACE_SPACE_CHANGE_H

#include "core/space/space.h"

// Limit of the writes that one call of space_reissue reissues.
#define SPACE_REISSUED_MAX 64u

// Loads the headers of a key, which point into `key`. Returns ERR_CORRUPT if they are inconsistent.
WARN_UNUSED enum err space_hand_load(struct space *space, struct slice key);
// Like space_hand_load, and also marks headers that can be garbage-collected (rule R10).
WARN_UNUSED enum err space_hand_load_tidy(struct space *space, struct slice key);
// Stores the modified headers with their values, digest and counts. `arrived` is the new operation
// that supplies a value, or NULL. The caller must then call space_put_state.
void space_hand_store(struct space *space, struct effects *effects, struct slice key,
                      const struct operation *arrived);

// Reissues some of the writes made under abandoned origins (rule R1). Returns true if none remain.
bool space_reissue(struct space *space, struct effects *effects);

#endif
