// MULTI/EXEC transactions: commands are queued, and EXEC executes them atomically.
//
// EXEC runs each command's handler twice. The first pass records the handler's requests, answers
// each with "key not found", and discards the handler's output. EXEC then submits all recorded
// requests to the node's host (host.h) as one atomic request (model/group.h). The second pass gives
// each handler the real results, from which it writes its reply.
//
// Consecutive writes in a pipeline are batched by the same mechanism, because one atomic request
// costs far less than many separate ones. Each write still gets its own reply. If the batch is
// rejected, each write is executed separately.
//
// Both passes must make the same requests, so a command can be queued only if its handler does not
// choose its requests based on results. Commands without keys run only in the second pass.
#ifndef BRUSIO_FRONT_RESP_TRANSACTION_H
#define BRUSIO_FRONT_RESP_TRANSACTION_H

#include "front/resp/commands.h"

struct transaction;

// Whether the client has an open transaction.
static inline bool client_queues(const struct client *client)
{
    return client->transaction != NULL;
}

// Queues the current command for EXEC and replies QUEUED. If the command is not allowed in a
// transaction or the queue is full, replies with an error and makes EXEC fail.
void transaction_queue(struct client *client, const struct command *command);
// Makes EXEC fail with EXECABORT. Call it when a command inside MULTI is rejected.
void transaction_break(struct client *client);
size_t transaction_count(const struct client *client);
// Returns the bytes allocated for the client's transaction and watched keys.
size_t transaction_held(const struct client *client);

// Executes the current command in one batch with the pipelined writes that follow it. Returns false
// if no batch is possible; the caller must then execute the command itself.
bool transaction_joins(struct client *client);

// Frees the client's transaction, if any, and unwatches all keys.
void transaction_end(struct client *client);

// Intercepts the requests of command handlers during EXEC. EXEC runs each handler twice: first to
// collect its requests, then to write its reply. Returns true after answering the request through
// `respond`. Returns false if the caller must submit the request to the host.
bool transaction_takes(struct client *client, unsigned place, const struct request *request,
                       client_respond *respond);

#endif
