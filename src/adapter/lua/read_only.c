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

void read_only_refuse(lua_State *lua, int index)
{
    if (!luaL_getmetafield(lua, index, "__newindex"))
        return;
    if (lua_tocfunction(lua, -1) == refuse_write) {
        lua_pushstring(lua, refusal); // like Redis, omit the script's line number from this error
        (void)lua_error(lua);
    }
    lua_pop(lua, 1);
}
