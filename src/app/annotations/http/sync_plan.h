// Finds the annotations of a channel that may have changed since a cursor.
//
// The store indexes operations by origin and sequence number. The difference between the channel's
// version vector and the cursor's therefore leads to the changed keys, at a cost that does not
// depend on the size of the channel. Where that difference cannot tell what the client must remove,
// the plan starts a *pass*, which lists the whole channel. docs/internals/annotations.md has the
// cases.
//
// This module reads no values and changes nothing in the store.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_SYNC_PLAN_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_SYNC_PLAN_H

#include "app/annotations/annotation_id.h"
#include "app/annotations/sync_cursor.h"
#include "core/gossip/control.h"

// What one response may hold. An id costs 1, and a whole annotation SYNC_ANNOTATION_COST.
#define SYNC_BUDGET 4000
#define SYNC_ANNOTATION_COST 8

struct sync_item {
    struct annotation_id id;
    bool is_held; // the client has the current version, and needs only the id
};

struct sync_plan {
    int budget; // what is left of SYNC_BUDGET; carried from one channel to the next
    bool starts_pass;
    bool is_behind;  // set by the caller: operations that the client has seen are lost
    bool is_expired; // tombstones that the client has not seen may have been garbage-collected
    bool has_more;
    size_t count;
    struct sync_item items[SYNC_BUDGET];
};

// Fills `plan` within its budget, and advances `cursor` past the items. `control` is the channel's
// control channel, or NULL. Returns the store's errors, and ERR_TOO_LARGE for an oversized cursor.
WARN_UNUSED enum err sync_plan_make(struct space *notes, struct replica *control,
                                    struct sync_cursor *cursor, struct sync_plan *plan);

#endif
