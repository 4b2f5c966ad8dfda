// What a client has received of an optimistic keyspace (rule R33). core/space/changes.h advances
// it.
#ifndef BRUSIO_CORE_CAUSAL_CHANGE_CURSOR_H
#define BRUSIO_CORE_CAUSAL_CHANGE_CURSOR_H

#include "core/causal/knowledge.h"

#define CHANGE_CURSOR_BYTES_MAX (768u << 10)
#define CHANGE_TIMERS 64u

// Operations whose keys must be reported again, because an expiry changes what a read returns.
struct change_timer {
    uint64_t due_ms; // UTC; the earliest of these expiry times, or 0 if the timer is not set
    struct knowledge dots;
};

// What the client has received of a device's queue (core/space/queue_changes.h).
struct queue_cursor {
    struct knowledge dots; // of the whole queue at the last step
    uint64_t generation;
    uint64_t position;
};

// A zeroed cursor belongs to a client that has nothing.
struct change_cursor {
    uint64_t space;
    uint64_t digest;            // of the live versions, if the client had them all; otherwise 0
    struct knowledge seen;      // the operations that were reported
    struct knowledge tentative; // those of `seen` that were not stable yet, and the awaited ones
    struct knowledge floor;     // cannot hide a deletion: a new pass's horizon, and repeated dots
    struct change_timer timers[CHANGE_TIMERS];
    struct queue_cursor queue;
    // The baselines that a parsed cursor names, until change_cursor_resolve adds them to the sets.
    struct baseline_name seen_baseline;
    struct baseline_name floor_baseline;
};

void change_cursor_release(struct change_cursor *cursor);
// The text is Base64 for URLs.
void change_cursor_format(const struct change_cursor *cursor, struct buf *out);
// Accepts any bytes. On ERR_INVALID, `out` is zeroed.
WARN_UNUSED enum err change_cursor_parse(struct slice text, struct change_cursor *out);
// Completes a parsed cursor. Returns false while `chain` lacks a baseline that the cursor names.
bool change_cursor_resolve(struct change_cursor *cursor, struct baseline *chain);

#endif
