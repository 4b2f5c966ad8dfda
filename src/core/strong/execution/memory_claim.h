// Admits the requests that need much memory on a replica (rule 90).
//
// The size of a reply or a transaction is not known before it runs. Every request therefore starts,
// and claims memory once it has outgrown SHARE_SMALL. If the claim is refused, its transaction is
// discarded, and the request waits in a queue, where it holds only its own text.
// A *medium* request, of up to SHARE_MEDIUM, passes the *large* ones that wait for unread replies.
//
// Invariants
//  1. A request that comes from the queue has *priority*: it is refused again only if it turns
//     out to be large or suspect, each of which happens once.
//  2. At most one request has priority, and it gets it only while the output is within its share.
//     The output thus exceeds its share by at most one request. For a blocking command that has
//     kept its turn (rule 55), the share counts twice.
//  3. A request that would not fit on one of its replicas, or whose reply would not fit on its
//     gateway, fails before it has written anything.
#ifndef BRUSIO_CORE_STRONG_EXECUTION_MEMORY_CLAIM_H
#define BRUSIO_CORE_STRONG_EXECUTION_MEMORY_CLAIM_H

#include "core/strong/execution/shard_view.h"

// Makes `txn`, which has just begun on `view`, claim its memory. Borrows `request` until
// memory_claim_end.
void memory_claim_begin(struct shard_view *view, struct txn *txn, const struct request *request,
                        bool has_priority);
void memory_claim_end(struct shard_view *view);

// Chooses the request in the queue that runs with priority now, or returns NULL. The gateways take
// turns, and the requests of one gateway keep their order.
struct queued_request *memory_claim_next(struct execution *execution);

// Returns whether a blocking command that has kept its turn runs with priority now.
bool memory_claim_resume(struct execution *execution, const struct request *request,
                         struct memory_need need);

// Returns whether other requests hold memory or wait for it.
bool memory_claim_is_contended(const struct execution *execution);

#endif
