// Reads control channels, which tell every peer who has access to an annotation channel and which
// of its notes are hidden (rule R20).
//
// Control channels belong to the reserved family KEYSPACE_CONTROL, which accepts only operations
// that the cluster's control key has signed. An annotation channel that is shared or moderated has
// a control channel of the same name. One more control channel, CONTROL_CATALOG, counts how often
// each channel has been deleted. That count is the channel's *generation*. It is part of the space
// id, so the replicas of a deleted channel never exchange data with those of a later one.
//
// Invariants
//  1. A record is superseded only by a record with a higher sequence number, and readers take the
//     live version with the highest number. The result is independent of the order of arrival.
//  2. Bans and hides filter reads. They do not affect which operations a replica stores.
//
// This module does not write. Members publish the records from the registry (people/registry.h).
#ifndef BRUSIO_CORE_GOSSIP_CONTROL_H
#define BRUSIO_CORE_GOSSIP_CONTROL_H

#include "core/gossip/control_record.h"
#include "core/gossip/replica.h"

// The name of the control channel that counts how often each channel has been deleted. It cannot
// collide with an annotation channel's name, because those names cannot contain a slash.
#define CONTROL_CATALOG "all/channels"

// Returns the control channel of an annotation channel, which holds its access and moderation
// records, or NULL if this peer has none. The pointer is valid until the next event is processed.
// The functions below treat NULL as an empty control channel.
struct replica *control_find(const struct gossip *gossip, struct slice channel);

// Reads the current access or moderation record of the given kind for `subject`, such as an author
// or a device. Returns false if there is none.
bool control_read(struct replica *control, enum control_kind kind, struct slice subject,
                  struct control_record *out);

// Returns whether an active ban, hide or device record exists for `subject`, which is an author, a
// note's key or a device ID, respectively.
bool control_is_active(struct replica *control, enum control_kind kind, struct slice subject);

struct control_access {
    enum channel_role role; // CHANNEL_ROLE_NONE for an unknown, revoked or banned person or device
    uint32_t number;        // the person's serial number in the cluster; 0 if the person is unknown
    uint8_t author[CONTROL_AUTHOR_BYTES];
};

// These two functions return the access that a person, or one of a person's devices, has to a
// channel.
struct control_access control_access_of_author(struct replica *control,
                                               const uint8_t author[CONTROL_AUTHOR_BYTES]);
struct control_access control_access_of_device(struct replica *control, uint64_t device);

// Returns whether readers must not see the note with this key, because a moderator has hidden the
// note or banned its author. A note is also hidden if its author's access was revoked and the note
// is not stable, that is, not confirmed by the keyspace's primary.
bool control_hides(struct replica *control, struct slice key, bool is_stable);

// Returns the generation of an annotation channel: how often the channel has been deleted, as far
// as this peer knows.
uint64_t control_generation(const struct gossip *gossip, struct slice channel);

// Returns the ID under which a channel is stored and replicated. `generation` is how often the
// channel has been deleted, so a recreated channel gets a new ID. For generation 0, the result
// equals that of space_id_of.
uint64_t control_space_id(struct cluster_id cluster, uint32_t keyspace, struct slice channel,
                          uint64_t generation);

#endif
