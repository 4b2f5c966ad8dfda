// Implements string.find, match, gmatch and gsub with the matcher in pattern.h, which counts its
// work against the script's time limit.
#include "adapter/lua/libraries.h"
#include "adapter/lua/pattern.h"

// Pushes all captures, or the whole match if the pattern has none. Returns their number.
static int push_captures(struct matcher *matcher, size_t start, size_t end)
{
    int count = matcher->capture_count > 0 ? matcher->capture_count : 1;
    luaL_checkstack(matcher->lua, count, "too many captures");
    for (int i = 0; i < count; i++)
        matcher_push_capture(matcher, i, start, end);
    return count;
}

// Converts the optional third argument, which counts from 1 or from the end, to an offset.
static size_t start_offset(lua_State *lua, size_t length)
{
    lua_Integer position = luaL_optinteger(lua, 3, 1);
    if (position < 0)
        position += (lua_Integer)length + 1;
    if (position < 1)
        return 0;
    return (size_t)position - 1 < length ? (size_t)position - 1 : length;
}

// Finds the first match at or after `*start`. Returns its end and updates `*start`.
static size_t search(struct matcher *matcher, bool is_anchored, size_t *start)
{
    for (; *start <= matcher->subject.length; ++*start) {
        size_t end = matcher_match(matcher, *start);
        if (end != PATTERN_NO_MATCH || is_anchored)
            return end;
    }
    return PATTERN_NO_MATCH;
}

// Initializes a matcher with Lua arguments 1 (the subject) and 2 (the pattern). Returns whether the
// pattern starts with '^'.
static bool open_arguments(lua_State *lua, struct matcher *matcher)
{
    struct slice subject = stack_check_slice(lua, 1);
    struct slice pattern = stack_check_slice(lua, 2);
    bool is_anchored = pattern.bytes[0] == '^';
    matcher_init(matcher, lua, subject, pattern.bytes + is_anchored);
    return is_anchored;
}

static int find_plain(lua_State *lua, struct slice subject, size_t start, struct slice wanted)
{
    const uint8_t *found =
        memmem(subject.bytes + start, subject.length - start, wanted.bytes, wanted.length);
    size_t offset = found != NULL ? (size_t)(found - subject.bytes) : subject.length;
    meter_charge(lua, (offset - start + wanted.length) / METER_BYTES_PER_STEP);
    if (found == NULL) {
        lua_pushnil(lua);
        return 1;
    }
    lua_pushinteger(lua, (lua_Integer)offset + 1);
    lua_pushinteger(lua, (lua_Integer)(offset + wanted.length));
    return 2;
}

static int string_search_find(lua_State *lua)
{
    struct matcher matcher;
    bool is_anchored = open_arguments(lua, &matcher);
    size_t start = start_offset(lua, matcher.subject.length);
    if (lua_toboolean(lua, 4) || strpbrk(lua_tostring(lua, 2), "^$*+?.([%-") == NULL)
        return find_plain(lua, matcher.subject, start, stack_slice(lua, 2));
    size_t end = search(&matcher, is_anchored, &start);
    if (end == PATTERN_NO_MATCH) {
        lua_pushnil(lua);
        return 1;
    }
    lua_pushinteger(lua, (lua_Integer)start + 1);
    lua_pushinteger(lua, (lua_Integer)end);
    return 2 + (matcher.capture_count > 0 ? push_captures(&matcher, start, end) : 0);
}

static int match(lua_State *lua)
{
    struct matcher matcher;
    bool is_anchored = open_arguments(lua, &matcher);
    size_t start = start_offset(lua, matcher.subject.length);
    size_t end = search(&matcher, is_anchored, &start);
    if (end != PATTERN_NO_MATCH)
        return push_captures(&matcher, start, end);
    lua_pushnil(lua);
    return 1;
}

// The iterator of gmatch. Its upvalues are the subject, the pattern and the next offset.
static int next_match(lua_State *lua)
{
    struct matcher matcher;
    matcher_init(&matcher, lua, stack_slice(lua, lua_upvalueindex(1)),
                 stack_slice(lua, lua_upvalueindex(2)).bytes);
    size_t start = (size_t)lua_tointeger(lua, lua_upvalueindex(3));
    size_t end = search(&matcher, false, &start);
    if (end == PATTERN_NO_MATCH)
        return 0;
    lua_pushinteger(lua, (lua_Integer)(end > start ? end : end + 1));
    lua_replace(lua, lua_upvalueindex(3));
    return push_captures(&matcher, start, end);
}

static int gmatch(lua_State *lua)
{
    (void)luaL_checkstring(lua, 1);
    (void)luaL_checkstring(lua, 2);
    lua_settop(lua, 2);
    lua_pushinteger(lua, 0);
    lua_pushcclosure(lua, next_match, 3);
    return 1;
}

static void add_subject(struct matcher *matcher, luaL_Buffer *out, size_t start, size_t end)
{
    meter_charge(matcher->lua, (end - start) / METER_BYTES_PER_STEP);
    luaL_addlstring(out, (const char *)matcher->subject.bytes + start, end - start);
}

// Appends the replacement string, in which %0 to %9 stand for captures.
static void add_template(struct matcher *matcher, luaL_Buffer *out, size_t start, size_t end)
{
    struct slice template = stack_slice(matcher->lua, 3);
    meter_charge(matcher->lua, template.length);
    for (size_t i = 0; i < template.length; i++) {
        bool is_escaped = template.bytes[i] == '%';
        uint8_t byte = template.bytes[is_escaped ? ++i : i]; // a Lua string ends with a NUL
        if (!is_escaped || byte < '0' || byte > '9') {
            luaL_addchar(out, byte);
        } else if (byte == '0') {
            add_subject(matcher, out, start, end);
        } else {
            matcher_push_capture(matcher, byte - '1', start, end);
            luaL_addvalue(out);
        }
    }
}

static void add_replacement(struct matcher *matcher, luaL_Buffer *out, size_t start, size_t end)
{
    lua_State *lua = matcher->lua;
    if (lua_isstring(lua, 3)) {
        add_template(matcher, out, start, end);
        return;
    }
    meter_count_call(lua);
    if (lua_isfunction(lua, 3)) {
        lua_pushvalue(lua, 3);
        lua_call(lua, push_captures(matcher, start, end), 1);
    } else {
        matcher_push_capture(matcher, 0, start, end);
        lua_gettable(lua, 3);
    }
    if (!lua_toboolean(lua, -1)) {
        lua_pop(lua, 1);
        add_subject(matcher, out, start, end);
    } else if (lua_isstring(lua, -1)) {
        luaL_addvalue(out);
    } else {
        (void)luaL_error(lua, "invalid replacement value (a %s)", luaL_typename(lua, -1));
    }
}

static int gsub(lua_State *lua)
{
    struct matcher matcher;
    bool is_anchored = open_arguments(lua, &matcher);
    size_t length = matcher.subject.length;
    int count_max = luaL_optint(lua, 4, (int)length + 1);
    luaL_argcheck(lua, lua_isstring(lua, 3) || lua_isfunction(lua, 3) || lua_istable(lua, 3), 3,
                  "string/function/table expected");
    if (is_anchored && count_max > 1)
        count_max = 1;
    luaL_Buffer out;
    luaL_buffinit(lua, &out);
    size_t copied = 0;
    int count = 0;
    for (size_t start = 0; count < count_max; count++) {
        size_t end = search(&matcher, is_anchored, &start);
        if (end == PATTERN_NO_MATCH)
            break;
        add_subject(&matcher, &out, copied, start);
        add_replacement(&matcher, &out, start, end);
        copied = end;
        start = end > start ? end : end + 1;
    }
    add_subject(&matcher, &out, copied, length);
    luaL_pushresult(&out);
    lua_pushinteger(lua, count);
    return 2;
}

void string_search_register(lua_State *lua)
{
    static const luaL_Reg functions[] = {{"find", string_search_find},
                                         {"match", match},
                                         {"gmatch", gmatch},
                                         {"gfind", gmatch},
                                         {"gsub", gsub},
                                         {NULL, NULL}};
    luaL_register(lua, NULL, functions);
}
