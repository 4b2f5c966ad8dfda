// MULTI, EXEC and DISCARD.
//
// EXEC submits the queued commands that access keys as one transaction (batch.h). If that commits,
// the other queued commands, such as INFO, run afterwards while the replies are written
// in order. PUBLISH is part of the transaction if any other command may write.
//
// A transaction covers one keyspace. If the client watches keys in other databases, a transaction
// that may write is refused. One that only reads runs first, and those keys are checked afterwards:
// if they are still unchanged, they were unchanged while it read.
#ifndef BRUSIO_FRONT_RESP_KEYS_TRANSACTION_H
#define BRUSIO_FRONT_RESP_KEYS_TRANSACTION_H

#include "base/sha1.h"
#include "front/resp/connection/client.h"

struct transaction;

// Queues the current command for EXEC and replies QUEUED. If the command is not allowed in a
// transaction or the queue is full, replies with an error and makes EXEC fail.
void transaction_queue(struct client *client, const struct command *command);
// Makes EXEC fail with EXECABORT. Call it when a command inside MULTI is rejected.
void transaction_break(struct client *client);
size_t transaction_count(const struct client *client);
// Returns the bytes allocated for the client's transaction and watched keys.
size_t transaction_held(const struct client *client);
// Returns the part of those bytes that holds the queued commands.
size_t transaction_queue_held(const struct client *client);
// Returns the size of the replies to EXEC that are still to be written.
size_t transaction_replies_held(const struct client *client);

// Finds the script with this digest among the transaction's SCRIPT LOAD commands, which run only
// after the commands on keys. `body` is valid until the transaction ends.
bool transaction_find_script(struct client *client, const struct sha1_hex *digest,
                             struct slice *body);

// Whether EXEC is running. Call transaction_continue whenever the client has no other work.
bool transaction_is_executing(const struct client *client);
void transaction_continue(struct client *client);
// Writes the replies of a committed EXEC, unless that needs further commands to run.
void transaction_write_ready(struct client *client);

// Frees the client's transaction, if any, and unwatches all keys.
void transaction_end(struct client *client);

#endif
