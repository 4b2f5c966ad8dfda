// Moves a device's queued writes to its replica, from which they are uploaded (rule R49).
#ifndef BRUSIO_CORE_SPACE_QUEUE_ADMISSION_H
#define BRUSIO_CORE_SPACE_QUEUE_ADMISSION_H

#include "core/space/space.h"

// Moves the next writes to the replica while their keys have room, and then those that share no key
// with an earlier queued write. It must be called again if it has changed the replica, or if it
// returns an error. Sets `waiting` to the position of the first write that waits for a decision, or
// to 0.
WARN_UNUSED enum err queue_admission_advance(struct space *space, struct effects *effects,
                                             uint64_t *waiting);

// Moves only the writes that share no key with an earlier one, and that have not been sent ahead.
// A write that fails stays for the previous function.
void queue_admission_pass(struct space *space, struct effects *effects);

// Removes the first writes while the replica knows their dots. Its work is bounded, and
// queue_admission_advance removes the rest.
WARN_UNUSED enum err queue_admission_remove_known(struct space *space, struct effects *effects);

#endif
