// Builds the global environment of scripts from an allow-list.
//
// Scripts cannot reach files, the operating system, the debug library, bytecode or other
// environments. The globals and all libraries are read-only.
#ifndef BRUSIO_ADAPTER_LUA_SANDBOX_H
#define BRUSIO_ADAPTER_LUA_SANDBOX_H

#include <lua.h>

// Installs the environment in a new interpreter. Pushes the writable table behind the globals,
// through which the caller sets KEYS and ARGV.
void sandbox_open(lua_State *lua);

#endif
