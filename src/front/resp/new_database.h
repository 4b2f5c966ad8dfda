// Serves a database below 16 that has no keyspace yet (model/database.h). It reads as empty, and
// the first command that needs a keyspace creates one with the settings of `default`.
#ifndef BRUSIO_FRONT_RESP_NEW_DATABASE_H
#define BRUSIO_FRONT_RESP_NEW_DATABASE_H

#include "front/resp/client.h"

// Answers a request that only reads, and whose keyspace is KEYSPACE_NOT_CREATED.
void new_database_read(struct resp *resp, const struct request *request, host_reply *respond,
                       void *context);

// Whether the client's database lacks a keyspace, and the command cannot run without one.
bool new_database_is_needed(const struct client *client, const struct command *command);

// Creates the keyspace and then calls `succeed`. After a failure, replies with an error and calls
// `fail` instead. Uses the client's `work` and `step` until then.
void new_database_create(struct client *client, client_step *succeed, client_step *fail);

#endif
