// Makes a cursor report a key again when a read of it changes without a new operation on the key
// (rule R33). That happens when one of several versions expires, and when the outcome of a write
// arrives before the key's final value.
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

bool change_repeats_are_due(const struct space *space, const struct change_cursor *cursor);
// Clears the timers that are due, and makes the next walk reach their keys.
WARN_UNUSED enum err change_repeats_start_due(const struct space *space,
                                              struct change_cursor *cursor);

#endif
