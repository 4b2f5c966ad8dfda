// `brusio compact`: compacts the nodes' stores one after another.
#ifndef BRUSIO_CLI_COMMANDS_COMPACT_COMMAND_H
#define BRUSIO_CLI_COMMANDS_COMPACT_COMMAND_H

#include "cli/session/session.h"

command_run compact_command;

#endif
