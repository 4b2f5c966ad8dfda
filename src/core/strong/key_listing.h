// Answers a REQUEST_LIST with one page of keys, from the consecutive slots that this node serves, a
// REQUEST_RANGE from the key index, a REQUEST_COUNT from the node's counters, and a REQUEST_FEED
// from its change feed.
//
// A listing reads the newest records, and its reply waits for the batches that are in flight. Each
// key is therefore as fresh as a read of it, and a steady stream of writes cannot starve a listing.
// A REQUEST_FEED waits too, because batches from before the start of the feed never enter it.
#ifndef BRUSIO_CORE_STRONG_KEY_LISTING_H
#define BRUSIO_CORE_STRONG_KEY_LISTING_H

#include "core/strong/strong.h"

// Returns false if the request must wait for a takeover, or for the index of a new keyspace.
bool key_listing_run(struct strong *strong, struct effects *effects, uint64_t handle,
                     const struct request *request);

#endif
