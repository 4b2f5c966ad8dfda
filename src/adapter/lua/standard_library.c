// Guards around Lua's standard libraries.
//
// The hook that enforces the budget does not fire inside a C function. A function needs a guard if
// its work can exceed the size of its arguments, or if it calls other C functions in a loop.
#include "adapter/lua/libraries.h"
#include "adapter/lua/read_only.h"

#include <lualib.h>
#include <math.h>
#include <stdlib.h>

enum { MOVE_STEPS = 4 };

// Calls the wrapped library function (upvalue 1) directly, in the wrapper's stack frame, so that
// its error messages still name the function and the script's line.
static int call_original(lua_State *lua)
{
    return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

static int guard_write(lua_State *lua)
{
    read_only_refuse(lua, 1);
    return call_original(lua);
}

// The original `pairs` needs its own upvalue, so this replaces it. The upvalue is `next`.
static int pairs(lua_State *lua)
{
    luaL_checktype(lua, 1, LUA_TTABLE);
    if (read_only_is_proxy(lua, 1))
        lua_pushcfunction(lua, read_only_next);
    else
        lua_pushvalue(lua, lua_upvalueindex(1));
    lua_pushvalue(lua, 1);
    lua_pushnil(lua);
    return 3;
}

// Like Redis, returns the error of a failed redis.call as a string.
static int guard_pcall(lua_State *lua)
{
    int count = call_original(lua);
    if (!lua_toboolean(lua, 1) && lua_istable(lua, -1)) {
        lua_getfield(lua, -1, "err");
        if (lua_isstring(lua, -1))
            lua_replace(lua, -2);
        else
            lua_pop(lua, 1);
    }
    return count;
}

// Wraps Lua's `unpack` and checks the range first. The original function has an integer overflow
// when it computes the size of a very wide range.
static int guard_unpack(lua_State *lua)
{
    luaL_checktype(lua, 1, LUA_TTABLE);
    int64_t first = luaL_optint(lua, 2, 1);
    int64_t last = luaL_optint(lua, 3, (int)lua_objlen(lua, 1));
    if (last - first >= LUAI_MAXCSTACK)
        return luaL_error(lua, "too many results to unpack");
    meter_charge(lua, last > first ? (uint64_t)(last - first) : 0);
    return call_original(lua);
}

// Ignores the options that would reconfigure the collector for later scripts.
static int guard_collectgarbage(lua_State *lua)
{
    static const char *const options[] = {"count",   "collect",  "step",       "stop",
                                          "restart", "setpause", "setstepmul", NULL};
    int option = luaL_checkoption(lua, 1, "collect", options);
    if (option > 2) {
        lua_pushinteger(lua, 0);
        return 1;
    }
    if (option > 0)
        meter_check(lua, meter_of(lua)->heap_bytes / METER_BYTES_PER_STEP);
    return call_original(lua);
}

static int guard_rep(lua_State *lua)
{
    struct slice text = stack_check_slice(lua, 1);
    int count = luaL_checkint(lua, 2);
    struct buf *out = &interpreter_of(lua)->encoded;
    size_t length = count > 0 ? text.length * (size_t)count : 0;
    if (length > ENCODED_BYTES_MAX)
        meter_stop(lua, SCRIPT_OUT_OF_MEMORY);
    meter_charge(lua, length / METER_BYTES_PER_STEP);
    buf_clear(out);
    if (length > 0) {
        uint8_t *bytes = buf_extend(out, length);
        memcpy(bytes, text.bytes, text.length);
        for (size_t done = text.length; done < length; done *= 2)
            memcpy(bytes + done, bytes, done < length - done ? done : length - done);
    }
    stack_push_encoded(lua, out);
    return 1;
}

// Charges the script for the elements that table.insert or table.remove shifts, from the position
// in argument 2 to the end of the table. In a sparse table, that can be far more than the number of
// elements stored.
static void charge_shift(lua_State *lua)
{
    luaL_checktype(lua, 1, LUA_TTABLE);
    int64_t moved = (int64_t)lua_objlen(lua, 1) - luaL_checkint(lua, 2);
    if (moved > 0)
        meter_charge(lua, (uint64_t)moved * MOVE_STEPS);
}

static int guard_insert(lua_State *lua)
{
    if (lua_gettop(lua) == 3)
        charge_shift(lua);
    return guard_write(lua);
}

static int guard_remove(lua_State *lua)
{
    if (!lua_isnoneornil(lua, 2) && luaL_checkint(lua, 2) > 0)
        charge_shift(lua);
    return call_original(lua);
}

static int call_metered(lua_State *lua)
{
    meter_count_call(lua);
    lua_pushvalue(lua, lua_upvalueindex(1));
    lua_insert(lua, 1);
    lua_call(lua, lua_gettop(lua) - 1, 1);
    return 1;
}

// Wraps a library function that calls its second argument once per element. If that argument is a C
// function, each call is charged to the script's time limit.
static int guard_callback(lua_State *lua)
{
    if (lua_iscfunction(lua, 2)) {
        lua_pushvalue(lua, 2);
        lua_pushcclosure(lua, call_metered, 1);
        lua_replace(lua, 2);
    }
    return call_original(lua);
}

static int compare_metered(lua_State *lua)
{
    meter_count_call(lua);
    lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
    return 1;
}

static int guard_sort(lua_State *lua)
{
    if (!lua_isnoneornil(lua, 2))
        return guard_callback(lua);
    luaL_checktype(lua, 1, LUA_TTABLE);
    lua_settop(lua, 1);
    lua_pushcfunction(lua, compare_metered);
    return call_original(lua);
}

// Wraps coroutine.resume. Lua's instruction hook, which enforces the time limit, is per coroutine,
// so it must be installed on the resumed one.
static int guard_resume(lua_State *lua)
{
    lua_State *thread = lua_tothread(lua, 1);
    luaL_argcheck(lua, thread != NULL, 1, "coroutine expected");
    struct meter *meter = meter_of(lua);
    lua_pushvalue(lua, lua_upvalueindex(1));
    lua_insert(lua, 1);
    meter_switch(meter, thread);
    int status = lua_pcall(lua, lua_gettop(lua) - 1, LUA_MULTRET, 0);
    meter_switch(meter, lua);
    meter_check(lua, 0);
    return status == 0 ? lua_gettop(lua) : lua_error(lua);
}

// The function that coroutine.wrap returns. Its upvalues are the original resume and the coroutine.
static int resume_wrapped(lua_State *lua)
{
    lua_pushvalue(lua, lua_upvalueindex(2));
    lua_insert(lua, 1);
    int count = guard_resume(lua);
    return lua_toboolean(lua, 1) ? count - 1 : lua_error(lua);
}

// Replaces coroutine.wrap with a version that enforces the time limit. The upvalue is Lua's
// original coroutine.resume.
static int wrap(lua_State *lua)
{
    luaL_argcheck(lua, lua_isfunction(lua, 1) && !lua_iscfunction(lua, 1), 1,
                  "Lua function expected");
    lua_pushvalue(lua, lua_upvalueindex(1));
    lua_State *thread = lua_newthread(lua);
    lua_pushvalue(lua, 1);
    lua_xmove(lua, thread, 1);
    lua_pushcclosure(lua, resume_wrapped, 2);
    return 1;
}

// The generator is that of srand48, so a seed gives the same numbers as in Redis.
void standard_library_seed(struct interpreter *interpreter, uint32_t seed)
{
    interpreter->random_state[0] = 0x330e;
    interpreter->random_state[1] = (unsigned short)seed;
    interpreter->random_state[2] = (unsigned short)(seed >> 16);
}

static int seed_random(lua_State *lua)
{
    standard_library_seed(interpreter_of(lua), (uint32_t)luaL_checkint(lua, 1));
    return 0;
}

static int draw_random(lua_State *lua)
{
    long drawn = nrand48(interpreter_of(lua)->random_state);
    lua_Number fraction = (lua_Number)(drawn % INT32_MAX) / INT32_MAX;
    int count = lua_gettop(lua);
    if (count > 2)
        return luaL_error(lua, "wrong number of arguments");
    if (count == 0) {
        lua_pushnumber(lua, fraction);
        return 1;
    }
    lua_Number least = count == 2 ? luaL_checkint(lua, 1) : 1;
    lua_Number most = luaL_checkint(lua, count);
    luaL_argcheck(lua, least <= most, count, "interval is empty");
    lua_pushnumber(lua, floor(fraction * (most - least + 1)) + least);
    return 1;
}

// Implements os.clock, the only function of `os`. Returns seconds since an arbitrary moment.
static int read_clock(lua_State *lua)
{
    meter_check(lua, 0);
    lua_pushnumber(lua, (lua_Number)progress_work_us(meter_of(lua)->budget->progress) / 1e6);
    return 1;
}

void os_library_push(lua_State *lua)
{
    lua_createtable(lua, 0, 1);
    lua_pushcfunction(lua, read_clock);
    lua_setfield(lua, -2, "clock");
}

// The library functions that are replaced. Each replacement receives the function named `original`,
// from the same library, as its upvalue.
static const struct {
    const char *library;
    const char *name;
    const char *original;
    lua_CFunction function;
} replacements[] = {
    {"_G", "collectgarbage", "collectgarbage", guard_collectgarbage},
    {"_G", "pairs", "next", pairs},
    {"_G", "pcall", "pcall", guard_pcall},
    {"_G", "rawset", "rawset", guard_write},
    {"_G", "setmetatable", "setmetatable", guard_write},
    {"_G", "unpack", "unpack", guard_unpack},
    {"coroutine", "wrap", "resume", wrap},
    {"coroutine", "resume", "resume", guard_resume},
    {"math", "random", "random", draw_random},
    {"math", "randomseed", "randomseed", seed_random},
    {"string", "rep", "rep", guard_rep},
    {"table", "foreach", "foreach", guard_callback},
    {"table", "foreachi", "foreachi", guard_callback},
    {"table", "insert", "insert", guard_insert},
    {"table", "remove", "remove", guard_remove},
    {"table", "sort", "sort", guard_sort},
};

void standard_library_open(lua_State *lua)
{
    static const lua_CFunction openers[] = {luaopen_base, luaopen_table, luaopen_string,
                                            luaopen_math};
    for (size_t i = 0; i < sizeof openers / sizeof *openers; i++) {
        lua_pushcfunction(lua, openers[i]);
        lua_call(lua, 0, 0);
    }
    for (size_t i = 0; i < sizeof replacements / sizeof *replacements; i++) {
        lua_getglobal(lua, replacements[i].library);
        lua_getfield(lua, -1, replacements[i].original);
        lua_pushcclosure(lua, replacements[i].function, 1);
        lua_setfield(lua, -2, replacements[i].name);
        lua_pop(lua, 1);
    }
    lua_getglobal(lua, "string");
    string_search_register(lua);
    lua_pushnil(lua);
    lua_setfield(lua, -2, "dump");
    lua_pop(lua, 1);
}
