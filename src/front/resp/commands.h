// The command table, and the dispatcher that checks arity and permissions.
#ifndef BRUSIO_FRONT_RESP_COMMANDS_H
#define BRUSIO_FRONT_RESP_COMMANDS_H

#include "front/resp/client.h"

enum command_flag {
    COMMAND_WRITES = 1,
    COMMAND_READS = 2,
    COMMAND_OPEN = 4,        // allowed before authentication
    COMMAND_ALWAYS = 8,      // runs immediately inside MULTI instead of being queued
    COMMAND_SUBSCRIBER = 16, // allowed while a RESP2 client is subscribed
    COMMAND_POSTS = 32,      // requires the write role, although it changes no key
    COMMAND_ALL = 64,        // spans all keyspaces, so scoped tokens may not use it
    COMMAND_ALONE = 128,     // not allowed inside MULTI
};

typedef void command_handler(struct client *client);

struct command {
    const char *name; // in lower case
    int arity;        // includes the name; -N means at least N
    unsigned flags;
    int first_key; // 0 if the command has no keys
    int last_key;  // negative: counted from the end
    int key_step;
    command_handler *handle;
};

// Looks up the client's current command. Returns NULL if it is unknown.
const struct command *commands_find(const struct client *client);

// Whether the client's current command is a write that may be batched with other pipelined writes.
bool commands_may_join(const struct client *client);

// Executes the client's current command, or replies with an error.
void commands_execute(struct client *client);

// Whether the client's token has the role `needed`. If not, replies with NOPERM for the command
// `name`. Handlers call this when a subcommand needs a higher role than the command table
// specifies.
bool commands_allow(struct client *client, const char *name, enum role needed);

// Logs that the command is outside the scope of the client's token, and replies with NOPERM.
void commands_refuse_scope(struct client *client);

// Executes the subcommand in argument 1 from `table`, which ends with a NULL name. The arities in
// the table include both the command and the subcommand.
void commands_execute_sub(struct client *client, const char *name, const struct command *table);

// The command table, sorted by name.
extern const struct command commands[];
extern const size_t command_count;

#endif
