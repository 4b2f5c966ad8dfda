// Decides which clients may read large input: a command, a transaction or an unanswered pipeline.
//
// Such input needs a reservation from `resp->input_bytes_max`. A client that gets none waits in a
// queue, and its input stays in the socket. A reservation lapses when the socket is empty. The
// input is then *idle*: it counts only with the bytes that have arrived, and against a higher
// limit, because the node makes no copies of it. A slow sender thus holds no memory for its missing
// bytes.
//
// The protocol announces the size of only one argument at a time, so unfinished commands could take
// all memory and wait for each other. One client at a time therefore has the *overdraft*, which
// exempts it from the limits.
//
// Invariants
//  1. Small input needs no reservation and never waits here.
//  2. A reservation covers the whole argument that is being read, so the client that has read last
//     can always finish it. Unless it lapses, it lasts until the reply.
//  3. Clients that have begun their input are admitted first, and any client that fits may pass.
//  4. If a client still waits after admission_run, another one has the overdraft.
//  5. Input above SHARE_MEDIUM leaves half of the higher limit to the other clients.
//
// Clients that do not finish their input are disconnected by client_memory.h.
#ifndef BRUSIO_FRONT_RESP_DISPATCH_ADMISSION_H
#define BRUSIO_FRONT_RESP_DISPATCH_ADMISSION_H

#include "front/resp/connection/client.h"

struct admission {
    struct list growing;      // the waiting clients that have had a reservation
    struct list arriving;     // the other waiting clients
    struct client *overdrawn; // borrowed; NULL if no client has the overdraft
    uint64_t advanced_us;     // when the queues were last empty or the overdraft was passed on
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
