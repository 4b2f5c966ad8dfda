// Redeems invitations that arrive on a member's guest port, and issues the devices' certificates.
#ifndef BRUSIO_GUEST_SERVICE_GUEST_ADMISSION_H
#define BRUSIO_GUEST_SERVICE_GUEST_ADMISSION_H

#include "adapter/guest_port/guest_enrollment.h"
#include "people/registry.h"

// Unauthenticated clients can send requests to redeem an invitation, so at most this many such
// requests may be queued at a time.
#define GUEST_APPLICATIONS_MAX 16u

struct guest_admissions {
    struct registry *registry; // borrowed
    struct registry_root root;
    struct guest_net net;
    unsigned pending;
};

// Handles a guest device's request to redeem an invitation. It replies immediately or after the
// user registry has processed the request, and then closes the connection. `admissions` and its
// network must stay valid until the registry is closed.
void guest_admissions_take(struct guest_admissions *admissions, uint64_t connection,
                           struct slice message);

#endif
