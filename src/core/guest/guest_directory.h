// The addresses at which cluster members accept connections from guests. Each member stores its own
// address in the channel CONTROL_CATALOG, which all members replicate and guests do not. Every
// member can therefore include all addresses in the cluster description that it sends to guests
// (guest_view.h).
#ifndef BRUSIO_CORE_GUEST_GUEST_DIRECTORY_H
#define BRUSIO_CORE_GUEST_GUEST_DIRECTORY_H

#include "core/guest/guest_local.h"

// Publishes the address at which this member accepts guests, if it has changed. Then reads all
// members' addresses into `local->addresses`.
void guest_directory_refresh(struct guest_local *local);

#endif
