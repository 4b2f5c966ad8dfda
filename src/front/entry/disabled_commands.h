// The Redis commands that the operator has disabled, as `rename-command NAME ""` does in Redis.
//
// The Redis server leaves them out of its table. The table of the command layer keeps them, because
// imports and other commands use it too, so a filter around the script engine hides them from
// scripts.
#ifndef BRUSIO_FRONT_ENTRY_DISABLED_COMMANDS_H
#define BRUSIO_FRONT_ENTRY_DISABLED_COMMANDS_H

#include "port/script.h"

#define DISABLED_COMMANDS_MAX 128
#define DISABLED_NAME_BYTES_MAX 31

// A zeroed value is empty.
struct disabled_commands {
    unsigned count;
    char names[DISABLED_COMMANDS_MAX][DISABLED_NAME_BYTES_MAX + 1];
};

// Adds the names in `list`, which commas or blanks separate. Returns ERR_INVALID or ERR_TOO_LARGE.
WARN_UNUSED enum err disabled_commands_add(struct disabled_commands *disabled, const char *list,
                                           struct errmsg *detail);
// Ignores the case of `name`.
bool disabled_commands_has(const struct disabled_commands *disabled, struct slice name);

struct script_filter {
    struct script_engine engine;              // borrowed
    const struct disabled_commands *disabled; // borrowed
};

// Returns an engine like `filter->engine`, whose scripts do not know the disabled commands. It
// borrows `filter`.
struct script_engine script_filter_engine(struct script_filter *filter);

#endif
