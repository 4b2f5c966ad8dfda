// The libraries that scripts can use.
#ifndef BRUSIO_ADAPTER_LUA_LIBRARIES_H
#define BRUSIO_ADAPTER_LUA_LIBRARIES_H

#include "adapter/lua/interpreter.h"

// Each of these functions pushes the table of one library.
void redis_library_push(lua_State *lua);
void redis_loading_library_push(lua_State *lua); // `redis` while a library is being loaded
void bit_library_push(lua_State *lua);
void json_library_push(lua_State *lua);
void msgpack_library_push(lua_State *lua);
void os_library_push(lua_State *lua);
void struct_library_push(lua_State *lua);

// Opens Lua's standard libraries as globals. Replaces the functions that could exceed the
// budget, crash, or affect later scripts.
void standard_library_open(lua_State *lua);

// Replaces find, match, gmatch and gsub in the table on top of the stack with versions that count
// their work against the script's time limit.
void string_search_register(lua_State *lua);

// Restores the default settings of `cjson`.
void json_library_reset(struct interpreter *interpreter);

// Seeds math.random.
void standard_library_seed(struct interpreter *interpreter, uint32_t seed);

#endif
