// The commands that there are: who may send them, with how many arguments, and what they do.
#ifndef BRUSIO_FRONT_RESP_COMMANDS_H
#define BRUSIO_FRONT_RESP_COMMANDS_H

#include "front/resp/client.h"

enum command_flag {
    COMMAND_WRITES = 1,
    COMMAND_READS = 2,
    COMMAND_OPEN = 4,    // without the token
    COMMAND_ALWAYS = 8,  // at once, within a transaction too
    COMMAND_HEARS = 16,  // from who has subscribed to something and speaks RESP2, too
    COMMAND_POSTS = 32,  // needs a token that may write, though no key changes
    COMMAND_ALL = 64,    // about all keyspaces: not for a token that counts for some keys
    COMMAND_ALONE = 128, // never within a transaction
};

typedef void command_handler(struct client *client);

struct command {
    const char *name; // in lower case
    int arity;        // with the name; negative: at least so many
    unsigned flags;
    int first_key; // 0: it has none
    int last_key;  // negative: counted from the end
    int key_step;
    command_handler *handle;
};

// The command that the client has sent; NULL: there is none of this name.
const struct command *commands_find(const struct client *client);

// Whether the client's command is a write that may be one of several in one step.
bool commands_may_join(const struct client *client);

// Carries out the client's command, or answers why not.
void commands_carry_out(struct client *client);

// Whether the client's token has the role that the command `name` needs; else answers that it has
// not. To be asked by handlers that need more than the table says.
bool commands_allow(struct client *client, const char *name, enum role needed);

// Logs that the command is outside the scope of the client's token, and replies with NOPERM.
void commands_refuse_scope(struct client *client);

// Answers the subcommand that argument 1 names, as `table` (up to a NULL name) has it; its arity
// counts both names.
void commands_carry_out_sub(struct client *client, const char *name, const struct command *table);

// All of them, by name.
extern const struct command commands[];
extern const size_t command_count;

#endif
