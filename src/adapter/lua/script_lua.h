// Implements port/script.h with Lua 5.1, the dialect of Redis scripts.
//
// Each owner (API token) has its own interpreter (runtime.h), with a restricted environment
// (sandbox.h) and limits on time and memory (meter.h). The engine uses no threads or timers, so the
// simulator can run it too.
#ifndef BRUSIO_ADAPTER_LUA_SCRIPT_LUA_H
#define BRUSIO_ADAPTER_LUA_SCRIPT_LUA_H

#include "port/script.h"

// The result must be closed with script_lua_close.
struct script_engine script_lua_open(void);
void script_lua_close(struct script_engine *engine);

#endif
