// The execution of clients' requests on a replica: the transaction in which they run
// (shard_view.h), and the requests that wait (waiting.h).
#ifndef BRUSIO_CORE_STRONG_EXECUTION_EXECUTION_H
#define BRUSIO_CORE_STRONG_EXECUTION_EXECUTION_H

#include "core/fitness/health.h"
#include "core/strong/execution/key_uses.h"
#include "core/strong/execution/quota.h"
#include "core/strong/execution/throttle.h"
#include "core/strong/execution/waiting.h"
#include "core/strong/listing/listings.h"
#include "model/cluster_time.h"
#include "port/fiber.h"

// The reads that run on fibers (reads.h).
struct read_pool {
    const struct fiber_ops *fibers; // set by the node; if NULL, no read is ever suspended
    unsigned yield_one_in;          // for the simulator: so often a unit of work ends a read's turn
    struct list suspended;          // oldest first
    struct list idle;
    unsigned idle_count;
    unsigned taken_count;
};

// The memory that running requests have claimed (memory_claim.h).
struct memory_claims {
    size_t bytes;
    bool is_priority_taken;
    struct memory_need admitted;   // of the request that left the queue last
    struct memory_need refused;    // of the request that is about to enter it
    uint64_t last_gateway;         // the gateway's store ID in the request that left the queue last
    const struct effects *effects; // borrowed for the step in which a request runs
};

struct execution {
    const struct local_node *local;
    struct storage *storage;
    struct replication *replication;
    struct listings *listings;
    struct executor executor; // set by the node
    struct txn txn;           // reused by all requests that have no fiber
    struct rng rng;
    struct waiting waiting;
    struct read_pool reads;
    struct memory_claims claims;
    const struct request *running;     // in `txn`, for the crash report; borrowed; may be NULL
    struct write_identity fatal_write; // set by the node: it has crashed another primary (rule 91)
    const struct health *health;       // set by the node; may be NULL
    struct quota_set quotas;
    struct throttle throttle;
    struct key_uses *uses;
    uint64_t epoch;           // of the last map for which execute_on_map ran
    uint64_t fetched_us;      // when the store last finished a fetch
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

// Returns whether the simulator ends a read's turn at this unit of work.
static inline bool execution_yields_at_random(struct execution *execution)
{
    unsigned one_in = execution->reads.yield_one_in;
    return one_in != 0 && rng_one_in(&execution->rng, one_in);
}

#endif
