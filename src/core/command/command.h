// The description of a Redis command, and the table in which commands are looked up.
//
// A command is a plain function over a call (call.h) and one row in the table of its family. The
// families are listed in families.def. Clients, MULTI and scripts all go through command_call.
//
// Invariants
//  1. A command's function runs only if the arity, the token's role and scope, and the free space
//     allow it.
//  2. The function writes exactly one reply, unless the transaction fails (txn.h).
//  3. A function that replies with an error has changed nothing.
//  4. A function may run several times for one client command, because an aborted transaction is
//     retried. It must have no effects outside the call.
#ifndef BRUSIO_CORE_COMMAND_COMMAND_H
#define BRUSIO_CORE_COMMAND_COMMAND_H

#include "base/level.h"
#include "core/command/call.h"

enum command_flag {
    READS = 1 << 0,     // the keys that it opens count as keyspace hits and misses
    WRITES = 1 << 1,    // may write; requires the write role and runs at the primary
    GROWS = 1 << 2,     // may need more space, so it is refused while a replica is low on space
    BLOCKS = 1 << 3,    // may call call_block
    PUBLISHES = 1 << 4, // requires the write role, although it changes no key
    // Runs a script, so it executes at the primary and may use keys that it did not declare.
    SCRIPTED = 1 << 5,
    // While blocked, it runs again about every second. A deletion wakes no waiter, so XREADGROUP
    // would not notice that its group is gone, and its consumer would appear idle.
    RECHECKS = 1 << 6,
    ALL_KEYS = 1 << 7, // affects the whole keyspace, so a token with a key prefix may not use it
    // Uses only strings and key metadata, so it can also run on copies of the keys fetched to the
    // client's node (front/resp/keys/remote.h).
    PORTABLE = 1 << 8,
    INSPECTS = 1 << 9, // its reads do not protect a key from eviction
    POPS = 1 << 17,    // its elements can be redelivered (redelivery.h)
    // The remaining flags apply to commands that the Redis protocol server (front/resp) implements
    // itself, such as AUTH and MULTI.
    NO_AUTH = 1 << 10,    // allowed before authentication
    IMMEDIATE = 1 << 11,  // runs immediately inside MULTI instead of being queued
    SUBSCRIBER = 1 << 12, // allowed while a RESP2 client is subscribed
    NO_MULTI = 1 << 13,   // not allowed inside MULTI
    UNSCOPED = 1 << 14,   // spans all keyspaces, so scoped tokens may not use it
    DISCOVERY = 1 << 15,  // available on the Sentinel port, whose clients may have no token
    ADMINISTERS = 1 << 16 // requires the admin role
};

// The positions of keys among the arguments. `first` is 0 if there are none. A negative `last`
// counts from the end.
struct key_range {
    int first;
    int last;
    int step;
};

struct client;

struct command {
    const char *name;               // in lower case; a subcommand is named like "object|encoding"
    void (*run)(struct call *call); // NULL if the command only has subcommands
    int arity;                      // includes the name; -N means at least N
    unsigned flags;
    struct key_range keys;
    const char *syntax; // the arguments, for COMMAND DOCS
    const char *summary;
    // Finds the keys whose positions depend on the arguments. The arity has been checked, but the
    // arguments may be invalid in any other way. NULL for most commands.
    struct key_range (*more_keys)(struct arguments arguments);
    const struct command *subcommands; // ends with a NULL name; or NULL
    // Set instead of `run` for commands about a connection or a node, such as CLIENT. The Redis
    // protocol server (front/resp) implements those itself.
    void (*serve)(struct client *client);
    // The cluster version from which all nodes have the command; 0 if every supported one has it.
    enum level level;
};

// Returns the role that a token needs for the command.
static inline enum role command_role(const struct command *command)
{
    return (command->flags & ADMINISTERS) != 0            ? ROLE_ADMIN
           : (command->flags & (WRITES | PUBLISHES)) != 0 ? ROLE_WRITE
                                                          : ROLE_READ;
}

// Converts one character of a command's name to upper case.
static inline uint8_t command_upper(char letter)
{
    return (uint8_t)(letter >= 'a' && letter <= 'z' ? letter - 'a' + 'A' : letter);
}

// Values of `more_keys` for commands in which argument 1 or 2 is the number of keys that follow.
struct key_range keys_counted_at_1(struct arguments arguments);
struct key_range keys_counted_at_2(struct arguments arguments);

// Iterates over the keys that a command declares.
struct key_iterator {
    struct arguments arguments;
    struct key_range range;
    struct key_range (*more_keys)(struct arguments arguments);
};

struct key_iterator command_keys(const struct command *command, struct arguments arguments);
bool key_iterator_next(struct key_iterator *keys, struct slice *key);

#define COMMAND_TABLE_SLOTS 1024

// A hash table of commands by name. A zeroed struct is empty.
struct command_table {
    const struct command *slots[COMMAND_TABLE_SLOTS];
    size_t count;
};

// Adds a command to the table, which keeps the pointer. Does nothing if the table already has a
// command with that name.
void command_table_add(struct command_table *table, const struct command *command);
// Looks up a command by name, ignoring case. Returns NULL if the name is unknown.
const struct command *command_table_find(const struct command_table *table, struct slice name);

bool command_has_arity(const struct command *command, size_t count);

// Returns the command or subcommand that the arguments name. If it is unknown or has the wrong
// number of arguments, writes the error to `out` and returns NULL.
const struct command *command_resolve(const struct command_table *table, struct arguments arguments,
                                      struct writer *out);

// Checks the caller's role and key prefix. Writes NOPERM to `out` if they forbid the command.
bool command_is_allowed(const struct command *command, struct arguments arguments,
                        const struct caller *caller, struct writer *out);

// Checks the command rules of a password token, and writes NOPERM to `out` if they forbid the
// command `name`. Apply it to what a client or a script sends, and not to the commands into which
// the server translates that.
bool command_passes_rules(const char *name, const struct caller *caller, struct writer *out);

// Runs a command that command_resolve returned for `call->arguments`, or replies why it may not
// run. To call a command from a script, copy the script's call and replace `arguments`, `out` and
// `origin`.
void command_call(struct call *call, const struct command *command);

// Returns whether the command is FLUSHDB or FLUSHALL.
bool command_is_flush(const struct command *command);

#endif
