// redis.register_function, and the table in which it collects the functions of a library.
#ifndef BRUSIO_ADAPTER_LUA_REGISTRATION_H
#define BRUSIO_ADAPTER_LUA_REGISTRATION_H

#include "adapter/lua/interpreter.h"

// Implements redis.register_function. It adds the function to the table that
// `interpreter->registrations` refers to.
int registration_add(lua_State *lua);

// The next functions use the table of a library's functions, which is on top of the stack.

// Pushes the callback of the function with this name in any case, or nil. Returns the name as it
// was registered, which belongs to the table.
struct slice registration_push_callback(lua_State *lua, struct slice name);
// Visits all functions. It allocates no memory in the interpreter.
void registration_visit(lua_State *lua, script_function_visit *visit, void *context);

#endif
