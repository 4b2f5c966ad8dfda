// The versions of DBSIZE and KEYS that run inside a transaction. They are exported because the
// Redis server (front/resp) has its own command table entries for both, which refer to these
// functions.
#ifndef BRUSIO_CORE_COMMAND_SCAN_COMMANDS_H
#define BRUSIO_CORE_COMMAND_SCAN_COMMANDS_H

#include "core/command/call.h"

void scan_commands_dbsize(struct call *call);
void scan_commands_keys(struct call *call);

#endif
