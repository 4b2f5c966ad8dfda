// The control channel that grants a whole optimistic keyspace to devices (rule R44).
//
// Its name is "keyspace/", the keyspace's ID and a hash of its secret. No annotation channel has
// such a name. A grant never applies to a later keyspace of the same name, nor to one that has the
// same ID after a restore.
#ifndef BRUSIO_CORE_GOSSIP_KEYSPACE_GRANT_H
#define BRUSIO_CORE_GOSSIP_KEYSPACE_GRANT_H

#include "core/gossip/control.h"

struct keyspace_grant {
    char channel[KEYSPACE_NAME_BYTES_MAX + 1];
};

// Returns whether devices can be invited to the keyspace.
static inline bool keyspace_grant_is_possible(const struct optimistic_keyspace *keyspace)
{
    return !keyspace->is_family && !keyspace->is_signed;
}

struct keyspace_grant keyspace_grant_of(uint32_t keyspace, uint64_t secret);

// Returns the keyspace ID in a control channel's name, or 0 if the channel grants no keyspace.
uint32_t keyspace_grant_id(struct slice channel);

static inline bool keyspace_grant_is(const char *channel)
{
    return keyspace_grant_id(slice_of_text(channel)) != 0;
}

// Returns the keyspace that a control channel grants, borrowed from `map`, or NULL.
const struct optimistic_keyspace *keyspace_grant_find(const struct cluster_map *map,
                                                      struct slice channel);

// Returns the control channel that decides who may use `replica`, as control_find does.
struct replica *keyspace_grant_control(const struct gossip *gossip, const struct replica *replica);

#endif
