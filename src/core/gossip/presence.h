// Records when each guest device was last connected to a member, for `brusio people list`.
//
// The times are stored in the control channel CONTROL_CATALOG, so every member knows them and no
// guest does. A connected device is recorded once per PRESENCE_MS.
#ifndef BRUSIO_CORE_GOSSIP_PRESENCE_H
#define BRUSIO_CORE_GOSSIP_PRESENCE_H

#include "core/gossip/replica.h"

#define PRESENCE_MS (5u * 60 * 1000)

// On a member, records that the device is connected now.
void presence_record(struct gossip *gossip, struct effects *effects,
                     const struct signing_secret *control_key, uint64_t device);

// Returns the UTC time that was last recorded for the device, or 0.
uint64_t presence_ms(const struct gossip *gossip, uint64_t device);

#endif
