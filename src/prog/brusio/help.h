// Prints --help and the manual page. Both are generated from the tables of commands and options.
#ifndef BRUSIO_PROG_BRUSIO_HELP_H
#define BRUSIO_PROG_BRUSIO_HELP_H

#include "cli/session/command.h"

// Prints the everyday commands and the names of the topics.
void help_print_program(const struct command_list *list);

// Prints one of those topics. Returns false if there is no such topic.
bool help_print_topic(const struct command_list *list, const struct options *options,
                      const char *topic);

// Prints the summaries of the commands whose first word is `word`, such as "cluster".
void help_print_subcommands(const struct command_list *list, const char *word);

void help_print_command(const struct command_list *list, const struct options *options,
                        const struct command *command);

// Prints brusio(1) in the format of man(7).
void help_print_manual(const struct command_list *list, const struct options *options);

#endif
