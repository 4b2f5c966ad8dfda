// The client side of one guest connection. The guest exchanges HELLO and WELCOME messages with the
// server. It then synchronizes each channel that has changed at either end, access records before
// notes. Synchronizations that take long are interleaved request by request (rule R48).
//
// Only a member can give the guest a new channel or the addresses of other guests (rule R24). If
// the server is another guest, a channel is synchronized only if the local access records grant the
// channel to that guest.
#ifndef BRUSIO_CORE_GUEST_GUEST_VISIT_H
#define BRUSIO_CORE_GUEST_GUEST_VISIT_H

#include "core/guest/recovery/guest_former.h"
#include "core/guest/guest_sync.h"

// The synchronization state of one replica that both this guest and the server have.
struct guest_shared_space {
    uint64_t id;
    uint64_t revision;       // the revision of the server's replica, from its last WELCOME message
    struct guest_sync *sync; // owned; NULL unless one is running
    uint64_t begun_revision; // `revision` when that sync began
    bool is_confirming;      // it only tells the member that the previous one has arrived
    bool was_paused;         // its keyspace, when the last sync began
    bool is_synced;          // a sync has finished, at the server and local revisions below
    uint64_t synced_revision;
    uint64_t synced_local_revision;
    uint64_t synced_access_revision; // of the channel's access records when that sync began
    enum guest_outcome outcome;      // the result of the last sync
    bool is_equal;                   // that sync left both replicas with the same versions
    bool has_seen_damage;            // that sync found the server damaged, so a DAMAGE is due
    uint64_t listed_damage;          // the ID of the last one for which this guest has made a list
};

struct guest_visit {
    struct guest_identity server;
    enum guest_message_kind asked; // the pending request, or GUEST_MESSAGE_KIND_COUNT
    uint64_t introduced; // highest replica ID for which this guest has sent its proof of access
    uint64_t sent_view;  // hash of the last view that was sent on this connection
    uint64_t inquired;   // highest replica ID that was checked for a deletion
    // If set, the guest asks about deleted channels before it sends HELLO. The caller sets this
    // field if it expects that the guest has no channel left, because a member then closes the
    // connection right after its reply to HELLO.
    bool inquires_first;
    node_id member;               // the server, if it is a member; otherwise NODE_NONE
    struct guest_former *offered; // borrowed; the source of the pending OFFER, or NULL
    uint64_t offer_us; // no OFFER is sent before this time, at which the caller must ask again
    uint64_t offer_delay_us;
    struct lost_upload copy;    // of the keys that the damaged server has lost
    struct lost_upload *listed; // borrowed; the source of the last LOST, which waits like an OFFER
    size_t list_offset;         // of the piece that it belongs to
    size_t list_piece_bytes;
    uint64_t list_id;
    uint64_t list_held_bytes;
    bool may_list;  // the last request was not a LOST
    bool is_behind; // the server may lack old writes, so it cannot provide a first download
    bool is_greeted;
    bool is_last; // the server's cluster was restored, so the guest only inquires and starts over
    bool needs_greeting;
    bool may_stay;
    bool lacks_channel; // a channel in the server's last WELCOME message could not be created yet
    struct guest_shared_space *spaces; // owned
    uint32_t space_count;
    uint32_t next; // index in `spaces` of the next replica to synchronize
    struct guest_pace pace;
    // The state of a transfer in parts that has taken long. The caller resets its `space` to 0.
    struct guest_transfer slow;
    uint64_t slow_us; // when `slow` may next be set; 0 while there is no such transfer
    // The ID of a replica for which the server has started to refuse uploads because of a quota, or
    // 0. The caller resets this field to 0.
    uint64_t over_quota;
    // The name of a channel that has just been deleted. The caller empties this field.
    char deleted[KEYSPACE_NAME_BYTES_MAX + 1];
    bool keeps_deleted;    // its copy stays
    uint64_t name_hash;    // hash of the display name in the last RENAME request
    bool name_was_refused; // a RENAME request was refused since the last poll
};

void guest_visit_init(struct guest_visit *visit, const struct guest_identity *server);
// Frees the visit's memory. It is safe to call on a zeroed struct.
void guest_visit_release(struct guest_visit *visit);

static inline bool guest_visit_is_waiting(const struct guest_visit *visit)
{
    return visit->asked != GUEST_MESSAGE_KIND_COUNT;
}

// Appends the next request, if none is pending. Returns false if everything is up to date.
bool guest_visit_next(struct guest_visit *visit, struct guest_local *local, struct buf *request);

// Processes a message of `bytes` from the server. Returns false if the connection must be closed.
WARN_UNUSED bool guest_visit_on_message(struct guest_visit *visit, struct guest_local *local,
                                        const struct guest_message *message, size_t bytes);

// Schedules a HELLO message to the server, and another attempt for each channel whose last
// synchronization was incomplete.
void guest_visit_poll(struct guest_visit *visit);

// Returns whether a channel has not been synchronized yet, or still differed afterwards.
bool guest_visit_differs(const struct guest_visit *visit);

#endif
