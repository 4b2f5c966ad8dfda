// The execution of clients' requests on a replica: the transaction in which they run
// (shard_view.h), and the requests that wait (waiting.h).
#ifndef BRUSIO_CORE_STRONG_EXECUTION_EXECUTION_H
#define BRUSIO_CORE_STRONG_EXECUTION_EXECUTION_H

#include "core/strong/execution/waiting.h"
#include "core/strong/listing/listings.h"
#include "model/cluster_time.h"

struct execution {
    const struct local_node *local;
    struct storage *storage;
    struct replication *replication;
    struct listings *listings;
    struct executor executor; // set by the node
    struct txn txn;           // reused by all requests
    struct rng rng;
    struct waiting waiting;
    node_set full;            // the members that have reported a full store
    struct cluster_time time; // set by the node
    bool is_resuming;         // set by the node: requests wait after a long turn (rule 56)
    uint64_t backlog_us;      // since when requests have waited for their turn; 0 if none does
};

// `listings` is borrowed until execution_release.
void execution_init(struct execution *execution, struct listings *listings, uint64_t seed);
void execution_release(struct execution *execution);

// Returns whether a record with this expiry time has expired. 0 stands for no expiry.
static inline bool execution_is_due(const struct execution *execution, uint64_t expiry_ms)
{
    return expiry_ms != 0 && expiry_ms <= execution->time.now_ms;
}

#endif
