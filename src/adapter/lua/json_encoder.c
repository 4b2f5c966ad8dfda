// cjson.encode.
#include "adapter/lua/interpreter.h"
#include "base/integer.h"

#include <limits.h>
#include <math.h>

enum { ENCODER_VALUE_STEPS = 10, ENCODER_FRACTION_STEPS = 100, DELETE = 0x7f };

struct encoder {
    lua_State *lua;
    const struct json_settings *settings;
    struct buf *out;
    lua_Number plain_end; // smaller integers have no more digits than the precision allows
};

static void encoder_refuse(const struct encoder *encoder, int index, const char *reason)
{
    (void)luaL_error(encoder->lua, "Cannot serialise %s: %s", luaL_typename(encoder->lua, index),
                     reason);
}

static void append_text(const struct encoder *encoder, const char *text)
{
    buf_append_slice(encoder->out, slice_of_text(text));
}

static void encode_string(const struct encoder *encoder, int index)
{
    static const char letters[] = {['\b'] = 'b', ['\t'] = 't', ['\n'] = 'n', ['\f'] = 'f',
                                   ['\r'] = 'r', ['"'] = '"',  ['/'] = '/',  ['\\'] = '\\'};
    struct slice text = stack_slice(encoder->lua, index);
    size_t plain = 0; // the start of the bytes that are still to be copied
    meter_charge(encoder->lua, text.length);
    buf_append_u8(encoder->out, '"');
    for (size_t i = 0; i < text.length && !encoder->out->overflown; i++) {
        uint8_t byte = text.bytes[i];
        uint8_t letter = byte < sizeof letters ? (uint8_t)letters[byte] : 0;
        if (letter == 0 && byte >= ' ' && byte != DELETE)
            continue;
        const char *hex = "0123456789abcdef";
        const char escape[] = {
            '\\', (char)(letter != 0 ? letter : 'u'), '0', '0', hex[byte >> 4], hex[byte & 15]};
        buf_append_slice(encoder->out, slice_of(text.bytes + plain, i - plain));
        buf_append_slice(encoder->out, slice_of(escape, letter != 0 ? 2 : sizeof escape));
        plain = i + 1;
    }
    buf_append_slice(encoder->out, slice_of(text.bytes + plain, text.length - plain));
    buf_append_u8(encoder->out, '"');
}

static void encode_number(const struct encoder *encoder, int index)
{
    const struct json_settings *settings = encoder->settings;
    lua_Number number = lua_tonumber(encoder->lua, index);
    char memory[INTEGER_TEXT_BYTES_MAX];
    if (!isfinite(number) && settings->encode_invalid_numbers == JSON_OFF) {
        encoder_refuse(encoder, index, "must not be NaN or Inf");
    } else if (!isfinite(number) && settings->encode_invalid_numbers == JSON_AS_NULL) {
        append_text(encoder, "null");
    } else if (isnan(number)) {
        append_text(encoder, "nan");
    } else if (!signbit(number) && number < encoder->plain_end && number_is_integer(number)) {
        buf_append_slice(encoder->out, slice_of(memory, integer_write((int64_t)number, memory)));
    } else {
        meter_charge(encoder->lua, ENCODER_FRACTION_STEPS);
        buf_append_format(encoder->out, "%.*g", settings->encode_number_precision, number);
    }
}

// Returns the highest index of the table on top of the stack, or 0 if it must become an object.
static int measure_array(const struct encoder *encoder)
{
    const struct json_settings *settings = encoder->settings;
    lua_State *lua = encoder->lua;
    int64_t count = 0;
    int length = 0;
    for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 1)) {
        lua_Number key = lua_type(lua, -2) == LUA_TNUMBER ? lua_tonumber(lua, -2) : 0;
        if (key < 1 || key >= INT_MAX || !number_is_integer(key)) {
            lua_pop(lua, 2);
            return 0;
        }
        length = key > length ? (int)key : length;
        count++;
    }
    if (settings->encode_sparse_ratio == 0 || length <= count * settings->encode_sparse_ratio ||
        length <= settings->encode_sparse_safe)
        return length;
    if (!settings->encode_sparse_convert)
        encoder_refuse(encoder, -1, "excessively sparse array");
    return 0;
}

static void encode_value(const struct encoder *encoder, int depth);

static void encode_array(const struct encoder *encoder, int length, int depth)
{
    for (int i = 1; i <= length; i++) {
        buf_append_u8(encoder->out, i == 1 ? '[' : ',');
        lua_rawgeti(encoder->lua, -1, i);
        encode_value(encoder, depth);
        lua_pop(encoder->lua, 1);
    }
    buf_append_u8(encoder->out, ']');
}

static void encode_object(const struct encoder *encoder, int depth)
{
    lua_State *lua = encoder->lua;
    const char *separator = "";
    buf_append_u8(encoder->out, '{');
    for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 1)) {
        append_text(encoder, separator);
        separator = ",";
        if (lua_type(lua, -2) == LUA_TSTRING) {
            encode_string(encoder, -2);
        } else if (lua_type(lua, -2) == LUA_TNUMBER) {
            buf_append_u8(encoder->out, '"');
            encode_number(encoder, -2);
            buf_append_u8(encoder->out, '"');
        } else {
            encoder_refuse(encoder, -2, "table key must be a number or string");
        }
        buf_append_u8(encoder->out, ':');
        encode_value(encoder, depth);
    }
    buf_append_u8(encoder->out, '}');
}

static void encode_table(const struct encoder *encoder, int depth)
{
    if (depth > encoder->settings->encode_max_depth || !lua_checkstack(encoder->lua, 3))
        (void)luaL_error(encoder->lua, "Cannot serialise, excessive nesting (%d)", depth);
    int length = measure_array(encoder);
    if (length > 0)
        encode_array(encoder, length, depth);
    else
        encode_object(encoder, depth);
}

// Encodes the value on top of the stack, which is inside `depth` tables.
static void encode_value(const struct encoder *encoder, int depth)
{
    lua_State *lua = encoder->lua;
    int type = lua_type(lua, -1);
    if (encoder->out->overflown)
        meter_stop(lua, SCRIPT_OUT_OF_MEMORY);
    meter_charge(lua, ENCODER_VALUE_STEPS);
    if (type == LUA_TSTRING)
        encode_string(encoder, -1);
    else if (type == LUA_TNUMBER)
        encode_number(encoder, -1);
    else if (type == LUA_TTABLE)
        encode_table(encoder, depth + 1);
    else if (type == LUA_TBOOLEAN)
        append_text(encoder, lua_toboolean(lua, -1) ? "true" : "false");
    else if (type == LUA_TNIL || type == LUA_TLIGHTUSERDATA)
        append_text(encoder, "null");
    else
        encoder_refuse(encoder, -1, "type not supported");
}

int json_codec_encode(lua_State *lua)
{
    struct interpreter *interpreter = interpreter_of(lua);
    struct encoder encoder = {lua, &interpreter->json, &interpreter->encoded,
                              pow(10, interpreter->json.encode_number_precision)};
    luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
    buf_clear(encoder.out);
    encode_value(&encoder, 0);
    stack_push_encoded(lua, encoder.out);
    return 1;
}
