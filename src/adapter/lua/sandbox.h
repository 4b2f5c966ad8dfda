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

// Pushes the globals that the code of a library sees while it registers its functions. They give no
// access to the data.
void sandbox_push_loading_globals(lua_State *lua);
// Makes the table at the absolute stack index `globals` the one that scripts see as their globals.
void sandbox_expose(lua_State *lua, int globals);

#endif
