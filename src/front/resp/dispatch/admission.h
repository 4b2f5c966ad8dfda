// Decides which clients may read large input: a command, a transaction or an unanswered pipeline.
//
// Such input needs a reservation from the budget `resp->input` (front/entry/input_budget.h).
//
// Invariants
//  1. Small input needs no reservation and never waits here.
//  2. A reservation covers the whole argument that is being read, so the client that has read last
//     can always finish it. Unless it lapses, it lasts until the reply.
//
// Clients that do not finish their input are disconnected by client_memory.h.
#ifndef BRUSIO_FRONT_RESP_DISPATCH_ADMISSION_H
#define BRUSIO_FRONT_RESP_DISPATCH_ADMISSION_H

#include "front/resp/connection/client.h"

void admission_init(struct resp *resp);
// Must be called at the start of each run.
void admission_update_clock(struct resp *resp);

static inline bool admission_is_waiting(const struct client *client)
{
    return input_claim_is_waiting(&client->input);
}

// Returns whether the client may read from its socket. Otherwise it is scheduled when it may.
bool admission_request(struct client *client);
// Updates the client's share of `resp->input`, and ends a reservation that has been used.
// Returns the bytes that the client has allocated for that share.
size_t admission_count(struct client *client);
// Must be called before the client is freed.
void admission_forget(struct client *client);

// Admits waiting clients in order.
void admission_run(struct resp *resp);

#endif
