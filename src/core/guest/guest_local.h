// The state that the client and server sides of the guest protocol share on one node.
#ifndef BRUSIO_CORE_GUEST_GUEST_LOCAL_H
#define BRUSIO_CORE_GUEST_GUEST_LOCAL_H

#include "core/guest/guest_contacts.h"
#include "core/guest/guest_quota.h"
#include "core/guest/guest_view.h"
#include "core/node/peering.h"
#include "port/guest_net.h"

struct guest_config {
    struct guest_identity self;
    struct signing_key authority;
    // Only a member has these three fields. `address` is where guests reach it.
    struct signing_secret authority_secret;
    struct signing_secret control_secret;
    char address[ADDRESS_BYTES_MAX + 1];
    uint32_t person; // the number of a guest's person
    uint16_t port;   // where a guest listens; 0 if it does not
    // The guest addresses from a guest's invitation, separated by commas; borrowed.
    struct slice seeds;
    struct guest_limits limits;
    uint64_t seed; // random, and different at every start
};

struct guest_local {
    struct guest_config config;
    struct rng rng;
    struct guest_quotas quotas;
    struct buf view; // the newest signed view; empty if there is none yet
    uint64_t view_epoch;
    // On a member, the addresses for the next view. On a guest, the addresses from `view`.
    struct guest_addresses addresses;
    bool addresses_changed;
    uint64_t directory_mark;        // see guest_directory.c
    struct guest_contacts contacts; // on a guest, the other guests of its channels
    uint64_t saved_contacts;        // the revision of `contacts` that is in the store
    // A member's view describes another cluster, which was restored from a backup of this one.
    bool cluster_was_replaced;
    // These three fields are valid during a step.
    struct node_parts node;
    struct gossip *gossip;
    struct effects *effects;
};

// Copies the configuration.
void guest_local_init(struct guest_local *local, const struct guest_config *config);
void guest_local_release(struct guest_local *local);

static inline bool guest_local_is_member(const struct guest_local *local)
{
    return local->config.self.role == GUEST_ROLE_MEMBER;
}

// On a guest, loads the view and the contacts that an earlier process stored.
void guest_local_load(struct guest_local *local);
// On a guest, stores the contacts if they have changed.
void guest_local_save(struct guest_local *local);

// On a member, signs a new view if the cluster map or a guest address has changed.
void guest_local_refresh_view(struct guest_local *local);
// On a guest, adopts a view that is newer than its own. Ignores an empty slice. Returns false if
// the view is malformed or forged.
WARN_UNUSED bool guest_local_adopt_view(struct guest_local *local, struct slice view,
                                        enum guest_role sender);

// Returns the family of annotation channels or of control channels, or NULL if the map lacks it.
const struct optimistic_keyspace *guest_local_family(const struct guest_local *local,
                                                     bool is_control);

#endif
