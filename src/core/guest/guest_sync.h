// A guest synchronizes one space with a member or another guest. It pulls what it lacks, pushes
// what the server lacks and accepts, and then repairs its replica if the server is a member.
//
// The guest merges a member's version vector K only after the last batch (rule R11), and never
// merges that of another guest (rule R25).
#ifndef BRUSIO_CORE_GUEST_GUEST_SYNC_H
#define BRUSIO_CORE_GUEST_GUEST_SYNC_H

#include "core/guest/guest_batch.h"
#include "core/guest/guest_repair.h"

enum guest_sync_stage { GUEST_SYNC_DONE, GUEST_SYNC_PULL, GUEST_SYNC_PUSH, GUEST_SYNC_REPAIR };

// A zeroed struct is a finished sync.
struct guest_sync {
    enum guest_sync_stage stage;
    uint64_t space;
    struct guest_progress have; // what the receiver of the current stage has
    uint32_t batches;           // received so far
    uint64_t restored;          // from the first batch
    bool may_merge;             // the pulled operations are complete so far
    struct stamp stability;     // the number of the server's stability record
    struct knowledge known;     // the server's K, from the last batch
    struct digest live;         // of the server's live versions, from the last batch
    bool is_last_push;
    uint64_t pushed_revision; // the replica's revision when the last push was collected
    enum guest_outcome outcome;
    struct guest_repair repair;
};

void guest_sync_begin(struct guest_sync *sync, const struct space *space);
void guest_sync_release(struct guest_sync *sync);

// Appends the next request. Returns false if the sync has finished; `outcome` then says how.
bool guest_sync_next(struct guest_sync *sync, struct guest_local *local,
                     const struct guest_access *server, struct buf *request);

// Returns false if the reply is malformed or unexpected.
WARN_UNUSED bool guest_sync_on_reply(struct guest_sync *sync, struct guest_local *local,
                                     const struct guest_access *server,
                                     const struct guest_message *reply);

#endif
