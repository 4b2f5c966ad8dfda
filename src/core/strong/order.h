// Ordering, at a slot's primary: what requests make of the newest version of a key.
#ifndef BRUSIO_CORE_STRONG_ORDER_H
#define BRUSIO_CORE_STRONG_ORDER_H

#include "core/strong/strong_parts.h"

// The newest version of a key while requests are ordered on it, one after the other.
struct order {
    uint16_t slot; // of the key
    bool present;
    struct stamp stamp;            // zero when there never was a version
    struct operation_id operation; // that wrote it
    bool replaced;                 // it was not the key's first value
    bool repeatable;               // its client may repeat it
    uint32_t sum;                  // of the value, if so
    struct done_operations done;   // those that it and older versions replaced
    uint64_t expiry_ms;            // 0: never
    uint64_t stored_expiry_ms;     // of the record in the store
    bool changed;
    struct stamp shared;  // of all writes of one step; zero: each gets a stamp of its own
    struct record record; // when changed
    // Of the value, if some request looks at it, and from the first change on:
    uint8_t type;
    struct slice value; // empty without one
    struct buf made;    // what was copied or made last: `value` may lie there,
    struct buf former;  // and before that; a reply's value may
    char told[INTEGER_TEXT_BYTES_MAX];
};

// Reads the newest version from the store; `looks`: its value too. To be ended by order_release in
// any case.
enum err order_read(const struct strong *strong, uint32_t keyspace, uint16_t slot, struct slice key,
                    bool looks, struct order *order);
void order_release(struct order *order);

// The newest version was written by this very operation: it is done, and not done twice.
bool order_is_repeated(const struct request *request, const struct order *order);
// Whether an earlier try of this write may have been done, and nothing tells any more.
bool order_is_past_knowing(const struct strong *strong, const struct request *request,
                           const struct order *order);

// The answer to one put or delete on top of `order`, which moves on when it writes; also when the
// newest version had expired, for then it is ended first.
struct reply order_one(struct strong *strong, struct order *order, const struct request *request);

// What has expired is deleted first: nothing is ordered on it any more.
void order_end_due(struct strong *strong, struct order *order);

// What keeps this node from ordering in a slot: ERR_OK (nothing), ERR_RETRY (it is not the primary,
// has no lease, or is about to leave), ERR_BUSY (not yet: park), ERR_UNAVAILABLE (too few
// replicas).
enum err primary_may_order(const struct strong *strong, const struct replica_set *set,
                           uint32_t keyspace);
// What a write is answered when there are too few.
struct reply primary_unavailable(const struct strong *strong, const struct replica_set *set);
// Keeps the request until the takeover is done, or for the next map.
void primary_park(struct strong *strong, uint64_t now_us, uint64_t handle,
                  const struct request *request);
// Makes every record that is ordered later commit after this one (rule 46). No flight that was
// ordered after it may exist yet, except those of the same transaction.
void primary_add_barrier(struct strong *strong, struct flight *flight);
// Writes the ordered record, which is still to be sent.
struct flight *primary_begin_flight(struct strong *strong, struct effects *effects,
                                    uint32_t keyspace, uint16_t slot, struct slice key,
                                    const struct order *order);

#endif
