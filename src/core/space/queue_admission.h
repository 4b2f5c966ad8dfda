// Moves a device's queued writes to its replica, from which they are uploaded (rule R49).
#ifndef BRUSIO_CORE_SPACE_QUEUE_ADMISSION_H
#define BRUSIO_CORE_SPACE_QUEUE_ADMISSION_H

#include "core/space/space.h"

// Moves the next writes to the replica while their keys have room, and then those that share no key
// with an earlier queued write. It must be called again if it
// has changed the replica, or if it returns an error.
WARN_UNUSED enum err queue_admission_advance(struct space *space, struct effects *effects);

#endif
