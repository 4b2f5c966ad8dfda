// The requests that read many slots of a keyspace: listings, key counts and pages of the change
// feed. They run outside transactions (key_listing.h).
#ifndef BRUSIO_CORE_STRONG_LISTING_LISTINGS_H
#define BRUSIO_CORE_STRONG_LISTING_LISTINGS_H

#include "core/strong/replication/replication.h"

struct listings {
    const struct local_node *local;
    struct storage *storage;
    struct replication *replication;
    uint64_t feed_layouts[KEYSPACES_MAX]; // by place in the map; 0 until needed (feed_page.h)
};

// Sets up the state, or resets it after a change of the cluster map. `replication` is borrowed.
static inline void listings_reset(struct listings *listings, struct replication *replication)
{
    *listings = (struct listings){
        .local = replication->local, .storage = replication->storage, .replication = replication};
}

#endif
