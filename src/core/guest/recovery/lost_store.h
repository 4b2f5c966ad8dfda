// Keeps the devices' lists of lost decisions (lost_list.h) while their keyspace is paused, or
// while damage to the only member stalls it.
//
// They are values in the channel CONTROL_CATALOG, which every member has and no guest does. A key
// names the keyspace's decision log, so a list never applies after the keyspace has been resumed.
#ifndef BRUSIO_CORE_GUEST_RECOVERY_LOST_STORE_H
#define BRUSIO_CORE_GUEST_RECOVERY_LOST_STORE_H

#include "core/guest/guest_access.h"

// A device has one list for each restore that it has not finished recovering from.
#define LOST_STORE_DEVICE_LISTS_MAX 4u
// This suffices for two lists of the greatest length.
#define LOST_STORE_DEVICE_PIECES_MAX 70u

// Returns an ID of the keys that a first-wins keyspace has lost on a cluster's only member, or 0 if
// it wants no copies of devices (rule R51). A list counts only for the ID that it was made for,
// because the merge draws conclusions from the keys that it lacks.
uint64_t lost_store_damage(const struct replica *replica);

// On a member, returns the reply to a LOST request.
struct guest_message lost_store_take(struct guest_local *local, uint64_t device,
                                     const struct guest_access *access,
                                     const struct guest_message_lost *request);

// On a member, deletes the lists of the keyspaces that were resumed, repaired or deleted.
void lost_store_sweep(struct guest_local *local);

// Appends the ID and the length-prefixed list of each device that still has write access.
WARN_UNUSED enum err lost_store_load(const struct gossip *gossip, const struct replica *replica,
                                     struct buf *out);

#endif
