// Implements port/script.h with Lua 5.1, the dialect of Redis scripts.
//
// Each owner (API token) has its own interpreter (runtime.h), with a restricted environment
// (sandbox.h) and limits on time and memory (meter.h). The engine uses no threads or timers, so the
// simulator can run it too.
#ifndef BRUSIO_ADAPTER_LUA_SCRIPT_LUA_H
#define BRUSIO_ADAPTER_LUA_SCRIPT_LUA_H

#include "port/clock.h"
#include "port/script.h"

// The clock is borrowed until script_lua_close. If `clock.ops` is NULL, a script's time is
// estimated from its instruction count alone.
struct script_engine script_lua_open(struct clock clock);
void script_lua_close(struct script_engine *engine);

#endif
