// The `redis` library. The error messages are those of Redis 7.4.
#include "adapter/lua/libraries.h"
#include "adapter/lua/registration.h"
#include "adapter/lua/replies.h"
#include "base/log.h"

enum { COMMAND_STEPS = 100, REDIS_FRACTION_STEPS = 300, LOG_STEPS = 50000, LOG_BYTES_MAX = 900 };

enum { LEVEL_DEBUG, LEVEL_VERBOSE, LEVEL_NOTICE, LEVEL_WARNING };
enum { REPLICATE_NONE, REPLICATE_AOF, REPLICATE_REPLICA, REPLICATE_ALL };

static void push_error(lua_State *lua, const char *message)
{
    replies_push_field(lua, "err", slice_of_text(message));
}

static int raise_error(lua_State *lua, const char *message)
{
    push_error(lua, message);
    return lua_error(lua);
}

// Builds a Redis command from the Lua arguments of redis.call. Returns an error message, or NULL on
// success.
static const char *read_command(lua_State *lua, struct script_command *out)
{
    struct interpreter *interpreter = interpreter_of(lua);
    int count = lua_gettop(lua);
    if (count == 0)
        return "ERR Please specify at least one argument for this redis lib call";
    buf_clear(&interpreter->words);
    struct slice *words = (void *)buf_extend(&interpreter->words, (size_t)count * sizeof *words);
    if (words == NULL)
        return "ERR too many arguments for one command";
    size_t bytes = 0;
    for (int i = 1; i <= count; i++) {
        if (lua_type(lua, i) == LUA_TNUMBER) {
            char memory[NUMBER_TEXT_BYTES_MAX];
            lua_Number number = lua_tonumber(lua, i);
            meter_charge(lua, number_is_integer(number) ? 1 : REDIS_FRACTION_STEPS);
            stack_push_slice(lua, replies_format_number(number, memory));
            lua_replace(lua, i);
        } else if (lua_type(lua, i) != LUA_TSTRING) {
            return "ERR Lua redis lib command arguments must be strings or integers";
        }
        words[i - 1] = stack_slice(lua, i);
        bytes += words[i - 1].length;
    }
    meter_charge(lua, (uint64_t)count + bytes / METER_BYTES_PER_STEP);
    *out = (struct script_command){
        .words = words, .count = (size_t)count, .is_resp3 = interpreter->wants_resp3};
    return NULL;
}

// Runs the Redis command given in the Lua arguments and pushes its reply. Returns false if the
// reply is an error.
static bool execute(lua_State *lua, bool is_dry_run)
{
    struct script_command command;
    const char *problem = read_command(lua, &command);
    if (problem != NULL) {
        push_error(lua, problem);
        return false;
    }
    const struct script_call *call = interpreter_of(lua)->call;
    struct slice reply = {0};
    command.is_dry_run = is_dry_run;
    if (!call->execute(call->context, &command, &reply))
        meter_stop(lua, SCRIPT_CANCELED);
    meter_check(lua, COMMAND_STEPS + reply.length / METER_BYTES_PER_STEP);
    lua_settop(lua, 0); // the arguments may have filled the stack
    replies_push(lua, reply);
    return reply.bytes[0] != '-';
}

static int call(lua_State *lua)
{
    return execute(lua, false) ? 1 : lua_error(lua);
}

static int protected_call(lua_State *lua)
{
    (void)execute(lua, false);
    return 1;
}

static int acl_check_cmd(lua_State *lua)
{
    if (!execute(lua, true))
        return lua_error(lua);
    lua_pushboolean(lua, lua_tointeger(lua, -1) != 0);
    return 1;
}

static bool has_one_string(lua_State *lua)
{
    if (lua_gettop(lua) == 1 && lua_type(lua, 1) == LUA_TSTRING)
        return true;
    push_error(lua, "ERR wrong number or type of arguments");
    return false;
}

// Implements redis.error_reply. The first word of the argument is the error code. An argument of
// only one word gets the code ERR.
static int error_reply(lua_State *lua)
{
    if (!has_one_string(lua))
        return 1;
    const char *text = lua_tostring(lua, 1);
    text += text[0] == '-';
    const char *space = strchr(text, ' ');
    const char *message = space != NULL ? space + 1 : text;
    message += strspn(message, "\r\n");
    size_t length = strlen(message);
    while (length > 0 && (message[length - 1] == '\r' || message[length - 1] == '\n'))
        length--;
    if (space != NULL)
        lua_pushlstring(lua, text, (size_t)(space + 1 - text));
    else
        lua_pushliteral(lua, "ERR ");
    lua_pushlstring(lua, message, length);
    lua_concat(lua, 2);
    push_error(lua, lua_tostring(lua, -1));
    return 1;
}

static int status_reply(lua_State *lua)
{
    if (has_one_string(lua))
        replies_push_field(lua, "ok", stack_slice(lua, 1));
    return 1;
}

static int sha1hex(lua_State *lua)
{
    if (lua_gettop(lua) != 1)
        return raise_error(lua, "ERR wrong number of arguments");
    struct slice text = stack_slice(lua, 1);
    meter_charge(lua, COMMAND_STEPS + text.length / 2);
    struct sha1_hex digest = sha1_hex_of(text);
    stack_push_slice(lua, sha1_hex_slice(&digest));
    return 1;
}

static int setresp(lua_State *lua)
{
    if (lua_gettop(lua) != 1)
        return raise_error(lua, "ERR redis.setresp() requires one argument.");
    int64_t version = number_truncate(lua_tonumber(lua, 1));
    if (version != 2 && version != 3)
        return raise_error(lua, "ERR RESP version must be 2 or 3.");
    interpreter_of(lua)->wants_resp3 = version == 3;
    return 0;
}

// Joins the arguments after the first. Control characters become spaces, so that a script cannot
// forge a log line.
static void join_message(lua_State *lua, char message[LOG_BYTES_MAX + 1])
{
    size_t length = 0;
    for (int i = 2; i <= lua_gettop(lua) && length < LOG_BYTES_MAX; i++) {
        struct slice word = stack_slice(lua, i);
        if (word.bytes == NULL)
            continue;
        if (i > 2)
            message[length++] = ' ';
        for (size_t k = 0; k < word.length && length < LOG_BYTES_MAX; k++)
            message[length++] = (char)(word.bytes[k] < ' ' ? ' ' : word.bytes[k]);
    }
    message[length] = '\0';
}

static int log_message(lua_State *lua)
{
    static const enum log_level levels[] = {[LEVEL_DEBUG] = LOG_DEBUG,
                                            [LEVEL_VERBOSE] = LOG_DEBUG,
                                            [LEVEL_NOTICE] = LOG_INFO,
                                            [LEVEL_WARNING] = LOG_WARNING};
    if (lua_gettop(lua) < 2)
        return raise_error(lua, "ERR redis.log() requires two arguments or more.");
    if (!lua_isnumber(lua, 1))
        return raise_error(lua, "ERR First argument must be a number (log level).");
    int64_t level = number_truncate(lua_tonumber(lua, 1));
    if (level < LEVEL_DEBUG || level > LEVEL_WARNING)
        return raise_error(lua, "ERR Invalid log level.");
    char message[LOG_BYTES_MAX + 1];
    join_message(lua, message);
    meter_charge(lua, levels[level] == LOG_DEBUG ? COMMAND_STEPS : LOG_STEPS);
    log_line(levels[level], "script: %s", message);
    return 0;
}

// Implement redis.replicate_commands and redis.set_repl for compatibility. They have no effect,
// because a script's writes are always replicated.
static int replicate_commands(lua_State *lua)
{
    lua_pushboolean(lua, 1);
    return 1;
}

static int set_repl(lua_State *lua)
{
    if (lua_gettop(lua) != 1)
        return raise_error(lua, "ERR redis.set_repl() requires one argument.");
    int64_t flags = number_truncate(lua_tonumber(lua, 1));
    if (flags < REPLICATE_NONE || flags > REPLICATE_ALL)
        return raise_error(lua, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, "
                                "REPL_ALL or REPL_NONE.");
    return 0;
}

// Implement redis.breakpoint and redis.debug. As in Redis outside a debugging session, they do
// nothing.
static int breakpoint(lua_State *lua)
{
    lua_pushboolean(lua, 0);
    return 1;
}

static int debug(lua_State *lua)
{
    (void)lua;
    return 0;
}

static void push_library(lua_State *lua, const luaL_Reg *functions)
{
    static const struct {
        const char *name;
        int value;
    } constants[] = {{"LOG_DEBUG", LEVEL_DEBUG},          {"LOG_VERBOSE", LEVEL_VERBOSE},
                     {"LOG_NOTICE", LEVEL_NOTICE},        {"LOG_WARNING", LEVEL_WARNING},
                     {"REPL_NONE", REPLICATE_NONE},       {"REPL_AOF", REPLICATE_AOF},
                     {"REPL_REPLICA", REPLICATE_REPLICA}, {"REPL_SLAVE", REPLICATE_REPLICA},
                     {"REPL_ALL", REPLICATE_ALL},         {"REDIS_VERSION_NUM", 0x070400}};
    lua_newtable(lua);
    luaL_register(lua, NULL, functions);
    for (size_t i = 0; i < sizeof constants / sizeof *constants; i++) {
        lua_pushinteger(lua, constants[i].value);
        lua_setfield(lua, -2, constants[i].name);
    }
    lua_pushliteral(lua, "7.4.0");
    lua_setfield(lua, -2, "REDIS_VERSION");
}

void redis_library_push(lua_State *lua)
{
    static const luaL_Reg functions[] = {{"acl_check_cmd", acl_check_cmd},
                                         {"breakpoint", breakpoint},
                                         {"call", call},
                                         {"debug", debug},
                                         {"error_reply", error_reply},
                                         {"log", log_message},
                                         {"pcall", protected_call},
                                         {"replicate_commands", replicate_commands},
                                         {"set_repl", set_repl},
                                         {"setresp", setresp},
                                         {"sha1hex", sha1hex},
                                         {"status_reply", status_reply},
                                         {NULL, NULL}};
    push_library(lua, functions);
}

void redis_loading_library_push(lua_State *lua)
{
    static const luaL_Reg functions[] = {
        {"log", log_message}, {"register_function", registration_add}, {NULL, NULL}};
    push_library(lua, functions);
}
