// Puts a device's write into its queue if the replica has enough undecided ones (rule R49).
#ifndef BRUSIO_CORE_SPACE_QUEUE_INTAKE_H
#define BRUSIO_CORE_SPACE_QUEUE_INTAKE_H

#include "core/space/forecast.h"

// A write has the greatest verdict of its parts.
enum queue_verdict {
    QUEUE_ADMIT,
    QUEUE_WAIT, // for a decision, together with the rest of the queue
    QUEUE_SKIP  // it may never be decided, and must not hold up the rest
};

// Returns whether the replica takes another write to the forecast's first key.
enum queue_verdict queue_intake_check_window(const struct space *space,
                                             const struct forecast *forecast);

// Returns whether the store has room to write all parts once more.
bool queue_intake_fits(const struct space *space, const struct queued_write *write);

// Returns whether a new write with these parts belongs into the queue.
bool queue_intake_must_wait(struct space *space, const struct operation *parts, uint32_t count);

// Gives the parts their dots, and appends them to the queue.
WARN_UNUSED enum err queue_intake_enqueue(struct space *space, struct effects *effects,
                                          struct operation *parts, uint32_t count);

// Gives new dots to the writes of an origin that a clone uses too (rule R1). Returns false if the
// store is busy, and the call must be repeated.
bool queue_intake_leave_origin(struct space *space, struct effects *effects, uint64_t origin);

#endif
