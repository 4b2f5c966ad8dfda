// The keyspaces that a device has been granted (rule R44).
//
// They are not in the view, which all guests share. A member sends their settings in WELCOME, and
// the device adds them to its stored cluster map. They stay there after a revocation, so the device
// can still read its copy.
#ifndef BRUSIO_CORE_GUEST_GUEST_KEYSPACES_H
#define BRUSIO_CORE_GUEST_GUEST_KEYSPACES_H

#include "core/node/guest_requests.h"
#include "core/node/peering.h"

// Copies the granted keyspaces of the device's map `own` into a newly decoded view.
void guest_keyspaces_carry_over(struct cluster_map *view, const struct cluster_map *own);

// Adds a keyspace or updates its settings. Returns false if they do not fit the device's map,
// because the member's map is older or a deleted keyspace of that name is not known as such yet.
bool guest_keyspaces_adopt(const struct node_parts *node,
                           const struct optimistic_keyspace *keyspace);

// Lets clients use a keyspace that has been downloaded, unless it lacks decisions that the device
// had before a restore (rule R45). Does nothing for any other replica.
void guest_keyspaces_finish_download(const struct node_parts *node, const struct replica *replica,
                                     bool lacks_decisions);
// Ends that exception. The device must have synchronized since the keyspace was resumed.
void guest_keyspaces_resume(const struct node_parts *node, const struct replica *replica);

// `replica` may be NULL.
bool guest_keyspaces_is_paused(const struct cluster_map *map, const struct replica *replica);

// Makes the copy of a deleted keyspace read-only if it has unconfirmed writes of this device.
// Returns false if it has none. `replica` may be NULL.
bool guest_keyspaces_keep_deleted(const struct node_parts *node, const struct replica *replica);

// Removes a deleted keyspace and its data.
void guest_keyspaces_remove(const struct node_parts *node, uint32_t keyspace);

// Returns the device's copy of the keyspace whose grants are in `control`, or NULL.
const struct replica *guest_keyspaces_granted_by(const struct gossip *gossip,
                                                 const struct replica *control);

// Returns the name of the channel or keyspace that `replica` holds or grants, for messages. It is
// borrowed from `map` or `replica`.
const char *guest_keyspaces_name(const struct cluster_map *map, const struct replica *replica);

#endif
