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
// This module does not write. Members publish the records from the registry (registry/registry.h).
#ifndef BRUSIO_CORE_GOSSIP_CONTROL_H
#define BRUSIO_CORE_GOSSIP_CONTROL_H

#include "core/gossip/control_record.h"
#include "core/gossip/replica.h"

// No annotation channel has this name, because their names cannot contain a slash.
#define CONTROL_CATALOG "all/channels"

// Returns the control channel of an annotation channel, or NULL if this peer has none. The pointer
// is borrowed until the next step. The functions below accept NULL as an empty control channel.
struct replica *control_find(const struct gossip *gossip, struct slice channel);

// Reads the current record on a subject. Returns false if there is none.
bool control_read(struct replica *control, enum control_kind kind, struct slice subject,
                  struct control_record *out);

// Returns whether a ban, hide or device record on the subject exists and is active.
bool control_is_active(struct replica *control, enum control_kind kind, struct slice subject);

struct control_access {
    enum channel_role role; // CHANNEL_ROLE_NONE if the subject is unknown, revoked or banned
    uint32_t number;        // the person's number; 0 if the subject is unknown
    uint8_t author[CONTROL_AUTHOR_BYTES];
};

// Return the access that a person or one of their devices has to the channel.
struct control_access control_access_of_author(struct replica *control,
                                               const uint8_t author[CONTROL_AUTHOR_BYTES]);
struct control_access control_access_of_device(struct replica *control, uint64_t device);

// Returns whether readers must not see the note with this key, because the note is hidden or its
// author is banned. A note that is not stable is also hidden if its author's grant was revoked.
bool control_hides(struct replica *control, struct slice key, bool is_stable);

// Returns the generation of an annotation channel as far as this peer knows it.
uint64_t control_generation(const struct gossip *gossip, struct slice channel);

// Returns the space id of one generation of a channel. Generation 0 has the id of space_id_of.
uint64_t control_space_id(struct cluster_id cluster, uint32_t keyspace, struct slice channel,
                          uint64_t generation);

#endif
