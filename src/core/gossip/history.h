// The *history* of a restored channel: which writes its predecessor had seen when the backup was
// taken (rule R28). A backup has no tombstones, so only the history distinguishes a note that was
// deleted before the backup from one that was written after it.
//
// A restore stores the history in the channel's control channel, under a key of the kind
// CONTROL_NONE. This module does not write.
#ifndef BRUSIO_CORE_GOSSIP_HISTORY_H
#define BRUSIO_CORE_GOSSIP_HISTORY_H

#include "core/gossip/control.h"

// A zeroed struct is the history of a channel that was never restored.
struct history {
    bool is_restoring;         // the backup's notes are still being written
    struct cluster_id cluster; // the backup's source, and its epoch
    uint64_t epoch;
    uint64_t notes; // the IDs that the channel and its control channel had there
    uint64_t control;
    struct knowledge known; // owned; the dots of both, and of their own predecessors
};

void history_release(struct history *history);

// Replaces `out` with the stored history. `control` may be NULL.
void history_read(struct replica *control, struct history *out);
// Replaces `out` with the history that a backup of the channel gets now.
WARN_UNUSED enum err history_capture(const struct gossip *gossip, const struct cluster_map *map,
                                     struct replica *control, struct history *out);

// Returns whether the channel, or the backup that it was restored from, has seen this write.
bool history_knows(const struct gossip *gossip, const struct replica *notes, struct dot dot);

void history_key_encode(struct buf *out, const struct signing_key *owner);
void history_encode(struct buf *out, const struct history *history);
// Replaces `out`. `bytes` may be arbitrary. After an error, `out` is zeroed.
WARN_UNUSED enum err history_decode(struct slice bytes, struct history *out);

#endif
