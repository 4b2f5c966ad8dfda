#include "adapter/lua/sandbox.h"

#include "adapter/lua/libraries.h"
#include "adapter/lua/read_only.h"

static const char *const allowed_globals[] = {
    "_VERSION",     "assert",   "collectgarbage", "coroutine", "error",        "gcinfo",
    "getmetatable", "ipairs",   "math",           "next",      "pairs",        "pcall",
    "rawequal",     "rawget",   "rawset",         "select",    "setmetatable", "string",
    "table",        "tonumber", "tostring",       "type",      "unpack",       "xpcall"};

static const struct {
    const char *name;
    void (*push)(lua_State *lua);
} libraries[] = {{"redis", redis_library_push}, {"bit", bit_library_push},
                 {"cjson", json_library_push},  {"cmsgpack", msgpack_library_push},
                 {"os", os_library_push},       {"struct", struct_library_push}};

static int refuse_unknown_global(lua_State *lua)
{
    return luaL_error(lua, "Script attempted to access nonexistent global variable '%s'",
                      luaL_checkstring(lua, 2));
}

// Makes it an error to read a missing field of the table on top of the stack.
static void refuse_unknown_fields(lua_State *lua)
{
    lua_createtable(lua, 0, 1);
    lua_pushcfunction(lua, refuse_unknown_global);
    lua_setfield(lua, -2, "__index");
    lua_setmetatable(lua, -2);
}

// The metatable of strings leads to the real string library, so getmetatable must not return it.
static void hide_string_metatable(lua_State *lua, int globals)
{
    lua_pushliteral(lua, "");
    (void)lua_getmetatable(lua, -1);
    lua_createtable(lua, 0, 1);
    lua_getfield(lua, globals, "string");
    lua_setfield(lua, -2, "__index");
    read_only_wrap(lua);
    lua_setfield(lua, -2, "__metatable");
    lua_pop(lua, 2);
}

// As in Redis, getmetatable(_G) returns a read-only table. The globals are on top of the stack.
static void hide_globals_metatable(lua_State *lua)
{
    (void)lua_getmetatable(lua, -1);
    lua_newtable(lua);
    read_only_wrap(lua);
    lua_setfield(lua, -2, "__metatable");
    lua_pop(lua, 1);
}

void sandbox_open(lua_State *lua)
{
    standard_library_open(lua);
    lua_newtable(lua);
    int globals = lua_gettop(lua);
    for (size_t i = 0; i < sizeof allowed_globals / sizeof *allowed_globals; i++) {
        lua_getglobal(lua, allowed_globals[i]);
        if (lua_istable(lua, -1))
            read_only_wrap(lua);
        lua_setfield(lua, globals, allowed_globals[i]);
    }
    for (size_t i = 0; i < sizeof libraries / sizeof *libraries; i++) {
        libraries[i].push(lua);
        read_only_wrap(lua);
        lua_setfield(lua, globals, libraries[i].name);
    }
    lua_getfield(lua, globals, "redis");
    lua_setfield(lua, globals, "server"); // Valkey's name for the library
    hide_string_metatable(lua, globals);
    refuse_unknown_fields(lua);

    lua_pushvalue(lua, globals);
    read_only_wrap(lua);
    hide_globals_metatable(lua);
    lua_pushvalue(lua, -1);
    lua_setfield(lua, globals, "_G");
    lua_replace(lua, LUA_GLOBALSINDEX);
}

void sandbox_push_loading_globals(lua_State *lua)
{
    lua_newtable(lua);
    redis_loading_library_push(lua);
    refuse_unknown_fields(lua);
    read_only_wrap(lua);
    lua_pushvalue(lua, -1);
    lua_setfield(lua, -3, "server");
    lua_setfield(lua, -2, "redis");
    refuse_unknown_fields(lua);
}

void sandbox_expose(lua_State *lua, int globals)
{
    (void)lua_getmetatable(lua, LUA_GLOBALSINDEX);
    lua_pushvalue(lua, globals);
    lua_setfield(lua, -2, "__index");
    lua_pop(lua, 1);
}
