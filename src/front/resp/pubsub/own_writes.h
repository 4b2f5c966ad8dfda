// The most recent writes of one client, by which NOLOOP recognizes them in the change feed.
//
// The feed can merge several versions of a key into one commit. That commit counts as the client's
// only if the client wrote all of them.
#ifndef BRUSIO_FRONT_RESP_PUBSUB_OWN_WRITES_H
#define BRUSIO_FRONT_RESP_PUBSUB_OWN_WRITES_H

#include "core/strong/replication/commits.h"

#define OWN_WRITES_MAX 512

struct own_write {
    uint64_t name_hash;
    struct stamp former;
    struct stamp stamp;
};

// A zeroed struct is empty, and the owner frees `ring`.
struct own_writes {
    struct own_write *ring; // of OWN_WRITES_MAX
    uint64_t added;
};

// Adds writes in the encoding of txn_describe_writes.
void own_writes_add(struct own_writes *writes, struct slice encoded);
bool own_writes_include(const struct own_writes *writes, const struct commit *commit);

#endif
