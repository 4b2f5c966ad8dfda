// Redeems invitations that arrive on a member's guest port, and issues the devices' certificates.
#ifndef BRUSIO_PROG_BRUSIOD_GUEST_ADMISSION_H
#define BRUSIO_PROG_BRUSIOD_GUEST_ADMISSION_H

#include "adapter/guest/guest_enrollment.h"
#include "registry/registry.h"

// Strangers can send applications, so only this many may wait in the registry's queue.
#define GUEST_APPLICATIONS_MAX 16u

struct guest_admissions {
    struct registry *registry; // borrowed
    struct registry_root root;
    struct guest_net net;
    unsigned pending;
};

// Answers the application, now or when the registry has decided, and then closes the connection.
// `admissions` and its network must stay valid until the registry is closed.
void guest_admissions_take(struct guest_admissions *admissions, uint64_t connection,
                           struct slice message);

#endif
