// Which keyspaces and channels a node keeps, or has left, beyond what the map and its command line
// say: notes in its data store, so that it goes on after a restart; and finds what it has of those
// that were deleted meanwhile.
//
// Promise: a note is written together with what else the step writes, and is read as it was written
// last, durable or not. Damaged notes are as if there were none.
//
// It keeps and leaves nothing by itself.
#ifndef BRUSIO_CORE_NODE_SUBSCRIPTION_H
#define BRUSIO_CORE_NODE_SUBSCRIPTION_H

#include "core/effect/overlay.h"
#include "model/keyspace.h"

enum subscription_state {
    SUBSCRIPTION_NONE,    // nothing is noted
    SUBSCRIPTION_KEPT,    // somebody asked for it, or it was heard of
    SUBSCRIPTION_LEAVING, // it is being removed here
    SUBSCRIPTION_GONE,    // it was, and stays away although the command line names it
    SUBSCRIPTION_HELD,    // nobody had to ask for it: there may be data of it here
    // The remaining states replace SUBSCRIPTION_HELD on a device (rule R44).
    SUBSCRIPTION_DOWNLOADING, // the copy has never been complete
    SUBSCRIPTION_DELETED,     // the keyspace is gone, but the copy has unconfirmed writes
    SUBSCRIPTION_PAUSED,      // the copy lacks lost decisions until the keyspace is resumed
    SUBSCRIPTION_STATE_COUNT
};

// A device refuses requests for such a copy, because a sold seat could look free in it.
static inline bool subscription_is_incomplete(enum subscription_state state)
{
    return state == SUBSCRIPTION_DOWNLOADING || state == SUBSCRIPTION_PAUSED;
}

struct subscription {
    uint32_t keyspace;
    struct slice channel; // empty: the keyspace itself; borrowed
    enum subscription_state state;
    // The replica's space id, or 0 if space_id_of derives the id from the channel's name.
    uint64_t space;
};

// Borrows the channel's bytes, at most KEYSPACE_NAME_BYTES_MAX.
enum subscription_state subscription_state_of(const struct overlay *overlay, uint32_t keyspace,
                                              struct slice channel);
void subscription_note(struct overlay *overlay, struct effects *effects,
                       const struct subscription *subscription);

// Initializes `out` with all notes, for subscription_next. The caller releases it, also after an
// error of the store. There is no limit, because each channel that a peer has left keeps its note.
WARN_UNUSED enum err subscriptions_list(struct overlay *overlay, struct buf *out);
bool subscription_next(struct cursor *in, struct subscription *out);

#endif
