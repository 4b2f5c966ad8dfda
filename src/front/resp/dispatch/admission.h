// Decides which clients may read large input: a command, a transaction or an unanswered pipeline.
//
// Such input needs a reservation from `resp->input_bytes_max`. A client that gets none waits in a
// queue, and its input stays in the socket. The protocol announces the size of only one argument
// at a time, so reservations grow, and unfinished commands could take all memory and wait for each
// other. One client at a time therefore has the *overdraft*, which lets it exceed the limit.
//
// Invariants
//  1. Small input needs no reservation and never waits here.
//  2. A reservation covers the whole argument that is being read, and lasts until the reply.
//  3. Clients that have a reservation are admitted before those that have none.
//  4. If a client still waits after admission_run, another one has the overdraft.
//
// Clients that do not use their reservations are disconnected by client_memory.h.
#ifndef BRUSIO_FRONT_RESP_DISPATCH_ADMISSION_H
#define BRUSIO_FRONT_RESP_DISPATCH_ADMISSION_H

#include "front/resp/connection/client.h"

struct admission {
    struct list growing;      // the waiting clients that have a reservation
    struct list arriving;     // the other waiting clients
    struct client *overdrawn; // borrowed; NULL if no client has the overdraft
    uint64_t advanced_us;     // when the queues were last empty or a client was admitted from them
    uint64_t long_turns_us;   // the total length of the node's long turns at that time
};

void admission_init(struct admission *admission);

static inline bool admission_has_queue(const struct admission *admission)
{
    return !list_empty(&admission->growing) || !list_empty(&admission->arriving);
}

static inline bool admission_is_waiting(const struct client *client)
{
    return !list_empty(&client->input.link);
}

// Returns whether the client may read from its socket. Otherwise it is scheduled when it may.
bool admission_request(struct client *client);
// Updates the client's share of `resp->input_bytes`, and ends a reservation that has been used.
// Returns the bytes that the client has allocated for that share.
size_t admission_count(struct client *client);
// Must be called before the client is freed.
void admission_forget(struct client *client);

// Admits waiting clients in order.
void admission_run(struct resp *resp);

#endif
