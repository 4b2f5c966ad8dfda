#include "adapter/lua/read_only.h"

#include <lauxlib.h>

static const char refusal[] = "Attempt to modify a readonly table";

static int refuse_write(lua_State *lua)
{
    return luaL_error(lua, refusal);
}

void read_only_wrap(lua_State *lua)
{
    lua_newtable(lua);
    lua_createtable(lua, 0, 3);
    lua_pushvalue(lua, -3);
    lua_setfield(lua, -2, "__index");
    lua_pushcfunction(lua, refuse_write);
    lua_setfield(lua, -2, "__newindex");
    lua_pushboolean(lua, 0);
    lua_setfield(lua, -2, "__metatable");
    lua_setmetatable(lua, -2);
    lua_replace(lua, -2);
}

bool read_only_is_proxy(lua_State *lua, int index)
{
    if (!luaL_getmetafield(lua, index, "__newindex"))
        return false;
    bool is_proxy = lua_tocfunction(lua, -1) == refuse_write;
    lua_pop(lua, 1);
    return is_proxy;
}

void read_only_refuse(lua_State *lua, int index)
{
    if (!read_only_is_proxy(lua, index))
        return;
    lua_pushstring(lua, refusal); // like Redis, omit the script's line number from this error
    (void)lua_error(lua);
}

int read_only_next(lua_State *lua)
{
    luaL_argcheck(lua, read_only_is_proxy(lua, 1), 1, "library expected");
    lua_settop(lua, 2);
    (void)luaL_getmetafield(lua, 1, "__index");
    lua_pushvalue(lua, 2);
    return lua_next(lua, -2) != 0 ? 2 : 0;
}
