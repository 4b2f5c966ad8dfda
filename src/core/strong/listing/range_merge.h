// Builds one page of a sorted key listing from the pages of several replicas. It runs on the node
// that received the client's request (the gateway).
//
// In a *round*, the gateway asks replicas for a page from the same position until all slots are
// covered. That takes one request if a node has all slots. Another round follows if the replicas
// ended their pages early and the result still has room.
//
// Invariant: after a round, the result has exactly the entries between the query's position and
// `next`. Each entry is as fresh as a read of its key. Different replicas answer at different
// times, so a result that needed several requests is not a snapshot.
#ifndef BRUSIO_CORE_STRONG_LISTING_RANGE_MERGE_H
#define BRUSIO_CORE_STRONG_LISTING_RANGE_MERGE_H

#include "core/strong/listing/range_page.h"

struct range_merge {
    struct range_query query; // its `from` and `limit` are updated for each round of requests
    struct key_position from;
    uint32_t limit;
    unsigned rounds;
    struct slot_set missing; // the slots for which no replica has answered in this round
    struct buf entries;      // the merged entries; decode them with range_entry_next
    uint32_t count;
    struct key_position next;
    bool is_finished;
};

// Starts merging a sorted listing. Borrows the query's slices, except for `from`, which is copied.
// The address of `merge` must not change afterwards.
void range_merge_init(struct range_merge *merge, const struct range_query *query);
void range_merge_release(struct range_merge *merge);

// Returns the next request to send to a replica. Its value is built in `value`. The caller must set
// its keyspace and prefix.
struct request range_merge_request(const struct range_merge *merge, struct buf *value);

// Merges a replica's page into the listing. `reply` is the value of the reply to the last
// range_merge_request. Returns ERR_CORRUPT if it is malformed.
WARN_UNUSED enum err range_merge_add(struct range_merge *merge, struct slice reply);

#endif
