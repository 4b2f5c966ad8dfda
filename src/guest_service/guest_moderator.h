// Sends the moderation decisions of a guest's user to a member, which checks the user's role
// (guest_changes.h). Each decision has its own connection, so it never waits for a synchronization.
#ifndef BRUSIO_GUEST_SERVICE_GUEST_MODERATOR_H
#define BRUSIO_GUEST_SERVICE_GUEST_MODERATOR_H

#include "core/guest/guest_outbound.h"
#include "people/registry.h"

// The limit of decisions that wait for their replies. It is below a member's limit of connections
// per person.
#define GUEST_MODERATOR_CALLS_MAX 4u

struct guest_moderator_call {
    uint64_t connection; // 0 if the entry is unused
    struct decision decision;
    registry_done *done;
    void *context;
};

// A zeroed struct is ready for use once `outbound` and `net` are set.
struct guest_moderator {
    const struct guest_outbound *outbound; // borrowed
    struct guest_net net;
    uint64_t last_call;
    struct guest_moderator_call calls[GUEST_MODERATOR_CALLS_MAX];
};

// Returns the interface for registry_set_remote. It borrows `moderator`.
struct registry_remote guest_moderator_remote(struct guest_moderator *moderator);

// These functions handle the events of guest connections. They return false, and do nothing, for a
// connection that this module did not open.
bool guest_moderator_on_opened(struct guest_moderator *moderator, uint64_t connection,
                               const struct guest_identity *identity);
bool guest_moderator_on_message(struct guest_moderator *moderator, uint64_t connection,
                                struct slice message);
bool guest_moderator_on_closed(struct guest_moderator *moderator, uint64_t connection,
                               const char *reason);

#endif
