// Write ordering on a slot's primary: applies requests, one after another, to the newest version of
// a key and produces the record to replicate.
#ifndef BRUSIO_CORE_STRONG_LEGACY_ORDER_H
#define BRUSIO_CORE_STRONG_LEGACY_ORDER_H

#include "core/strong/legacy/legacy_parts.h"

// The newest version of a key. The primary updates this struct as it applies each request.
struct order {
    uint16_t slot; // the key's slot
    bool present;
    struct stamp stamp;            // the version number; zero if the key has no record
    struct operation_id operation; // ID of the operation that wrote this version
    bool replaced;                 // the key had a value before this version
    bool repeatable;               // the write has an idempotency key from the client
    uint32_t sum;                  // checksum of the value if `repeatable`, otherwise 0
    struct done_operations done;   // recent idempotent writes to the key, before this version
    uint64_t expiry_ms;            // UTC expiry time; 0 if the key has no TTL
    uint64_t stored_expiry_ms;     // expiry time of the record that is still in the store
    bool changed;
    struct stamp shared;  // version shared by a transaction's writes; zero outside transactions
    struct record record; // the record to store and replicate; valid if `changed`
    // The value's data type and bytes. `value` is set only if order_read was asked to load it, or
    // after the first write.
    uint8_t type;
    struct slice value; // empty if the key is absent
    // the key's value that was loaded or computed last; `value` may point into it
    struct buf made;
    struct buf former; // the value before `made`; a reply may still point into it
    char told[INTEGER_TEXT_BYTES_MAX];
};

// Reads the key's newest version from the store into `order`, including the value if `looks` is
// true. The caller must call order_release, even after an error.
enum err order_read(const struct strong *strong, uint32_t keyspace, uint16_t slot, struct slice key,
                    bool looks, struct order *order);
void order_release(struct order *order);

// Returns whether this request's operation ID wrote the key's newest version. Such a request is a
// retry and must not be applied again.
bool order_is_repeated(const struct request *request, const struct order *order);
// Returns whether the outcome of an earlier attempt of this write is unknowable. The attempt may
// have been applied, but later changes to the key hide the evidence.
bool order_is_past_knowing(const struct strong *strong, const struct request *request,
                           const struct order *order);

// Applies one put or delete to `order` and returns the reply. If the key's newest version has
// expired, it is deleted first, so `order` can change even if the request fails.
struct reply order_one(struct strong *strong, struct order *order, const struct request *request);

// Replaces the key's newest version with a tombstone if it has expired, so that later requests see
// the key as absent.
void order_end_due(struct strong *strong, struct order *order);

// Returns ERR_OK if this node may accept a write to the slot now. Returns ERR_RETRY if the node is
// not the primary, has no lease or is about to leave, and ERR_UNAVAILABLE if there are too few
// replicas. ERR_BUSY means that the request must wait (primary_park).
enum err primary_may_order(const struct strong *strong, const struct replica_set *set,
                           uint32_t keyspace);
// Returns the ERR_UNAVAILABLE reply for a write to a slot that has too few in-sync replicas.
struct reply primary_unavailable(const struct strong *strong, const struct replica_set *set);
// Queues the request until this node has finished taking over as primary, or until the next cluster
// map arrives.
void primary_park(struct strong *strong, uint64_t now_us, uint64_t handle,
                  const struct request *request);
// Makes the in-flight write `flight` a barrier: every write that this primary starts later commits
// after it (rule 46). No later write may be in flight yet, except those of the same transaction.
void primary_add_barrier(struct strong *strong, struct flight *flight);
// Queues `order->record` for the store and returns its in-flight write. The caller must then send
// the record to the replicas.
struct flight *primary_begin_flight(struct strong *strong, struct effects *effects,
                                    uint32_t keyspace, uint16_t slot, struct slice key,
                                    const struct order *order);

#endif
