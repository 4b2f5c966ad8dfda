// A guest synchronizes one channel with a server, which is a member or another guest. It downloads
// (pulls) the operations that it lacks, and uploads (pushes) those that the server lacks and
// accepts. If the server is a member, the guest then repairs its replica.
//
// The guest merges a member's version vector only after the last batch, so that an interrupted
// download leaves no operation marked as received (rule R11). It never merges the version vector of
// another guest, which is not trusted (rule R25).
#ifndef BRUSIO_CORE_GUEST_GUEST_SYNC_H
#define BRUSIO_CORE_GUEST_GUEST_SYNC_H

#include "core/guest/guest_batch.h"
#include "core/guest/guest_repair.h"

enum guest_sync_stage {
    GUEST_SYNC_DONE,
    GUEST_SYNC_PULL,
    GUEST_SYNC_PUSH,
    GUEST_SYNC_REPAIR,
    GUEST_SYNC_DROP
};

// The progress of one channel's synchronization. A zeroed struct counts as finished.
struct guest_sync {
    enum guest_sync_stage stage;
    uint64_t space;
    node_id member;             // the server, if it accepts offers; otherwise NODE_NONE
    struct knowledge expected;  // what that member should have (guest_loss.h)
    struct guest_progress have; // operations that this guest (pull) or the server (push) has
    uint32_t shared_depth;      // the server is assumed to have the baselines up to this one
    uint32_t batches;           // the number of batches downloaded so far
    uint64_t restored;          // the server's count of repairs, from the first batch
    bool may_merge; // the download is complete so far, so the server's version vector may be merged
    struct stamp stability;       // version of the server's list of confirmed operations
    struct knowledge known;       // the server's version vector, from the last batch
    struct digest live;           // digest of the server's current versions, from the last batch
    enum guest_batch_scope scope; // of the pushes
    bool is_last_push;
    bool has_uploaded;        // the server has accepted a push, so `live` is out of date
    uint64_t pushed_revision; // the replica's revision when the last push was collected
    enum guest_outcome outcome;
    struct guest_repair repair;
};

void guest_sync_begin(struct guest_sync *sync, const struct space *space, node_id member);
void guest_sync_release(struct guest_sync *sync);

// Appends the next request. Returns false if the sync has finished; `outcome` then says how.
bool guest_sync_next(struct guest_sync *sync, struct guest_local *local,
                     const struct guest_access *server, struct buf *request);

// Processes the server's reply. Returns false if it is malformed or unexpected.
WARN_UNUSED bool guest_sync_on_reply(struct guest_sync *sync, struct guest_local *local,
                                     const struct guest_access *server,
                                     const struct guest_message *reply);

// Returns whether a finished sync has left the replica different from the server's.
bool guest_sync_differs(const struct guest_sync *sync, const struct space *space);

#endif
