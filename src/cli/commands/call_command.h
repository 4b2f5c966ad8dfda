// The command `call`, which runs one Redis command.
#ifndef BRUSIO_CLI_COMMANDS_CALL_COMMAND_H
#define BRUSIO_CLI_COMMANDS_CALL_COMMAND_H

#include "cli/session/session.h"

command_run call_command;

#endif
