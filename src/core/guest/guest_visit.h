// The client side of one guest connection. The guest greets the server, and then synchronizes each
// space that has changed at either end, control channels first.
//
// Only a member can give the guest a new channel or the addresses of other guests (rule R24). With
// another guest, this guest uses a channel only if its own control records grant it to that guest.
#ifndef BRUSIO_CORE_GUEST_GUEST_VISIT_H
#define BRUSIO_CORE_GUEST_GUEST_VISIT_H

#include "core/guest/guest_sync.h"

// A space that both ends have.
struct guest_shared_space {
    uint64_t id;
    uint64_t revision; // the server's, from its last greeting
    bool is_synced;    // at the following two revisions
    uint64_t synced_revision;
    uint64_t synced_local_revision;
    enum guest_outcome outcome; // of the last sync
};

struct guest_visit {
    struct guest_identity server;
    enum guest_message_kind asked; // the pending request, or GUEST_MESSAGE_KIND_COUNT
    uint64_t introduced;           // the highest space ID of the control channels introduced so far
    uint64_t inquired;             // likewise, of the channels that a member was asked about
    // A member closes the connection after a greeting without channels. If the caller expects such
    // a greeting, it sets this field, and the guest asks about deleted channels first.
    bool inquires_first;
    bool is_greeted;
    bool needs_greeting;
    bool may_stay;
    bool lacks_channel;                // a channel from the last greeting could not be created yet
    struct guest_shared_space *spaces; // owned
    uint32_t space_count;
    uint32_t next; // the index at which to look for the next space to synchronize
    struct guest_sync sync;
    // Set when a member starts to refuse uploads to a space because of a quota. The caller resets
    // this field to 0.
    uint64_t over_quota;
    // The name of a channel that has just been deleted. The caller empties this field.
    char deleted[KEYSPACE_NAME_BYTES_MAX + 1];
    uint64_t name_hash;    // of the display name in the last RENAME
    bool name_was_refused; // since the last poll
};

void guest_visit_init(struct guest_visit *visit, const struct guest_identity *server);
// Also accepts a zeroed struct.
void guest_visit_release(struct guest_visit *visit);

static inline bool guest_visit_is_waiting(const struct guest_visit *visit)
{
    return visit->asked != GUEST_MESSAGE_KIND_COUNT;
}

// Appends the next request, if none is pending. Returns false if everything is up to date.
bool guest_visit_next(struct guest_visit *visit, struct guest_local *local, struct buf *request);

// Returns false if the connection must be closed.
WARN_UNUSED bool guest_visit_on_message(struct guest_visit *visit, struct guest_local *local,
                                        const struct guest_message *message);

// Schedules a greeting, and another attempt for each space whose last sync was incomplete.
void guest_visit_poll(struct guest_visit *visit);

#endif
