// What a client has received of one channel. The client stores the cursor, so nodes keep no state
// for it. All nodes name operations alike, so any node can continue from a cursor.
//
// The text is Base64 of a format byte and the fields in order.
#ifndef BRUSIO_APP_ANNOTATIONS_SYNC_CURSOR_H
#define BRUSIO_APP_ANNOTATIONS_SYNC_CURSOR_H

#include "core/causal/change_cursor.h"

#define SYNC_CURSOR_BYTES_MAX (1u << 20)

// A zeroed cursor belongs to a client that has nothing.
struct sync_cursor {
    struct change_cursor notes;
    uint64_t generation;      // how often the channel had been deleted
    struct knowledge control; // the access and moderation records that were applied
    struct knowledge held;    // during a pass, the operations that the client has from before it
    // What the client has seen and a node lacked, and since when (UTC). The text omits both fields
    // while the set is empty.
    struct knowledge awaited;
    uint64_t awaited_ms;
};

void sync_cursor_release(struct sync_cursor *cursor);

// Appends the text. Returns ERR_TOO_LARGE if it exceeds SYNC_CURSOR_BYTES_MAX or does not fit.
WARN_UNUSED enum err sync_cursor_format(const struct sync_cursor *cursor, struct buf *out);

// Accepts any bytes. On ERR_INVALID, `out` is zeroed.
WARN_UNUSED enum err sync_cursor_parse(struct slice text, struct sync_cursor *out);

#endif
