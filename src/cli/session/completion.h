// What a shell offers while somebody types a command of the program.
//
// Promise: it offers what the table of commands knows, and nothing where a file, a key or another
// word of the user's belongs: there the shell offers files.
#ifndef BRUSIO_CLI_SESSION_COMPLETION_H
#define BRUSIO_CLI_SESSION_COMPLETION_H

#include "cli/session/command.h"

// The script for a shell, which calls the program again for each word. False for other shells than
// bash, zsh and fish.
bool completion_print_script(const char *shell);

// Prints what the last word, which may be empty, can become: one to a line, and what it is behind a
// tab. `options` are those that every command takes.
void completion_suggest(const struct command_list *list, const struct options *options,
                        uint64_t common, const char *const *words, size_t count);

#endif
