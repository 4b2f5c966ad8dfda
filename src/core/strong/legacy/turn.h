// Key reservations on a primary, which keep transactions from starving.
//
// A transaction ("group") can start only when none of its keys has an in-flight write. Under a
// steady stream of writes to two of its keys, that may never happen. A waiting transaction
// therefore reserves its keys ("takes the turn") once a later write overtakes it. Requests for
// those keys that arrived after the transaction then wait until it has started.
//
// Guarantee: a transaction that waits for busy keys is delayed only by requests that arrived before
// it, and by the few that had already started when it reserved its keys.
//
// Invariants
//  1. At most one transaction holds the reservation. A transaction that arrived earlier takes it
//     from the holder, so the oldest always makes progress and two never wait for each other.
//  2. Only requests that arrived after the holder wait for the reservation.
#ifndef BRUSIO_CORE_STRONG_LEGACY_TURN_H
#define BRUSIO_CORE_STRONG_LEGACY_TURN_H

#include "base/list.h"
#include "base/table.h"
#include "model/request.h"

struct turn {
    bool is_taken;
    uint64_t handle; // request handle of the transaction that holds the reservation
    uint64_t since_us;
    uint32_t keyspace;
    struct table keys;
    struct list waiting; // requests (struct pending) that wait for the key reservation to end
};

void turn_init(struct turn *turn);
// Frees the key reservation. `turn->waiting` must be empty.
void turn_release(struct turn *turn);

// Reserves the keys of a waiting transaction that arrived at `since_us`. Returns false if this
// transaction, or one that arrived no later, already holds the reservation. After a true result the
// caller must retry the requests in `turn->waiting`, which waited for the previous holder.
bool turn_take(struct turn *turn, uint64_t handle, uint64_t since_us, const struct request *group);

// Ends the key reservation if the transaction `handle` holds it, and returns whether it did. The
// caller must then retry the requests in `turn->waiting`.
bool turn_end(struct turn *turn, uint64_t handle);

// Returns the arrival time of the transaction that has reserved this key, or UINT64_MAX if the key
// is not reserved. Requests that arrived later must wait.
uint64_t turn_since(const struct turn *turn, uint32_t keyspace, struct slice key);

#endif
