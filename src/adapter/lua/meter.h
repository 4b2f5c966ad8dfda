// Enforces a script's budget of time and memory.
//
// Work is counted in three places: a hook that the interpreter calls every few instructions, the
// allocator, and library functions whose work is not bounded by the size of their input.
//
// Invariants
//  1. Once a script is stopped, every allocation fails and the hook fires on every instruction.
//     pcall therefore cannot keep the script alive.
//  2. A script is always stopped with a memory error. Lua calls no xpcall handler for such an
//     error. A handler that was called from the hook would run without the hook, and could loop.
//  3. An interpreter whose script has exceeded its budget is closed and never used again.
#ifndef BRUSIO_ADAPTER_LUA_METER_H
#define BRUSIO_ADAPTER_LUA_METER_H

#include "port/script.h"

#include <lua.h>

// Copying this many bytes is charged to a script as one step, the cost of one Lua instruction.
#define METER_BYTES_PER_STEP 16

struct meter {
    struct script_budget *budget; // NULL while no script runs
    lua_State *thread;            // the coroutine that is running
    enum script_outcome verdict;  // SCRIPT_DONE until the script is stopped
    size_t heap_bytes;
    size_t start_bytes; // `heap_bytes` when the running script began
    size_t large_bytes; // the part of the heap that is in large blocks
    int period;         // instructions between two calls of the hook
    int calls;          // calls of meter_count_call since the time limit was last checked
    uint64_t steps;     // work done since the time limit was last checked, in Lua instructions
};

// Creates a Lua interpreter whose memory use `meter` tracks. The address of `meter` must not
// change.
lua_State *meter_open(struct meter *meter);

static inline struct meter *meter_of(lua_State *lua)
{
    void *meter = NULL;
    (void)lua_getallocf(lua, &meter);
    return meter;
}

// meter_start begins charging a script's work to `budget`, which is borrowed until meter_finish.
// meter_finish returns SCRIPT_DONE, or the reason why the script was stopped.
void meter_start(struct meter *meter, lua_State *lua, struct script_budget *budget);
enum script_outcome meter_finish(struct meter *meter);

// Tells the meter which coroutine runs from now on.
void meter_switch(struct meter *meter, lua_State *thread);

// The following functions raise a Lua error if the script must stop.

// Charges `steps` (work in Lua instructions) to the running script, and checks its time limit
// immediately.
void meter_check(lua_State *lua, uint64_t steps);
// Charges `steps` (work in Lua instructions) to the running script. The time limit is checked only
// when enough steps have accumulated.
void meter_charge(lua_State *lua, uint64_t steps);
// Charges the running script for one call that a C library function makes, such as a string
// comparison during a sort. The call may take as long as a Lua instruction.
void meter_count_call(lua_State *lua);
void meter_stop(lua_State *lua, enum script_outcome verdict);

#endif
