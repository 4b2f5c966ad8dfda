// Answers a REQUEST_LIST with one page of keys, from the consecutive slots that this node serves, a
// REQUEST_RANGE from the key index, a REQUEST_COUNT from the node's counters, and a REQUEST_FEED
// from its change feed.
//
// A listing reads the newest records, and its reply waits until the replication batches in flight
// are committed. Each key is therefore as fresh as a read of it, and a steady stream of writes
// cannot starve a listing. A REQUEST_FEED also waits for those batches, because a batch that was
// written before the feed started recording never appears in the feed.
#ifndef BRUSIO_CORE_STRONG_LISTING_KEY_LISTING_H
#define BRUSIO_CORE_STRONG_LISTING_KEY_LISTING_H

#include "core/strong/listing/listings.h"
#include "core/strong/storage/prefetch.h"

// Runs a list, range, count or change feed request. Returns false if the request must be tried
// again later, because it has started fetches, a failover is unfinished, or the key index of a
// new keyspace is not ready.
bool key_listing_run(struct listings *listings, struct effects *effects, uint64_t handle,
                     const struct request *request, uint64_t now_ms, struct prefetch *prefetch);

#endif
