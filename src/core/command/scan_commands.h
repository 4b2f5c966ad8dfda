// The versions of DBSIZE and KEYS that run inside a transaction. The Redis front has its own rows
// for these commands, and names these functions for the transactions that it runs itself.
#ifndef BRUSIO_CORE_COMMAND_SCAN_COMMANDS_H
#define BRUSIO_CORE_COMMAND_SCAN_COMMANDS_H

#include "core/command/call.h"

void scan_commands_dbsize(struct call *call);
void scan_commands_keys(struct call *call);

#endif
