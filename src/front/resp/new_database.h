// Creates the keyspace of a database below 16 (model/database.h), with the settings of `default`,
// when the first command needs it. Until then the database reads as empty (empty_database.h).
#ifndef BRUSIO_FRONT_RESP_NEW_DATABASE_H
#define BRUSIO_FRONT_RESP_NEW_DATABASE_H

#include "front/resp/client.h"

// Whether the client's database lacks a keyspace, and the command cannot run without one.
bool new_database_is_needed(const struct client *client, const struct command *command);

// Creates the keyspace and then calls `succeed`. After a failure, replies with an error and calls
// `fail` instead. Uses the client's `work` and `step` until then.
void new_database_create(struct client *client, client_step *succeed, client_step *fail);

#endif
