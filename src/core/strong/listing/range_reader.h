// Reads one page of a sorted listing (range_page.h) from the slots that this node serves.
//
// The work depends on the size of the page and on the number of pending writes, but not on the
// total number of keys. A page ends early if too many of the indexed keys are hidden, for example
// just after FLUSHDB.
#ifndef BRUSIO_CORE_STRONG_LISTING_RANGE_READER_H
#define BRUSIO_CORE_STRONG_LISTING_RANGE_READER_H

#include "core/strong/listing/listings.h"
#include "core/strong/storage/prefetch.h"

// Answers a REQUEST_RANGE from the newest records, committed or not. The reply borrows `out`. Fails
// with ERR_NOT_YET if the keyspace's index is not ready.
// The reply is invalid if this has started fetches.
struct reply range_read(const struct listings *listings, const struct request *request,
                        struct prefetch *prefetch, struct buf *out);

#endif
