// Creates the keyspace for a database below resp_built_in_databases when a command first
// needs it. The new keyspace gets the settings of the keyspace `default`. Until then, the
// database reads as empty (empty_database.h).
#ifndef BRUSIO_FRONT_RESP_KEYS_NEW_DATABASE_H
#define BRUSIO_FRONT_RESP_KEYS_NEW_DATABASE_H

#include "front/resp/connection/client.h"

// Returns whether the command needs the keyspace of the selected database, and that keyspace has
// not been created yet.
bool new_database_is_needed(const struct client *client, const struct command *command);

// Creates the keyspace for the client's selected database, and then calls `succeed`. After a
// failure, replies with an error and calls `fail` instead. It occupies `client->task.work` and
// `client->task.step` until then.
void new_database_create(struct client *client, client_step *succeed, client_step *fail);

#endif
