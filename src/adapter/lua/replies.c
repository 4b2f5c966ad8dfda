#include "adapter/lua/replies.h"

#include "base/check.h"
#include "base/integer.h"

#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum { REPLIES_VALUE_STEPS = 10, REPLIES_FRACTION_STEPS = 300, VERBATIM_FORMAT_BYTES = 3 };

struct slice replies_format_number(lua_Number number, char memory[NUMBER_TEXT_BYTES_MAX])
{
    if (number_is_integer(number))
        return slice_of(memory, integer_write((int64_t)number, memory));
    if (isnan(number))
        return slice_of_text("nan");
    for (int digits = DBL_DIG; digits <= DBL_DECIMAL_DIG; digits++) {
        (void)snprintf(memory, NUMBER_TEXT_BYTES_MAX, "%.*g", digits, number);
        if (strtod(memory, NULL) == number)
            break;
    }
    return slice_of_text(memory);
}

// --- from RESP to Lua

static void push_reply(lua_State *lua, struct cursor *in);

static struct slice read_text(struct cursor *in, size_t length)
{
    struct slice text = cursor_bytes(in, length);
    (void)cursor_bytes(in, 2);
    CHECK(!in->failed);
    return text;
}

static struct slice read_line(struct cursor *in)
{
    const uint8_t *end = memchr(in->next, '\r', cursor_left(in));
    CHECK(end != NULL);
    return read_text(in, (size_t)(end - in->next));
}

// Replaces the value on top of the stack with the table {[field] = value}.
static void wrap_in_field(lua_State *lua, const char *field)
{
    lua_createtable(lua, 0, 1);
    lua_insert(lua, -2);
    lua_setfield(lua, -2, field);
}

void replies_push_field(lua_State *lua, const char *field, struct slice text)
{
    stack_push_slice(lua, text);
    wrap_in_field(lua, field);
}

static void push_reply_array(lua_State *lua, struct cursor *in, int count)
{
    lua_createtable(lua, count, 0);
    for (int i = 1; i <= count; i++) {
        push_reply(lua, in);
        lua_rawseti(lua, -2, i);
    }
}

static void push_map_or_set(lua_State *lua, struct cursor *in, int count, bool is_map)
{
    lua_createtable(lua, 0, count);
    for (int i = 0; i < count; i++) {
        push_reply(lua, in);
        if (is_map)
            push_reply(lua, in);
        else
            lua_pushboolean(lua, 1);
        lua_rawset(lua, -3);
    }
    wrap_in_field(lua, is_map ? "map" : "set");
}

static void push_verbatim(lua_State *lua, struct slice text)
{
    const size_t skipped = VERBATIM_FORMAT_BYTES + 1;
    replies_push_field(lua, "string", slice_of(text.bytes + skipped, text.length - skipped));
    stack_push_slice(lua, slice_of(text.bytes, VERBATIM_FORMAT_BYTES));
    lua_setfield(lua, -2, "format");
    wrap_in_field(lua, "verbatim_string");
}

// Converts a RESP reply whose first line is a number (an integer value, a string length or an
// element count) to a Lua value, and pushes it.
static void push_counted(lua_State *lua, struct cursor *in, uint8_t kind, struct slice line)
{
    int64_t number = 0;
    CHECK(integer_read(line, &number));
    if (kind == ':')
        lua_pushnumber(lua, (lua_Number)number);
    else if (number < 0)
        lua_pushboolean(lua, 0);
    else if (kind == '$')
        stack_push_slice(lua, read_text(in, (size_t)number));
    else if (kind == '=')
        push_verbatim(lua, read_text(in, (size_t)number));
    else if (kind == '*')
        push_reply_array(lua, in, (int)number);
    else
        push_map_or_set(lua, in, (int)number, kind == '%');
}

static void push_reply(lua_State *lua, struct cursor *in)
{
    luaL_checkstack(lua, 4, "in a command's reply");
    meter_charge(lua, REPLIES_VALUE_STEPS);
    uint8_t kind = cursor_u8(in);
    struct slice line = read_line(in);
    if (kind == '+' || kind == '-') {
        replies_push_field(lua, kind == '+' ? "ok" : "err", line);
    } else if (kind == '_') {
        lua_pushnil(lua);
    } else if (kind == ',') {
        lua_pushnumber(lua, strtod((const char *)line.bytes, NULL)); // strtod stops at the CRLF
        wrap_in_field(lua, "double");
    } else {
        push_counted(lua, in, kind, line);
    }
}

void replies_push(lua_State *lua, struct slice reply)
{
    struct cursor in = cursor_of(reply);
    push_reply(lua, &in);
}

// --- from Lua to RESP

struct output {
    lua_State *lua;
    struct buf *bytes;
    bool is_resp3;
};

static void write_value(const struct output *out, int depth);

static void write_text(const struct output *out, const char *text)
{
    buf_append_slice(out->bytes, slice_of_text(text));
}

static void write_header(const struct output *out, char kind, int64_t number)
{
    char text[1 + INTEGER_TEXT_BYTES_MAX + 2] = {kind};
    size_t length = 1 + integer_write(number, text + 1);
    text[length++] = '\r';
    text[length++] = '\n';
    buf_append(out->bytes, text, length);
}

static void write_bulk(const struct output *out, struct slice text)
{
    meter_charge(out->lua, text.length / METER_BYTES_PER_STEP);
    write_header(out, '$', (int64_t)text.length);
    buf_append_slice(out->bytes, text);
    write_text(out, "\r\n");
}

void replies_append_line(struct buf *out, const char *text)
{
    size_t length = strlen(text);
    uint8_t *line = length > 0 ? buf_extend(out, length) : NULL;
    for (size_t i = 0; line != NULL && i < length; i++)
        line[i] = text[i] == '\r' || text[i] == '\n' ? ' ' : (uint8_t)text[i];
}

// Writes the Lua string on top of the stack as a RESP reply with the type byte `kind`. It is a bulk
// string if `kind` is '$', and a single line otherwise.
static void write_line(const struct output *out, char kind)
{
    const char *text = lua_tostring(out->lua, -1);
    size_t length = strlen(text);
    meter_charge(out->lua, length);
    if (kind == '$')
        write_header(out, kind, (int64_t)length);
    else
        buf_append_u8(out->bytes, (uint8_t)kind);
    replies_append_line(out->bytes, text);
    write_text(out, "\r\n");
}

static void write_double(const struct output *out)
{
    char memory[NUMBER_TEXT_BYTES_MAX];
    struct slice text = replies_format_number(lua_tonumber(out->lua, -1), memory);
    meter_charge(out->lua, REPLIES_FRACTION_STEPS);
    if (!out->is_resp3) {
        write_bulk(out, text);
        return;
    }
    write_text(out, ",");
    buf_append_slice(out->bytes, text);
    write_text(out, "\r\n");
}

// Pushes a field of the table on top of the stack and returns true, if it has the given type.
static bool push_if_type(lua_State *lua, const char *field, int type)
{
    lua_pushstring(lua, field);
    lua_rawget(lua, -2);
    if (lua_type(lua, -1) == type)
        return true;
    lua_pop(lua, 1);
    return false;
}

// Writes the table on top of the stack as a RESP verbatim string, if it has the fields `format` and
// `string`.
static bool write_verbatim(const struct output *out)
{
    lua_State *lua = out->lua;
    char format[] = "   :";
    if (!push_if_type(lua, "format", LUA_TSTRING))
        return false;
    memcpy(format, lua_tostring(lua, -1), strnlen(lua_tostring(lua, -1), VERBATIM_FORMAT_BYTES));
    lua_pop(lua, 1);
    if (!push_if_type(lua, "string", LUA_TSTRING))
        return false;
    struct slice text = stack_slice(lua, -1);
    if (!out->is_resp3) {
        write_bulk(out, text);
        return true;
    }
    meter_charge(lua, text.length / METER_BYTES_PER_STEP);
    write_header(out, '=', (int64_t)(strlen(format) + text.length));
    write_text(out, format);
    buf_append_slice(out->bytes, text);
    write_text(out, "\r\n");
    return true;
}

static void write_map_or_set(const struct output *out, bool is_map, int depth)
{
    lua_State *lua = out->lua;
    int64_t count = 0;
    meter_count_call(lua);
    for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 1))
        count++;
    if (out->is_resp3)
        write_header(out, is_map ? '%' : '~', count);
    else
        write_header(out, '*', is_map ? 2 * count : count);
    for (lua_pushnil(lua); lua_next(lua, -2) != 0;) {
        lua_pushvalue(lua, -2);
        write_value(out, depth + 1);
        if (is_map)
            write_value(out, depth + 1);
        else
            lua_pop(lua, 1);
    }
}

static bool has_element(lua_State *lua, int index)
{
    lua_rawgeti(lua, -1, index);
    bool is_present = !lua_isnil(lua, -1);
    lua_pop(lua, 1);
    return is_present;
}

static void write_array(const struct output *out, int depth)
{
    int count = 0;
    while (has_element(out->lua, count + 1))
        count++;
    write_header(out, '*', count);
    for (int i = 1; i <= count; i++) {
        lua_rawgeti(out->lua, -1, i);
        write_value(out, depth + 1);
    }
}

// Writes the Lua table on top of the stack as a RESP reply. May leave some of the table's fields on
// the stack.
static void write_table(const struct output *out, int depth)
{
    lua_State *lua = out->lua;
    int table = lua_gettop(lua);
    meter_charge(lua, 7 * (uint64_t)REPLIES_VALUE_STEPS);
    if (push_if_type(lua, "err", LUA_TSTRING)) {
        write_line(out, '-');
    } else if (push_if_type(lua, "ok", LUA_TSTRING)) {
        write_line(out, '+');
    } else if (push_if_type(lua, "double", LUA_TNUMBER)) {
        write_double(out);
    } else if (push_if_type(lua, "big_number", LUA_TSTRING)) {
        write_line(out, out->is_resp3 ? '(' : '$');
    } else if (!push_if_type(lua, "verbatim_string", LUA_TTABLE) || !write_verbatim(out)) {
        lua_settop(lua, table);
        if (push_if_type(lua, "map", LUA_TTABLE))
            write_map_or_set(out, true, depth);
        else if (push_if_type(lua, "set", LUA_TTABLE))
            write_map_or_set(out, false, depth);
        else
            write_array(out, depth);
    }
}

static void write_null(const struct output *out)
{
    write_text(out, out->is_resp3 ? "_\r\n" : "$-1\r\n");
}

// Writes a Lua boolean as a RESP reply. `false` becomes a null reply, unless the script has called
// redis.setresp(3).
static void write_boolean(const struct output *out, bool value)
{
    bool wants_resp3 = interpreter_of(out->lua)->wants_resp3;
    if (wants_resp3 && out->is_resp3)
        write_text(out, value ? "#t\r\n" : "#f\r\n");
    else if (wants_resp3 || value)
        write_header(out, ':', value);
    else
        write_null(out);
}

static void write_value(const struct output *out, int depth)
{
    lua_State *lua = out->lua;
    int index = lua_gettop(lua);
    int type = lua_type(lua, index);
    meter_charge(lua, REPLIES_VALUE_STEPS);
    if (out->bytes->overflown)
        meter_stop(lua, SCRIPT_OUT_OF_MEMORY);
    if (depth > NESTING_MAX || !lua_checkstack(lua, 5))
        write_text(out, "-ERR reached lua stack limit\r\n");
    else if (type == LUA_TSTRING)
        write_bulk(out, stack_slice(lua, index));
    else if (type == LUA_TNUMBER)
        write_header(out, ':', number_truncate(lua_tonumber(lua, index)));
    else if (type == LUA_TBOOLEAN)
        write_boolean(out, lua_toboolean(lua, index));
    else if (type == LUA_TTABLE)
        write_table(out, depth);
    else
        write_null(out);
    lua_settop(lua, index - 1);
}

void replies_write(lua_State *lua, struct buf *out)
{
    bool is_resp3 = interpreter_of(lua)->call->is_resp3;
    write_value(&(struct output){.lua = lua, .bytes = out, .is_resp3 = is_resp3}, 0);
}
