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
#include "core/guest/guest_pace.h"
#include "core/guest/guest_repair.h"

enum guest_sync_stage {
    GUEST_SYNC_DONE,
    GUEST_SYNC_PULL,
    GUEST_SYNC_PUSH,
    GUEST_SYNC_REPAIR,
    GUEST_SYNC_DROP
};

// A large batch that travels in parts (rule R48).
struct guest_transfer {
    uint64_t space; // 0 if there is none
    bool is_upload;
    uint64_t bytes; // that have arrived
    uint64_t total_bytes;
};

// A PUSH that waits until its operations have been sent in parts.
struct guest_upload {
    struct buf operations; // empty if there is none
    struct buf claim;
    uint64_t id;
    uint64_t held_bytes;
    bool must_be_whole; // the member has no room for parts
};

// The queued writes that one synchronization sends ahead of their turn (rule R49).
struct guest_backlog_upload {
    bool is_held;      // the server still has writes from an earlier synchronization
    uint64_t position; // in the queue, of the next write to send; 0 if there is none
    uint32_t requests;
    size_t bytes;
};

// The progress of one channel's synchronization.
struct guest_sync {
    enum guest_sync_stage stage;
    uint64_t space;
    uint64_t began_us;
    node_id member;             // the server, if it accepts offers; otherwise NODE_NONE
    bool has_parts;             // the server supports PART
    struct guest_budget budget; // for the next request; the caller sets it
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
    bool has_pushed_queue;
    struct guest_backlog_upload backlog;
    bool was_paused; // the first-wins keyspace, when this sync began
    struct guest_upload upload;
    struct guest_transfer transfer; // set by each reply that continues one
    struct guest_progress uploaded_early;
    bool is_uploading_early;  // the last request was such an upload
    bool has_seen_damage;     // of the server's replica
    bool has_news;            // the server had operations that the last PULL did not list
    bool has_uploaded;        // the server has accepted a push, so `live` is out of date
    uint64_t pushed_revision; // the replica's revision when the last push was collected
    enum guest_outcome outcome;
    struct guest_repair repair;
};

struct guest_sync *guest_sync_new(const struct guest_local *local, const struct space *space,
                                  node_id member);
// Accepts NULL.
void guest_sync_free(struct guest_sync *sync);

// Returns whether the sync has taken so long that other work must not wait for it (rule R48).
bool guest_sync_is_long(const struct guest_sync *sync, const struct guest_local *local);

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
