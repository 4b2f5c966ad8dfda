// The guest addresses of the members. Each member stores its own address in the control channel
// CONTROL_CATALOG, which only members and roaming peers replicate. Every member can therefore put
// all addresses into the view.
#ifndef BRUSIO_CORE_GUEST_GUEST_DIRECTORY_H
#define BRUSIO_CORE_GUEST_GUEST_DIRECTORY_H

#include "core/guest/guest_local.h"

// Publishes this member's address if necessary, and updates `local->addresses`.
void guest_directory_refresh(struct guest_local *local);

#endif
