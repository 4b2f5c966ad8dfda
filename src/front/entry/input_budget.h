// Divides a server's memory for large input among its clients. The Redis and HTTP servers have one
// budget each.
//
// A client needs a reservation for the input that it has announced. If it gets none, it waits in a
// queue, and its input stays in the socket. A reservation lapses when the socket is empty. The
// input is then *idle*: it counts only with the bytes that have arrived, and against a higher
// limit, because the node makes no copies of it. A sender is *slow* once its input has been idle
// for longer than a healthy link explains.
//
// Unfinished requests could take all memory and wait for each other. One fast and one slow sender
// at a time therefore have an *overdraft*, which exempts them from the limits.
//
// Invariants
//  1. Clients that have begun their input are admitted first, and any client that fits may pass.
//  2. If a client still waits after input_budget_run, another one has the overdraft of its lane.
//  3. Large input stops at a lower limit than medium input, and slow senders stop before fast ones.
//  4. Idle input keeps an overdraft only if it does not fit within the limit.
//
// All operations take constant time for each client that they admit. The servers disconnect the
// clients that do not finish their input.
#ifndef BRUSIO_FRONT_ENTRY_INPUT_BUDGET_H
#define BRUSIO_FRONT_ENTRY_INPUT_BUDGET_H

#include "base/list.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// One client's part of a budget. It starts zeroed, with an initialized `link`.
struct input_claim {
    struct list link;      // in a queue of clients that wait for a reservation
    size_t needed_bytes;   // as last requested
    size_t reserved_bytes; // 0 without a reservation
    size_t counted_bytes;  // reserved or allocated
    uint64_t idle_us;      // for how long the node has waited for the sender
    uint64_t measured_us;  // when `idle_us` was last updated
    bool is_idle;          // the node is neither reading nor running this input
    bool is_admitted;      // the client has had a reservation for this input
};

enum input_pace { INPUT_FAST, INPUT_SLOW, INPUT_PACES };

// The senders of one pace.
struct input_lane {
    struct list growing;           // the waiting clients that have had a reservation
    struct list arriving;          // the other waiting clients
    struct input_claim *overdrawn; // borrowed; NULL if no client has the overdraft
    uint64_t advanced_us;          // when the queues were last empty or the overdraft was passed on
};

struct input_limits {
    size_t active_bytes; // of the input that is not idle
    size_t step_bytes;   // the four limits of invariant 3 are two to five times this
    size_t medium_bytes; // a longer request is large
};

struct input_budget {
    struct input_limits limits;
    uint64_t now_us; // the server advances it
    size_t bytes;    // of all claims
    size_t idle_bytes;
    struct input_lane lanes[INPUT_PACES];
};

void input_budget_init(struct input_budget *budget, struct input_limits limits);

static inline bool input_claim_is_waiting(const struct input_claim *claim)
{
    return !list_empty(&claim->link);
}

static inline bool input_lane_has_queue(const struct input_lane *lane)
{
    return !list_empty(&lane->growing) || !list_empty(&lane->arriving);
}

static inline bool input_budget_has_queue(const struct input_budget *budget)
{
    return input_lane_has_queue(&budget->lanes[INPUT_FAST]) ||
           input_lane_has_queue(&budget->lanes[INPUT_SLOW]);
}

static inline bool input_budget_is_overdrawn_by(const struct input_budget *budget,
                                                const struct input_claim *claim)
{
    return budget->lanes[INPUT_FAST].overdrawn == claim ||
           budget->lanes[INPUT_SLOW].overdrawn == claim;
}

// Returns for how long the client with the lane's overdraft has held up its queue.
uint64_t input_budget_delay_us(const struct input_budget *budget, enum input_pace pace);

// Reserves `bytes`, which include those that have arrived, or queues the claim and returns false.
// The claim must not be waiting already.
bool input_budget_request(struct input_budget *budget, struct input_claim *claim, size_t bytes);
// Notes that the client has allocated `bytes`. Idle input loses its reservation.
void input_budget_count(struct input_budget *budget, struct input_claim *claim, size_t bytes,
                        bool is_idle);
// Ends the claim, which can then be freed or used for the next request.
void input_budget_release(struct input_budget *budget, struct input_claim *claim);

// Admits waiting clients in order, and calls `resume` for each.
void input_budget_run(struct input_budget *budget, void (*resume)(struct input_claim *claim));

#endif
