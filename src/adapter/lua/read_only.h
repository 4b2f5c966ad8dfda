// Read-only tables, which keep one script from changing the environment of the next.
//
// A read-only table is an empty proxy whose metatable forwards reads to the real table. Functions
// that bypass metatables, such as rawset, must call read_only_refuse first.
#ifndef BRUSIO_ADAPTER_LUA_READ_ONLY_H
#define BRUSIO_ADAPTER_LUA_READ_ONLY_H

#include <lua.h>
#include <stdbool.h>

// Replaces the table on top of the stack with a read-only proxy.
void read_only_wrap(lua_State *lua);

// Returns whether the value at `index` is a read-only proxy.
bool read_only_is_proxy(lua_State *lua, int index);

// Raises an error if the value at `index` is a read-only proxy.
void read_only_refuse(lua_State *lua, int index);

// The iterator of `pairs` for a proxy. It does not reveal the real table.
int read_only_next(lua_State *lua);

#endif
