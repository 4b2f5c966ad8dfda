// The table of a library maps each function's name in lower case to an array of `enum field`. The
// error messages are those of Redis 7.2.
#include "adapter/lua/registration.h"

#include "adapter/lua/replies.h"
#include "base/text.h"

#include <strings.h>

// The fields of a function. registration_add also keeps them at these positions of the stack.
enum registration_field {
    FIELD_NAME = 1,
    FIELD_CALLBACK,
    FIELD_DESCRIPTION,
    FIELD_FLAGS,
    FIELD_END
};

static void require(lua_State *lua, bool condition, const char *message)
{
    if (condition)
        return;
    replies_push_field(lua, "err", slice_of_text(lua_pushfstring(lua, "ERR %s", message)));
    (void)lua_error(lua);
}

// Replaces the array of flag names on top of the stack with its enum script_flag bits.
static void convert_flags(lua_State *lua)
{
    unsigned flags = 0;
    for (int i = 1; lua_rawgeti(lua, -1, i), !lua_isnil(lua, -1); i++) {
        unsigned flag = 1;
        meter_charge(lua, 1);
        require(lua, lua_isstring(lua, -1), "unknown flag given");
        while (flag < SCRIPT_FLAG_END &&
               strcasecmp(lua_tostring(lua, -1), script_flag_name(flag)) != 0)
            flag <<= 1;
        require(lua, flag < SCRIPT_FLAG_END, "unknown flag given");
        flags |= flag;
        lua_pop(lua, 1);
    }
    lua_pop(lua, 2);
    lua_pushinteger(lua, flags);
}

// Moves the value on top of the stack to the position of the field that the key below it names.
static void take_named_argument(lua_State *lua)
{
    static const struct {
        const char *key;
        int type;
        const char *refusal;
    } fields[FIELD_END] = {
        [FIELD_NAME] = {"function_name", LUA_TSTRING,
                        "function_name argument given to redis.register_function must be a string"},
        [FIELD_CALLBACK] =
            {"callback", LUA_TFUNCTION,
             "callback argument given to redis.register_function must be a function"},
        [FIELD_DESCRIPTION] = {"description", LUA_TSTRING,
                               "description argument given to redis.register_function must be a "
                               "string"},
        [FIELD_FLAGS] = {"flags", LUA_TTABLE,
                         "flags argument to redis.register_function must be a table representing "
                         "function flags"}};
    int field = FIELD_NAME;
    bool is_text = lua_type(lua, -2) == LUA_TSTRING;
    require(lua, lua_isstring(lua, -2),
            "named argument key given to redis.register_function is not a string");
    while (is_text && field < FIELD_END &&
           strcasecmp(lua_tostring(lua, -2), fields[field].key) != 0)
        field++;
    require(lua, is_text && field < FIELD_END, "unknown argument given to redis.register_function");
    if (lua_type(lua, -1) == LUA_TNUMBER)
        (void)lua_tostring(lua, -1);
    require(lua, lua_type(lua, -1) == fields[field].type, fields[field].refusal);
    if (field == FIELD_FLAGS)
        convert_flags(lua);
    lua_replace(lua, field);
}

static void take_named_arguments(lua_State *lua)
{
    require(lua, lua_istable(lua, 1),
            "calling redis.register_function with a single argument is only applicable to Lua "
            "table (representing named arguments).");
    lua_settop(lua, FIELD_FLAGS);
    lua_pushvalue(lua, 1);
    lua_pushnil(lua);
    lua_replace(lua, FIELD_NAME);
    for (lua_pushnil(lua); lua_next(lua, -2) != 0;)
        take_named_argument(lua);
    require(lua, !lua_isnil(lua, FIELD_NAME),
            "redis.register_function must get a function name argument");
    require(lua, !lua_isnil(lua, FIELD_CALLBACK),
            "redis.register_function must get a callback argument");
}

static void push_lowercase(lua_State *lua, struct slice name)
{
    luaL_Buffer lower;
    luaL_buffinit(lua, &lower);
    for (size_t i = 0; i < name.length; i++)
        luaL_addchar(&lower, text_lower(name.bytes[i]));
    luaL_pushresult(&lower);
}

int registration_add(lua_State *lua)
{
    int table = interpreter_of(lua)->registrations;
    require(lua, table != LUA_NOREF,
            "redis.register_function can only be called on FUNCTION LOAD command");
    require(lua, lua_gettop(lua) == 1 || lua_gettop(lua) == 2,
            "wrong number of arguments to redis.register_function");
    if (lua_gettop(lua) == 1)
        take_named_arguments(lua);
    require(lua, lua_isstring(lua, FIELD_NAME),
            "first argument to redis.register_function must be a string");
    require(lua, lua_isfunction(lua, FIELD_CALLBACK),
            "second argument to redis.register_function must be a function");
    struct slice name = stack_slice(lua, FIELD_NAME);
    const char *problem = script_check_name(name);
    require(lua, problem == NULL, problem);

    lua_settop(lua, FIELD_FLAGS);
    lua_rawgeti(lua, LUA_REGISTRYINDEX, table);
    (void)registration_push_callback(lua, name);
    require(lua, lua_isnil(lua, -1), "Function already exists in the library");
    lua_pop(lua, 1);
    push_lowercase(lua, name);
    lua_createtable(lua, FIELD_FLAGS, 0);
    for (int field = FIELD_NAME; field < FIELD_END; field++) {
        lua_pushvalue(lua, field);
        lua_rawseti(lua, -2, field);
    }
    lua_rawset(lua, -3);
    return 0;
}

struct slice registration_push_callback(lua_State *lua, struct slice name)
{
    push_lowercase(lua, name);
    lua_rawget(lua, -2);
    if (lua_isnil(lua, -1))
        return name;
    lua_rawgeti(lua, -1, FIELD_NAME);
    name = stack_slice(lua, -1);
    lua_rawgeti(lua, -2, FIELD_CALLBACK);
    lua_replace(lua, -3);
    lua_pop(lua, 1);
    return name;
}

void registration_visit(lua_State *lua, script_function_visit *visit, void *context)
{
    for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, FIELD_END)) {
        int fields = lua_gettop(lua);
        for (int field = FIELD_NAME; field < FIELD_END; field++)
            lua_rawgeti(lua, fields, field);
        visit(context, &(struct script_function){
                           .name = stack_slice(lua, fields + FIELD_NAME),
                           .has_description = !lua_isnil(lua, fields + FIELD_DESCRIPTION),
                           .description = stack_slice(lua, fields + FIELD_DESCRIPTION),
                           .flags = (unsigned)lua_tointeger(lua, fields + FIELD_FLAGS)});
    }
}
