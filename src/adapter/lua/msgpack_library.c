// The `cmsgpack` library, which converts between Lua values and MessagePack (msgpack.org). Like the
// library in Redis, it does not support the binary and extension types.
#include "adapter/lua/libraries.h"

#include <float.h>
#include <limits.h>
#include <math.h>

enum {
    TAG_FIXMAP = 0x80,
    TAG_FIXARRAY = 0x90,
    TAG_FIXSTR = 0xa0,
    TAG_NIL = 0xc0,
    TAG_FALSE = 0xc2,
    TAG_TRUE = 0xc3,
    TAG_FLOAT32 = 0xca,
    TAG_FLOAT64 = 0xcb,
    TAG_UINT8 = 0xcc, // followed by the tags for 16, 32 and 64 bits
    TAG_INT8 = 0xd0,  // followed by the tags for 16, 32 and 64 bits
    TAG_STR8 = 0xd9,  // followed by the tags for 16 and 32 bits
    TAG_ARRAY16 = 0xdc,
    TAG_ARRAY32 = 0xdd,
    TAG_MAP16 = 0xde,
    TAG_MAP32 = 0xdf,
    TAG_NEGATIVE_FIXINT = 0xe0
};

enum {
    FIXSTR_BYTES_MAX = 31,
    FIXED_COUNT_MAX = 15,
    PACK_NESTING_MAX = 16, // Redis packs deeper tables as nil, which also ends cycles
    MSGPACK_VALUE_STEPS = 10
};

// Appends a tag and a big-endian number of 2^`width` bytes.
static void put_tagged(struct buf *out, unsigned tag, unsigned width, uint64_t value)
{
    buf_append_u8(out, (uint8_t)tag);
    for (unsigned i = 1u << width; i > 0; i--)
        buf_append_u8(out, (uint8_t)(value >> (8 * (i - 1))));
}

// Returns the smallest width for which `value` fits in 2^width bytes.
static unsigned width_of(uint64_t value)
{
    return (unsigned)(value > UINT8_MAX) + (value > UINT16_MAX) + (value > UINT32_MAX);
}

static void pack_integer(struct buf *out, int64_t value)
{
    if (value >= -32 && value <= INT8_MAX) {
        buf_append_u8(out, (uint8_t)value);
        return;
    }
    unsigned width = width_of(value < 0 ? ~(uint64_t)value << 1 : (uint64_t)value);
    put_tagged(out, (value < 0 ? TAG_INT8 : TAG_UINT8) + width, width, (uint64_t)value);
}

static void pack_msgpack_number(struct buf *out, double number)
{
    if (number_is_integer(number)) {
        pack_integer(out, (int64_t)number);
    } else if (isinf(number) || (fabs(number) <= FLT_MAX && (float)number == number)) {
        float single = (float)number;
        uint32_t bits = 0;
        memcpy(&bits, &single, sizeof bits);
        put_tagged(out, TAG_FLOAT32, 2, bits);
    } else {
        uint64_t bits = 0;
        memcpy(&bits, &number, sizeof bits);
        put_tagged(out, TAG_FLOAT64, 3, bits);
    }
}

static void pack_msgpack_string(struct buf *out, struct slice text)
{
    if (text.length <= FIXSTR_BYTES_MAX)
        buf_append_u8(out, (uint8_t)(TAG_FIXSTR | text.length));
    else
        put_tagged(out, TAG_STR8 + width_of(text.length), width_of(text.length), text.length);
    buf_append_slice(out, text);
}

static void pack_count(struct buf *out, unsigned fixed_tag, unsigned tag16, size_t count)
{
    if (count <= FIXED_COUNT_MAX)
        buf_append_u8(out, (uint8_t)(fixed_tag | count));
    else if (count <= UINT16_MAX)
        put_tagged(out, tag16, 1, count);
    else
        put_tagged(out, tag16 + 1, 2, count);
}

// Counts the entries of the table on top of the stack. Returns whether its keys are 1 to `count`.
static bool count_entries(lua_State *lua, size_t *count)
{
    bool has_only_indexes = true;
    lua_Number last_index = 0;
    *count = 0;
    for (lua_pushnil(lua); lua_next(lua, -2) != 0; ++*count) {
        lua_pop(lua, 1);
        lua_Number index = lua_type(lua, -1) == LUA_TNUMBER ? lua_tonumber(lua, -1) : 0;
        has_only_indexes &= index >= 1 && number_is_integer(index);
        last_index = fmax(last_index, index);
    }
    return has_only_indexes && last_index == (lua_Number)*count;
}

static void pack_value(lua_State *lua, struct buf *out, int depth);

static void pack_table(lua_State *lua, struct buf *out, int depth)
{
    luaL_checkstack(lua, 4, "in cmsgpack.pack");
    meter_count_call(lua);
    size_t count = 0;
    if (count_entries(lua, &count)) {
        pack_count(out, TAG_FIXARRAY, TAG_ARRAY16, count);
        for (size_t i = 1; i <= count; i++) {
            lua_rawgeti(lua, -1, (int)i);
            pack_value(lua, out, depth + 1);
        }
        return;
    }
    pack_count(out, TAG_FIXMAP, TAG_MAP16, count);
    for (lua_pushnil(lua); lua_next(lua, -2) != 0;) {
        lua_pushvalue(lua, -2);
        pack_value(lua, out, depth + 1);
        pack_value(lua, out, depth + 1);
    }
}

// Packs the value on top of the stack and pops it.
static void pack_value(lua_State *lua, struct buf *out, int depth)
{
    int type = lua_type(lua, -1);
    size_t string_bytes = type == LUA_TSTRING ? lua_objlen(lua, -1) : 0;
    meter_charge(lua, MSGPACK_VALUE_STEPS + string_bytes / METER_BYTES_PER_STEP);
    if (type == LUA_TSTRING)
        pack_msgpack_string(out, stack_slice(lua, -1));
    else if (type == LUA_TNUMBER)
        pack_msgpack_number(out, lua_tonumber(lua, -1));
    else if (type == LUA_TBOOLEAN)
        buf_append_u8(out, lua_toboolean(lua, -1) ? TAG_TRUE : TAG_FALSE);
    else if (type == LUA_TTABLE && depth < PACK_NESTING_MAX)
        pack_table(lua, out, depth);
    else
        buf_append_u8(out, TAG_NIL);
    lua_pop(lua, 1);
}

static int pack(lua_State *lua)
{
    int count = lua_gettop(lua);
    luaL_argcheck(lua, count > 0, 0, "MessagePack pack needs input.");
    struct buf *out = &interpreter_of(lua)->encoded;
    buf_clear(out);
    for (int i = 1; i <= count; i++) {
        lua_pushvalue(lua, i);
        pack_value(lua, out, 0);
    }
    stack_push_encoded(lua, out);
    return 1;
}

static struct slice take(lua_State *lua, struct cursor *in, size_t length)
{
    if (length > cursor_left(in))
        (void)luaL_error(lua, "Missing bytes in input.");
    return cursor_bytes(in, length);
}

// Reads a big-endian number of 2^`width` bytes.
static uint64_t take_number(lua_State *lua, struct cursor *in, unsigned width)
{
    struct slice bytes = take(lua, in, (size_t)1 << width);
    uint64_t value = 0;
    for (size_t i = 0; i < bytes.length; i++)
        value = value << 8 | bytes.bytes[i];
    return value;
}

static lua_Number unpack_msgpack_number(lua_State *lua, struct cursor *in, unsigned tag)
{
    if (tag == TAG_FLOAT32) {
        uint32_t bits = (uint32_t)take_number(lua, in, 2);
        float single = 0;
        memcpy(&single, &bits, sizeof single);
        return single;
    }
    if (tag == TAG_FLOAT64) {
        uint64_t bits = take_number(lua, in, 3);
        double number = 0;
        memcpy(&number, &bits, sizeof number);
        return number;
    }
    if (tag < TAG_INT8)
        return (lua_Number)take_number(lua, in, tag - TAG_UINT8);
    unsigned width = tag - TAG_INT8;
    uint64_t sign = UINT64_C(1) << ((8u << width) - 1);
    return (lua_Number)(int64_t)((take_number(lua, in, width) ^ sign) - sign);
}

static void unpack_value(lua_State *lua, struct cursor *in, int depth);

static void unpack_table(lua_State *lua, struct cursor *in, bool is_map, uint64_t count, int depth)
{
    if (depth >= NESTING_MAX)
        (void)luaL_error(lua, "Input is nested too deeply.");
    // The element count comes from untrusted input, so only small arrays are preallocated.
    lua_createtable(lua, !is_map && count <= FIXED_COUNT_MAX ? (int)count : 0, 0);
    for (uint64_t i = 1; i <= count; i++) {
        if (is_map)
            unpack_value(lua, in, depth + 1);
        else
            lua_pushnumber(lua, (lua_Number)i);
        unpack_value(lua, in, depth + 1);
        lua_rawset(lua, -3);
    }
}

static void unpack_value(lua_State *lua, struct cursor *in, int depth)
{
    luaL_checkstack(lua, 3,
                    "too many return values at once; use unpack_one or unpack_limit instead.");
    meter_charge(lua, MSGPACK_VALUE_STEPS);
    unsigned tag = (unsigned)take_number(lua, in, 0);
    if (tag < TAG_FIXMAP || tag >= TAG_NEGATIVE_FIXINT)
        lua_pushinteger(lua, tag < TAG_FIXMAP ? (lua_Integer)tag : (lua_Integer)tag - 256);
    else if (tag < TAG_FIXSTR)
        unpack_table(lua, in, tag < TAG_FIXARRAY, tag & FIXED_COUNT_MAX, depth);
    else if (tag < TAG_NIL)
        stack_push_slice(lua, take(lua, in, tag & FIXSTR_BYTES_MAX));
    else if (tag == TAG_NIL)
        lua_pushnil(lua);
    else if (tag == TAG_FALSE || tag == TAG_TRUE)
        lua_pushboolean(lua, tag == TAG_TRUE);
    else if (tag >= TAG_FLOAT32 && tag <= TAG_INT8 + 3)
        lua_pushnumber(lua, unpack_msgpack_number(lua, in, tag));
    else if (tag >= TAG_STR8 && tag < TAG_ARRAY16)
        stack_push_slice(lua, take(lua, in, take_number(lua, in, tag - TAG_STR8)));
    else if (tag >= TAG_ARRAY16)
        unpack_table(lua, in, tag >= TAG_MAP16,
                     take_number(lua, in, tag == TAG_ARRAY32 || tag == TAG_MAP32 ? 2 : 1), depth);
    else
        (void)luaL_error(lua, "Bad data format in input.");
}

// Pushes at most `limit` values, and returns their number.
static int unpack_values(lua_State *lua, struct cursor *in, int limit)
{
    int count = 0;
    for (; count < limit && cursor_left(in) > 0; count++)
        unpack_value(lua, in, 0);
    return count;
}

static int unpack(lua_State *lua)
{
    struct cursor in = cursor_of(stack_check_slice(lua, 1));
    return unpack_values(lua, &in, INT_MAX);
}

// Unpacks up to `limit` values from argument 1, starting at byte `offset`. The Lua caller receives
// the offset of the next value (-1 at the end of the input), followed by the values.
static int unpack_part(lua_State *lua, int limit, int offset)
{
    if (limit == 0 && offset == 0)
        return unpack(lua);
    struct slice input = stack_check_slice(lua, 1);
    if (offset < 0 || limit < 0)
        return luaL_error(lua, "Invalid request to unpack with offset of %d and limit of %d.",
                          offset, limit);
    if ((size_t)offset > input.length)
        return luaL_error(lua, "Start offset %d greater than input length %d.", offset,
                          (int)input.length);
    struct cursor in = cursor_of(slice_of(input.bytes + offset, input.length - (size_t)offset));
    int count = unpack_values(lua, &in, limit);
    size_t left = cursor_left(&in);
    lua_pushinteger(lua, left > 0 ? (lua_Integer)(input.length - left) : -1);
    lua_insert(lua, -count - 1);
    return count + 1;
}

static int unpack_one(lua_State *lua)
{
    return unpack_part(lua, 1, luaL_optint(lua, 2, 0));
}

static int unpack_limit(lua_State *lua)
{
    int limit = luaL_checkint(lua, 2);
    return unpack_part(lua, limit, luaL_optint(lua, 3, 0));
}

void msgpack_library_push(lua_State *lua)
{
    static const luaL_Reg functions[] = {{"pack", pack},
                                         {"unpack", unpack},
                                         {"unpack_one", unpack_one},
                                         {"unpack_limit", unpack_limit},
                                         {NULL, NULL}};
    lua_newtable(lua);
    luaL_register(lua, NULL, functions);
}
