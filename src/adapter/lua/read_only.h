// Read-only tables, which keep one script from changing the environment of the next.
//
// A read-only table is an empty proxy whose metatable forwards reads to the real table. Functions
// that bypass metatables, such as rawset, must call read_only_refuse first.
#ifndef BRUSIO_ADAPTER_LUA_READ_ONLY_H
#define BRUSIO_ADAPTER_LUA_READ_ONLY_H

#include <lua.h>

// Replaces the table on top of the stack with a read-only proxy.
void read_only_wrap(lua_State *lua);

// Raises an error if the value at `index` is a read-only proxy.
void read_only_refuse(lua_State *lua, int index);

#endif
