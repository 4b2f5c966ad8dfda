// One-way repair: a guest makes its live versions match those of a member (rule R26).
//
// The member only reads its replica. The guest drops the versions that the member knew before the
// comparison but does not have live, and fetches the live versions that it lacks.
#ifndef BRUSIO_CORE_GUEST_GUEST_REPAIR_H
#define BRUSIO_CORE_GUEST_GUEST_REPAIR_H

#include "core/guest/guest_access.h"
#include "core/guest/guest_message.h"

// --- the member's side

// Each function appends the reply to a request. It returns false if the request is malformed or the
// store cannot be read.
bool guest_repair_serve_compare(struct space *space, const struct guest_message_compare *request,
                                struct buf *reply);
bool guest_repair_serve_list(struct space *space, const struct guest_message_list *request,
                             struct buf *reply);
bool guest_repair_serve_fetch(struct space *space, const struct guest_message_fetch *request,
                              struct buf *reply);

// --- the guest's side

struct guest_repair {
    const struct knowledge *known; // the member's K from before the comparison; borrowed
    uint64_t salt;
    bool has_compared;
    bool differs[DIGEST_GROUPS]; // the groups of slots that remain to be listed
    uint32_t group;              // the group that is being listed
    struct session_items wanted;
    uint32_t fetched; // the number of `wanted` items that the member has answered
    bool has_failed;
};

// Returns whether a member with this K may repair `space`. The member must know every operation in
// the guest's horizon, or it could restore a note whose tombstone the guest has discarded.
bool guest_repair_is_safe(const struct space *space, const struct knowledge *known);

void guest_repair_begin(struct guest_repair *repair, const struct knowledge *known, uint64_t salt);
// Also accepts a zeroed struct.
void guest_repair_release(struct guest_repair *repair);

// Appends the next request. Returns false if the repair has ended.
bool guest_repair_next(struct guest_repair *repair, struct space *space, struct buf *request);
// Returns false if the reply is malformed or unexpected.
bool guest_repair_on_reply(struct guest_repair *repair, struct guest_local *local,
                           struct replica *replica, const struct guest_message *reply);

#endif
