// The HELP subcommand, which every command with subcommands has.
#ifndef BRUSIO_CORE_COMMAND_HELP_H
#define BRUSIO_CORE_COMMAND_HELP_H

#include "core/command/command.h"

// Lists the subcommands of the called command.
void command_help(struct call *call);

// Expands to the command table entry for the HELP subcommand of `parent`, which must be a string
// literal.
#define HELP_SUBCOMMAND(parent)                                                                    \
    {                                                                                              \
        parent "|help", command_help, 2, PORTABLE, .syntax = "", .summary = "List the subcommands" \
    }

#endif
