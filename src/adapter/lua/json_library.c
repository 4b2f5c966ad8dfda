// The `cjson` library and its settings. Each setting's function changes the values for which it
// gets an argument, and returns the values in effect.
#include "adapter/lua/libraries.h"

#include <limits.h>

enum { PRECISION_MAX = 14 };

void json_library_reset(struct interpreter *interpreter)
{
    interpreter->json = (struct json_settings){.encode_sparse_ratio = 2,
                                               .encode_sparse_safe = 10,
                                               .encode_max_depth = NESTING_MAX,
                                               .encode_number_precision = PRECISION_MAX,
                                               .encode_keep_buffer = JSON_ON,
                                               .decode_max_depth = NESTING_MAX,
                                               .decode_invalid_numbers = JSON_ON};
}

static struct json_settings *begin(lua_State *lua, int argument_count)
{
    luaL_argcheck(lua, lua_gettop(lua) <= argument_count, argument_count + 1,
                  "found too many arguments");
    lua_settop(lua, argument_count);
    return &interpreter_of(lua)->json;
}

static int configure_integer(lua_State *lua, int argument, int *setting, int least, int most)
{
    lua_Integer value = luaL_optinteger(lua, argument, *setting);
    if (value < least || value > most)
        return luaL_argerror(
            lua, 1, lua_pushfstring(lua, "expected integer between %d and %d", least, most));
    *setting = (int)value;
    lua_pushinteger(lua, value);
    return 1;
}

static int configure_switch(lua_State *lua, int *setting, bool allows_null)
{
    const char *const names[] = {"off", "on", allows_null ? "null" : NULL, NULL};
    if (lua_isboolean(lua, 1))
        *setting = lua_toboolean(lua, 1);
    else if (!lua_isnil(lua, 1))
        *setting = luaL_checkoption(lua, 1, NULL, names);
    if (*setting == JSON_AS_NULL)
        lua_pushliteral(lua, "null");
    else
        lua_pushboolean(lua, *setting);
    return 1;
}

static int decode_invalid_numbers(lua_State *lua)
{
    return configure_switch(lua, &begin(lua, 1)->decode_invalid_numbers, false);
}

static int decode_max_depth(lua_State *lua)
{
    return configure_integer(lua, 1, &begin(lua, 1)->decode_max_depth, 1, INT_MAX);
}

static int encode_invalid_numbers(lua_State *lua)
{
    return configure_switch(lua, &begin(lua, 1)->encode_invalid_numbers, true);
}

static int encode_keep_buffer(lua_State *lua)
{
    return configure_switch(lua, &begin(lua, 1)->encode_keep_buffer, false);
}

static int encode_max_depth(lua_State *lua)
{
    return configure_integer(lua, 1, &begin(lua, 1)->encode_max_depth, 1, INT_MAX);
}

static int encode_number_precision(lua_State *lua)
{
    return configure_integer(lua, 1, &begin(lua, 1)->encode_number_precision, 1, PRECISION_MAX);
}

static int encode_sparse_array(lua_State *lua)
{
    struct json_settings *settings = begin(lua, 3);
    (void)configure_switch(lua, &settings->encode_sparse_convert, false);
    (void)configure_integer(lua, 2, &settings->encode_sparse_ratio, 0, INT_MAX);
    (void)configure_integer(lua, 3, &settings->encode_sparse_safe, 0, INT_MAX);
    return 3;
}

void json_library_push(lua_State *lua)
{
    static const luaL_Reg functions[] = {{"decode", json_codec_decode},
                                         {"decode_invalid_numbers", decode_invalid_numbers},
                                         {"decode_max_depth", decode_max_depth},
                                         {"encode", json_codec_encode},
                                         {"encode_invalid_numbers", encode_invalid_numbers},
                                         {"encode_keep_buffer", encode_keep_buffer},
                                         {"encode_max_depth", encode_max_depth},
                                         {"encode_number_precision", encode_number_precision},
                                         {"encode_sparse_array", encode_sparse_array},
                                         {NULL, NULL}};
    lua_newtable(lua);
    luaL_register(lua, NULL, functions);
    lua_pushlightuserdata(lua, NULL);
    lua_setfield(lua, -2, "null");
}
