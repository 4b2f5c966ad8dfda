// Makes a cursor report a key again when a read of it changes without a new operation on the key
// (rule R33). That happens when one of several versions expires, when the outcome of a write
// arrives before the key's final value, and when another key of a tentative transaction changes.
//
// The cursor's timers form a radix heap: a key waits in the timer of the highest bit in which its
// next expiry time differs from the present. A timer repeats all its keys when the first is due,
// and the others then move to lower timers. A key thus costs the cursor a few bytes, and is
// repeated early a number of times that is logarithmic in its TTL.
//
// The time is that of `space->utc_ms`. This module changes nothing in the store.
#ifndef BRUSIO_CORE_SPACE_CHANGE_REPEATS_H
#define BRUSIO_CORE_SPACE_CHANGE_REPEATS_H

#include "core/causal/change_cursor.h"
#include "core/space/space.h"

// Call this after reporting a key. It sets a timer if the key needs one.
WARN_UNUSED enum err change_repeats_on_key(struct space *space, struct change_cursor *cursor,
                                           struct slice key);
// Call this after reporting an outcome. It repeats the written key if that has tentative writes.
WARN_UNUSED enum err change_repeats_on_outcome(struct space *space, struct change_cursor *cursor,
                                               struct slice key);

// One step of a walk in a first-wins keyspace. The slices are lists of keys (key_list.h).
struct change_step {
    struct slice reached; // the keys whose writes or outcomes the step has passed, of any prefix
    struct slice reported;
    bool has_news; // some operation was not in the cursor's floor, and thus not a repeat
};

// Call this after each such step. It repeats the keys that tentative transactions link to its keys.
WARN_UNUSED enum err change_repeats_on_step(struct space *space, struct change_cursor *cursor,
                                            const struct change_step *step);

bool change_repeats_are_due(const struct space *space, const struct change_cursor *cursor);
// Clears the timers that are due, and makes the next walk reach their keys.
WARN_UNUSED enum err change_repeats_start_due(const struct space *space,
                                              struct change_cursor *cursor);

#endif
