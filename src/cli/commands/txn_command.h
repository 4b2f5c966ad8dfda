// The command `txn`, which sends a JSON document to POST /v1/txn.
#ifndef BRUSIO_CLI_COMMANDS_TXN_COMMAND_H
#define BRUSIO_CLI_COMMANDS_TXN_COMMAND_H

#include "cli/session/session.h"

command_run txn_command;

#endif
