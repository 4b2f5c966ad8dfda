// The descriptor of a CLI command. Dispatch, --help and shell completion are all driven by it.
#ifndef BRUSIO_CLI_SESSION_COMMAND_H
#define BRUSIO_CLI_SESSION_COMMAND_H

#include "cli/session/session.h"

// The options that every command accepts.
#define OPTIONS_COMMON                                                                             \
    (OPTION_BIT(OPTION_JSON) | OPTION_BIT(OPTION_HELP) | OPTION_BIT(OPTION_VERSION))

struct command {
    const char *name;     // one or two words; "list" and "ls" are interchangeable
    const char *alias;    // another name, or NULL
    const char *operands; // as shown in the usage line
    const char *summary;  // one line, in lower case
    const char *detail;   // shown in the command's own help, or NULL
    const char *examples; // one shell command per line; required
    option_set options;   // accepted in addition to OPTIONS_COMMON
    size_t words_min;     // the minimum number of operands
    size_t words_max;
    bool connects; // whether the command needs a client for the cluster
    command_run *run;
};

// A group of commands that `brusio help TOPIC` lists under one title.
struct commands {
    const char *topic;
    const char *title;
    const struct command *items;
    size_t count;
};

#define COMMANDS_OF(topic, title, array)                                                           \
    {                                                                                              \
        (topic), (title), (array), sizeof(array) / sizeof *(array)                                 \
    }

// All commands of the program.
struct command_list {
    const struct commands *const *groups;
    size_t group_count;
};

// Returns the command at `index`, counted over all groups, or NULL past the last one.
const struct command *command_at(const struct command_list *list, size_t index);

// Returns whether `command` is a subcommand of `parent`, as "nodes add" is of "nodes".
bool command_is_below(const struct command *command, const char *parent);

// Returns the command whose name or alias matches the most leading `words`, or NULL. Sets
// `name_count` to the number of words matched.
const struct command *command_find(const struct command_list *list, const char *const *words,
                                   size_t count, size_t *name_count);

#endif
