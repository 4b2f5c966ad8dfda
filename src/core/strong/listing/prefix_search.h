// Finds the next keys with a rare prefix in the key index, for a listing in the order of the
// records.
//
// A scan of the records costs as much as there are keys. A search reads the index entries of all
// keys with the prefix, and selects the first ones after the listing's cursor. Cursors thus mean
// the same with both methods, and a listing can switch between them at any page. Each page repeats
// the search, so a prefix with many keys is left to the scan.
#ifndef BRUSIO_CORE_STRONG_LISTING_PREFIX_SEARCH_H
#define BRUSIO_CORE_STRONG_LISTING_PREFIX_SEARCH_H

#include "core/strong/listing/listings.h"
#include "core/strong/storage/prefetch.h"

struct prefix_search {
    uint32_t keyspace;
    struct slice prefix;
    struct slice after; // these two are store keys of records, and are both excluded
    struct slice end;
    size_t wanted; // the number of keys; at least 1
    // Estimates of the number of keys of any prefix: in all slots, and between `after` and `end`.
    uint64_t all_keys;
    uint64_t range_keys;
    uint64_t now_ms;
};

// Store keys in ascending order. A key may have been deleted, so the caller must read its record.
struct found_keys {
    struct store_key *names; // the caller frees it, also after an error
    size_t count;
    bool has_more;
};

// Returns ERR_BUSY if it has started a fetch. Returns ERR_UNAVAILABLE if
// the caller should scan the records, because that is cheaper or the index is incomplete or
// damaged.
WARN_UNUSED enum err prefix_search_run(struct listings *listings,
                                       const struct prefix_search *search,
                                       struct prefetch *prefetch, struct found_keys *out);

#endif
