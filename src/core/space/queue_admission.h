// Decides when a device's write enters its queue, and when it moves on to the replica (rule R49).
#ifndef BRUSIO_CORE_SPACE_QUEUE_ADMISSION_H
#define BRUSIO_CORE_SPACE_QUEUE_ADMISSION_H

#include "core/space/space.h"

// Returns whether a new write with these parts belongs into the queue.
bool queue_admission_must_wait(struct space *space, const struct operation *parts, uint32_t count);

// Gives the parts their dots, and appends them to the queue.
WARN_UNUSED enum err queue_admission_enqueue(struct space *space, struct effects *effects,
                                             struct operation *parts, uint32_t count);

// Moves the next writes to the replica while their keys have room. It must be called again if it
// has changed the replica, or if it returns an error.
WARN_UNUSED enum err queue_admission_advance(struct space *space, struct effects *effects);

// Gives new dots to the writes of an origin that a clone uses too (rule R1). Returns false if the
// store is busy, and the call must be repeated.
bool queue_admission_leave_origin(struct space *space, struct effects *effects, uint64_t origin);

#endif
