// Lets a cursor (rule R33) follow the keys of a device's queued writes (rule R49).
//
// The cursor has a position in the queue, and returns to its start when the forecast of a queued
// write changes. A write that has moved to the replica is reported again as a new operation.
#ifndef BRUSIO_CORE_SPACE_QUEUE_CHANGES_H
#define BRUSIO_CORE_SPACE_QUEUE_CHANGES_H

#include "core/causal/change_cursor.h"
#include "core/space/space.h"

// Call this at the start of each step.
WARN_UNUSED enum err queue_changes_begin(struct space *space, struct queue_cursor *cursor);

// Returns whether a step would find more.
bool queue_changes_are_pending(const struct space *space, const struct queue_cursor *cursor);

// Advances the cursor to the next part that is the last of its key. Returns NULL at the end.
const struct queued_part *queue_changes_next(const struct space *space,
                                             struct queue_cursor *cursor);

#endif
