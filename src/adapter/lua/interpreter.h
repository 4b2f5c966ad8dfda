// One Lua state and the data that its library functions share.
#ifndef BRUSIO_ADAPTER_LUA_INTERPRETER_H
#define BRUSIO_ADAPTER_LUA_INTERPRETER_H

#include "adapter/lua/json_codec.h"
#include "adapter/lua/meter.h"

#include <lauxlib.h>

// The longest string that cjson.encode, cmsgpack.pack and struct.pack may produce.
#define ENCODED_BYTES_MAX (64u << 20)
// The deepest nesting of tables that is converted to or from a reply, JSON or MessagePack.
#define NESTING_MAX 1000

struct interpreter {
    struct meter meter; // must be the first field, because interpreter_of casts a pointer to it
    lua_State *lua;
    // Scratch buffers for library functions. The interpreter owns them, because a Lua error unwinds
    // with longjmp and would leak a function's local buffers.
    struct buf encoded;
    struct buf words;
    // The state of the running script.
    const struct script_call *call;
    bool wants_resp3; // set by redis.setresp
    unsigned short random_state[3];
    struct json_settings json;
    // While a library is being loaded, the index of the table of its functions in Lua's registry.
    // Otherwise LUA_NOREF.
    int registrations;
};

static inline struct interpreter *interpreter_of(lua_State *lua)
{
    return (struct interpreter *)meter_of(lua);
}

// Returns the string or number at `index`. The bytes belong to the Lua value.
static inline struct slice stack_slice(lua_State *lua, int index)
{
    size_t length = 0;
    const char *bytes = lua_tolstring(lua, index, &length);
    return slice_of(bytes, length);
}

// Like stack_slice, but raises an error if the argument has another type.
static inline struct slice stack_check_slice(lua_State *lua, int argument)
{
    size_t length = 0;
    const char *bytes = luaL_checklstring(lua, argument, &length);
    return slice_of(bytes, length);
}

static inline void stack_push_slice(lua_State *lua, struct slice text)
{
    lua_pushlstring(lua, text.length > 0 ? (const char *)text.bytes : "", text.length);
}

// Pushes the contents of `encoded`, or stops the script if they exceeded ENCODED_BYTES_MAX.
static inline void stack_push_encoded(lua_State *lua, const struct buf *encoded)
{
    if (encoded->overflown)
        meter_stop(lua, SCRIPT_OUT_OF_MEMORY);
    stack_push_slice(lua, buf_slice(encoded));
}

// Returns whether a number is an integer in the range of int64_t.
static inline bool number_is_integer(lua_Number number)
{
    return number >= -0x1p63 && number < 0x1p63 && (lua_Number)(int64_t)number == number;
}

// Drops the fraction. Like Redis on x86-64, returns INT64_MIN for a number that is out of range.
static inline int64_t number_truncate(lua_Number number)
{
    return number >= -0x1p63 && number < 0x1p63 ? (int64_t)number : INT64_MIN;
}

#endif
