// Shell completion, generated from the tables of commands and options.
//
// Nothing is suggested where a file name, a key or other free text belongs. The shell then falls
// back to completing file names.
#ifndef BRUSIO_CLI_SESSION_COMPLETION_H
#define BRUSIO_CLI_SESSION_COMPLETION_H

#include "cli/session/command.h"

// Prints the completion script for bash, zsh or fish. The script calls `brusio completion suggest`.
// Returns false for any other shell.
bool completion_print_script(const char *shell);

// Prints the candidates for the last of `words`, which may be empty. Each line has a candidate, a
// tab and a description. `common` holds the options that every command accepts.
void completion_suggest(const struct command_list *list, const struct options *options,
                        option_set common, const char *const *words, size_t count);

#endif
