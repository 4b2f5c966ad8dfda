// Divides the transactions of a batch (batch.h) into one request per shard, and keeps their results
// until the batch can deliver them in order. A transaction is identified by its position in the
// batch. This module sends nothing itself.
//
// The batch proceeds in rounds. A round's requests are in flight together, and the next round
// starts when all have been answered.
//
// Invariants
//  1. A request has its shard's transactions in their original order, and skips none that lacks a
//     result. The commands for one slot therefore take effect in order.
//  2. The first request of a round has the first transaction that lacks a result.
//  3. A transaction that may have had an effect is never sent again.
#ifndef BRUSIO_FRONT_RESP_KEYS_SCATTER_H
#define BRUSIO_FRONT_RESP_KEYS_SCATTER_H

#include "core/command/program.h"
#include "front/resp/connection/client.h"

// The undelivered transactions of a batch, or those of one request. All slices are borrowed.
struct transactions {
    struct slice program;
    struct slice resolved;
    struct slice slots; // model/slot_list.h
};

struct scatter;

// The caller owns the result. scatter_free and scatter_held accept NULL.
struct scatter *scatter_new(void);
void scatter_free(struct scatter *scatter);
// Returns the bytes that are allocated.
size_t scatter_held(const struct scatter *scatter);

// Returns whether transactions in the two slots can share a request. `keyspace` is NULL if a
// request must stay in one slot.
static inline bool scatter_can_share(const struct map_keyspace *keyspace, uint16_t a, uint16_t b)
{
    return a == b ||
           (keyspace != NULL && map_keyspace_slot(keyspace, a) == map_keyspace_slot(keyspace, b));
}

// Starts a round for `all`, whose first transaction has the position `first`. Returns the number of
// requests, at most CLIENT_ASKED_MAX. With `keeps_order`, the round ends at the second shard.
unsigned scatter_plan(struct scatter *scatter, const struct map_keyspace *keyspace,
                      const struct transactions *all, size_t first, bool keeps_order);

// Returns one of the round's requests, which is valid until the next call.
struct transactions scatter_request(struct scatter *scatter, const struct transactions *all,
                                    unsigned request);

// Stores the results in the reply to a request. An error counts for all of its transactions.
void scatter_on_reply(struct scatter *scatter, unsigned request, const struct reply *reply);

// Discards the results of transactions that did nothing and have stopped their request. Those run
// again, so that the transactions behind them cannot overtake them.
void scatter_end_round(struct scatter *scatter);

// Visits the tickets of the pending pops among the stored results.
void scatter_visit_tickets(const struct scatter *scatter,
                           void (*visit)(void *context, struct pop_ticket ticket), void *context);

// Removes a transaction's result, or returns false if it has none. `out` is valid until the next
// round.
bool scatter_take(struct scatter *scatter, size_t position, struct result *out);

#endif
