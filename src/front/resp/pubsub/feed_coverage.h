// The slots of which this node's change feed has every commit: those that it replicates in sync.
// Without a lease there are none, because the cluster may have excluded the node from replication.
#ifndef BRUSIO_FRONT_RESP_PUBSUB_FEED_COVERAGE_H
#define BRUSIO_FRONT_RESP_PUBSUB_FEED_COVERAGE_H

#include "front/resp/connection/resp.h"
#include "wire/slot_set.h"

struct covered_keyspace {
    uint32_t id;
    struct slot_set slots;
};

// A zeroed struct covers nothing, and the owner frees `keyspaces`.
struct feed_coverage {
    uint64_t epoch;   // of the cluster map that it describes; 0 without a lease
    uint64_t updates; // how often it has been computed
    struct covered_keyspace *keyspaces;
    unsigned count;
};

// Follows the cluster map and the lease. Returns true, and sets `lost`, if some slots of any
// keyspace are no longer covered.
bool feed_coverage_update(struct feed_coverage *coverage, const struct resp *resp,
                          struct slot_set *lost);
bool feed_coverage_includes(const struct feed_coverage *coverage, uint32_t keyspace, uint16_t slot);

#endif
