// Finds the global variables in the code of a function library, without running it.
#ifndef BRUSIO_CLI_KEYFILE_LUA_GLOBALS_H
#define BRUSIO_CLI_KEYFILE_LUA_GLOBALS_H

#include "base/slice.h"

// Returns whether the code reads a field of the global `name`, or copies it to a variable. Scopes
// are not tracked: after `local NAME = ...`, the rest of the code refers to that variable.
bool lua_globals_has(struct slice code, const char *name);

#endif
