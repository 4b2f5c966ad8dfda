// `brusio usage`: reports which keys take the space of a keyspace.
#ifndef BRUSIO_CLI_COMMANDS_USAGE_COMMAND_H
#define BRUSIO_CLI_COMMANDS_USAGE_COMMAND_H

#include "cli/session/session.h"

command_run usage_command;

#endif
