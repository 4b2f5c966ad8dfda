// Wraps the `cjson` library to enforce a script's time and memory limits. Lua CJSON allocates
// outside the interpreter and cannot be interrupted, so the size of its output is estimated before
// it encodes anything.
#include "adapter/lua/libraries.h"

#include <lua-cjson.h>

enum { VALUE_STEPS = 20, NUMBER_STEPS = 100, NUMBER_BYTES = 24, NULL_BYTES = 5, ESCAPE_BYTES = 6 };

static size_t measure_string(struct slice text)
{
    size_t bytes = text.length + 3;
    for (size_t i = 0; i < text.length; i++) {
        if (text.bytes[i] < ' ' || text.bytes[i] == 0x7f)
            bytes += ESCAPE_BYTES - 1;
    }
    return bytes;
}

// Adds the approximate size of the encoding of the value on top of the stack to `bytes`.
static void measure(lua_State *lua, int depth, size_t *bytes)
{
    int type = lua_type(lua, -1);
    size_t own = type == LUA_TSTRING ? measure_string(stack_slice(lua, -1)) : NUMBER_BYTES;
    *bytes += own;
    if (*bytes > ENCODED_BYTES_MAX)
        meter_stop(lua, SCRIPT_OUT_OF_MEMORY);
    meter_charge(lua, own + (type == LUA_TNUMBER ? NUMBER_STEPS : VALUE_STEPS));
    if (type != LUA_TTABLE)
        return;
    if (depth > NESTING_MAX)
        (void)luaL_error(lua, "Cannot serialise, excessive nesting (%d)", depth);
    luaL_checkstack(lua, 3, "in cjson.encode");
    // By default, CJSON refuses to encode a very sparse array. Only a script that has changed
    // CJSON's settings can make it write a null for every missing index.
    bool allows_holes = interpreter_of(lua)->is_reconfigured;
    lua_Number last_index = 0;
    for (lua_pushnil(lua); lua_next(lua, -2) != 0;) {
        measure(lua, depth + 1, bytes);
        lua_pop(lua, 1);
        if (lua_type(lua, -1) == LUA_TSTRING)
            measure(lua, depth + 1, bytes);
        else if (allows_holes && lua_tonumber(lua, -1) > last_index)
            last_index = lua_tonumber(lua, -1);
    }
    // Each missing array index is encoded as null. An index above INT32_MAX overflows CJSON's int,
    // and CJSON then does not encode the table as an array.
    if (last_index <= INT32_MAX) {
        *bytes += (size_t)last_index * NULL_BYTES;
        meter_charge(lua, (uint64_t)last_index * VALUE_STEPS);
    }
}

// Calls the wrapped CJSON function (upvalue 1) with argument 1. Allocations cannot fail during the
// call, because CJSON would then leak memory.
static int call_shielded(lua_State *lua, struct slice input)
{
    lua_pushvalue(lua, lua_upvalueindex(1));
    lua_pushvalue(lua, 1);
    if (meter_call_shielded(lua, 1, input) != 0)
        return luaL_error(lua, "%s", lua_tostring(lua, -1));
    return 1;
}

static int encode(lua_State *lua)
{
    luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
    size_t bytes = 0;
    measure(lua, 1, &bytes);
    return call_shielded(lua, (struct slice){0});
}

static int decode(lua_State *lua)
{
    luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
    struct slice text = stack_check_slice(lua, 1);
    meter_charge(lua, text.length * 2);
    return call_shielded(lua, text);
}

static int configure(lua_State *lua)
{
    interpreter_of(lua)->is_reconfigured = true;
    lua_pushvalue(lua, lua_upvalueindex(1));
    lua_insert(lua, 1);
    lua_call(lua, lua_gettop(lua) - 1, LUA_MULTRET);
    return lua_gettop(lua);
}

void json_library_push(lua_State *lua)
{
    static const luaL_Reg guards[] = {{"encode", encode},
                                      {"decode", decode},
                                      {"decode_invalid_numbers", configure},
                                      {"decode_max_depth", configure},
                                      {"encode_invalid_numbers", configure},
                                      {"encode_keep_buffer", configure},
                                      {"encode_max_depth", configure},
                                      {"encode_number_precision", configure},
                                      {"encode_sparse_array", configure}};
    lua_pushcfunction(lua, luaopen_cjson);
    lua_call(lua, 0, 1);
    // Make CJSON free its encoding buffer after each call. Otherwise the buffer would stay as large
    // as the largest document ever encoded.
    lua_getfield(lua, -1, "encode_keep_buffer");
    lua_pushboolean(lua, 0);
    lua_call(lua, 1, 0);

    lua_newtable(lua);
    for (size_t i = 0; i < sizeof guards / sizeof *guards; i++) {
        lua_getfield(lua, -2, guards[i].name);
        lua_pushcclosure(lua, guards[i].func, 1);
        lua_setfield(lua, -2, guards[i].name);
    }
    lua_getfield(lua, -2, "null");
    lua_setfield(lua, -2, "null");
    lua_replace(lua, -2);
}
