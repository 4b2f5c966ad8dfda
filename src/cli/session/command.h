// A command of the program, as its help and its checks see it.
#ifndef BRUSIO_CLI_SESSION_COMMAND_H
#define BRUSIO_CLI_SESSION_COMMAND_H

#include "cli/session/session.h"

struct command {
    const char *name;     // of one or two words
    const char *operands; // as the help shows them
    const char *summary;
    const char *detail; // more for its own help, or NULL
    uint64_t options;   // without --json and --help, which all take
    size_t words_min;   // after the name
    size_t words_max;
    bool connects; // it talks to a cluster's nodes
    command_run *run;
};

struct commands {
    const struct command *items;
    size_t count;
};

// All commands of the program, in the order in which the help shows them.
struct command_list {
    const struct commands *const *tables;
    size_t table_count;
};

// The command of this place; NULL past the last.
const struct command *command_at(const struct command_list *list, size_t place);

// How many words of `words` are the command's name: 0 when it is another one.
size_t command_name_words(const struct command *command, const char *const *words, size_t count);

// The command with the longest matching name, or NULL; `name_count` is how many words it has.
const struct command *command_find(const struct command_list *list, const char *const *words,
                                   size_t count, size_t *name_count);

#endif
