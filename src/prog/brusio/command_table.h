// The table of all commands of brusio.
#ifndef BRUSIO_PROG_BRUSIO_COMMAND_TABLE_H
#define BRUSIO_PROG_BRUSIO_COMMAND_TABLE_H

#include "cli/session/command.h"

extern const struct command_list command_table;

#endif
