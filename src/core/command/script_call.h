// Runs a compiled script or function as a command, and executes the commands that it issues.
#ifndef BRUSIO_CORE_COMMAND_SCRIPT_CALL_H
#define BRUSIO_CORE_COMMAND_SCRIPT_CALL_H

#include "core/command/scripts.h"

// A script's INFO asks the gateway for an attachment. Its name is this prefix, which no script,
// digest or function query starts with, and the length-prefixed names of the sections.
#define SCRIPT_INFO_QUERY "=info"

// Parses the number of keys in argument 2. `not_integer` replaces the default error if it is not
// NULL. Writes the error reply before it returns false.
bool script_call_key_count(struct call *call, const char *not_integer, size_t *out);

// Runs a script that is in the engine's cache with the keys and arguments from argument 3 on, and
// writes its reply. For a library, argument 1 names the function. `flags` are of enum script_flag.
void script_call_run(struct call *call, const struct script_id *id, unsigned flags,
                     size_t key_count);

#endif
