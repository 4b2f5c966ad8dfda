// Makes Lua hash every byte of a long string.
//
// Lua 5.1 keeps one copy of each string in a hash table, and hashes at most 31 of its bytes.
// Similar strings of equal length, such as JSON messages, therefore collide and take quadratic
// time. Redis patches its copy of Lua. Here, the linker redirects the calls of Lua's function that
// creates strings to this module, which requires Lua's static library (BRUSIO_STATIC_LUA). With the
// shared library, this module does nothing.
//
// LuaJIT has a better hash function, but visits the keys of a table in a random order. The same
// table would then give different results in `cjson.encode`.
//
// Invariants
//  1. The hash of a string depends only on its bytes, so `pairs` has the same order on every node.
//  2. A string of fewer than 32 bytes keeps Lua's own hash, which is also that of Redis 7.2.
#ifndef BRUSIO_ADAPTER_LUA_STRING_TABLE_H
#define BRUSIO_ADAPTER_LUA_STRING_TABLE_H

#include <lua.h>

// Aborts unless the private structs of the linked Lua have the layout that this module expects.
void string_table_check(lua_State *lua);

#endif
