// Pages of a primary's change feed (commits.h), for watches on other nodes.
//
// Under consistent hashing no node sees every commit, so a watch polls each primary with a
// REQUEST_FEED. The request's value is a query, and the reply's value is a page. A page contains
// only keys of the primary's own slots. Each key's commits are therefore reported in order as long
// as the primaries do not change (see feed_layout).
#ifndef BRUSIO_CORE_STRONG_LISTING_FEED_PAGE_H
#define BRUSIO_CORE_STRONG_LISTING_FEED_PAGE_H

#include "core/strong/replication/commits.h"
#include "model/cluster_map.h"
#include "model/request.h"

struct listings;

// A special feed position. A query for it returns no commits, only the feed's current position.
#define FEED_NEWEST UINT64_MAX
// A page ends after the entry that reaches one of these limits.
#define FEED_PAGE_ENTRIES_MAX 1000u
#define FEED_PAGE_BYTES_MAX (256u << 10)

enum feed_state {
    FEED_CURRENT,  // the page reaches the end of the feed
    FEED_HAS_MORE, // the page is full
    FEED_HAS_GAP   // commits were evicted or missed, so the watch must list the keys again
};

struct feed_page {
    uint64_t layout;   // the result of feed_layout for the primary's cluster map
    uint64_t position; // the next query continues after this position
    enum feed_state state;
    struct cursor entries; // the encoded commits; feed_page_next decodes them
};

// Returns the keyspace's layout: a hash of which process is the primary of each slot. Positions in
// the primaries' feeds stay valid across cluster maps that have the same layout.
uint64_t feed_layout(const struct cluster_map *map, const struct map_keyspace *keyspace);

// Encodes a query for the commits after position `after` whose keys start with `prefix`.
void feed_query_encode(struct buf *out, uint64_t after, struct slice prefix);

// Encodes a query for the keyspace events after position `after`. The entries of its page are a log
// (core/txn/key_events.h).
void feed_query_encode_events(struct buf *out, uint64_t after);

// Answers a REQUEST_FEED with one page of the change feed, and starts recording the feed if
// necessary. The reply points into `out`. Fails with ERR_RETRY if this node is not the primary of
// the request's slot.
struct reply feed_page_read(struct listings *listings, const struct request *request,
                            struct buf *out);

// These return false if the page is malformed. `out` borrows from `bytes`.
bool feed_page_decode(struct slice bytes, struct feed_page *out);
bool feed_page_decode_events(struct slice bytes, struct feed_page *out);

// Reads the page's next commit and its position. Returns false after the last one.
bool feed_page_next(struct feed_page *page, struct commit *commit, uint64_t *position);

#endif
