// The command `lock`, which runs a program while holding a lock.
#ifndef BRUSIO_CLI_COMMANDS_LOCK_COMMAND_H
#define BRUSIO_CLI_COMMANDS_LOCK_COMMAND_H

#include "cli/session/session.h"

command_run lock_command;

#endif
