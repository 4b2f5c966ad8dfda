// The `struct` library, which converts between Lua values and binary records. A format string
// consists of these options, as in Redis:
//
//   > <       big-endian, little-endian (the default)
//   ![n]      align fields to at most n bytes
//   x         a zero byte
//   b h l     a signed integer of 1, 2 or 8 bytes; B, H, L and T are unsigned
//   i[n]      a signed integer of n bytes (default 4); I is unsigned
//   f d       a floating-point number of 4 or 8 bytes
//   c[n]      n bytes; c0 is the whole string when packing, and takes its length from the
//             previous value when unpacking
//   s         a zero-terminated string
#include "adapter/lua/libraries.h"

#include <ctype.h>
#include <limits.h>

enum { INTEGER_BYTES_MAX = 32, ALIGNMENT_DEFAULT = 8, OPTION_STEPS = 10 };

enum field_kind { FIELD_PADDING, FIELD_INTEGER, FIELD_REAL, FIELD_BYTES, FIELD_TERMINATED };

struct field {
    enum field_kind kind;
    bool is_signed;
    size_t size; // 0 if it depends on the value
};

struct format {
    lua_State *lua;
    const char *next;
    bool is_big_endian;
    size_t alignment;
};

static struct format format_open(lua_State *lua)
{
    return (struct format){.lua = lua, .next = luaL_checkstring(lua, 1), .alignment = 1};
}

static size_t read_size(struct format *format, size_t fallback)
{
    if (!isdigit((uint8_t)*format->next))
        return fallback;
    size_t size = 0;
    while (isdigit((uint8_t)*format->next)) {
        size = size * 10 + (size_t)(*format->next++ - '0');
        if (size > INT_MAX)
            (void)luaL_error(format->lua, "integral size overflow");
    }
    return size;
}

static struct field integer_field(struct format *format, char option, size_t size)
{
    if (size > INTEGER_BYTES_MAX)
        (void)luaL_error(format->lua, "integral size %d is larger than limit of %d", (int)size,
                         INTEGER_BYTES_MAX);
    return (struct field){.kind = FIELD_INTEGER, .is_signed = option >= 'a', .size = size};
}

// Applies a format option that sets the byte order or the alignment instead of describing a field.
static void apply_setting(struct format *format, char option)
{
    lua_State *lua = format->lua;
    if (option == '>' || option == '<') {
        format->is_big_endian = option == '>';
    } else if (option == '!') {
        size_t alignment = read_size(format, ALIGNMENT_DEFAULT);
        if (alignment == 0 || (alignment & (alignment - 1)) != 0)
            (void)luaL_error(lua, "alignment %d is not a power of 2", (int)alignment);
        format->alignment = alignment;
    } else if (option != ' ') {
        (void)luaL_argerror(lua, 1, lua_pushfstring(lua, "invalid format option '%c'", option));
    }
}

// Reads the next field. Returns false at the end of the format.
static bool format_next(struct format *format, struct field *out)
{
    while (*format->next != '\0') {
        meter_charge(format->lua, OPTION_STEPS);
        char option = *format->next++;
        if (option == 'b' || option == 'B')
            *out = integer_field(format, option, 1);
        else if (option == 'h' || option == 'H')
            *out = integer_field(format, option, 2);
        else if (option == 'l' || option == 'L' || option == 'T')
            *out = integer_field(format, option, 8);
        else if (option == 'i' || option == 'I')
            *out = integer_field(format, option, read_size(format, 4));
        else if (option == 'f' || option == 'd')
            *out = (struct field){.kind = FIELD_REAL, .size = option == 'f' ? 4 : 8};
        else if (option == 'c')
            *out = (struct field){.kind = FIELD_BYTES, .size = read_size(format, 1)};
        else if (option == 's')
            *out = (struct field){.kind = FIELD_TERMINATED};
        else if (option == 'x')
            *out = (struct field){.kind = FIELD_PADDING, .size = 1};
        else {
            apply_setting(format, option);
            continue;
        }
        return true;
    }
    return false;
}

// Returns the number of bytes to skip before a field that would start at `offset`.
static size_t padding_before(const struct format *format, const struct field *field, size_t offset)
{
    if (field->size == 0 || field->kind == FIELD_BYTES)
        return 0;
    size_t unit = field->size < format->alignment ? field->size : format->alignment;
    return (unit - (offset & (unit - 1))) & (unit - 1);
}

static uint64_t bits_of_number(const struct field *field, lua_Number number)
{
    if (field->kind == FIELD_INTEGER) {
        bool needs_top_bit = number >= 0x1p63 && number < 0x1p64;
        return needs_top_bit ? (uint64_t)number : (uint64_t)number_truncate(number);
    }
    if (field->size == sizeof(float)) {
        float single = (float)number;
        uint32_t bits = 0;
        memcpy(&bits, &single, sizeof bits);
        return bits;
    }
    uint64_t bits = 0;
    memcpy(&bits, &number, sizeof bits);
    return bits;
}

static lua_Number number_of_bits(const struct field *field, uint64_t bits)
{
    if (field->kind == FIELD_REAL && field->size == sizeof(float)) {
        uint32_t low_bits = (uint32_t)bits;
        float single = 0;
        memcpy(&single, &low_bits, sizeof single);
        return single;
    }
    if (field->kind == FIELD_REAL) {
        double number = 0;
        memcpy(&number, &bits, sizeof number);
        return number;
    }
    if (!field->is_signed || field->size == 0)
        return (lua_Number)bits;
    uint64_t sign = UINT64_C(1) << (field->size < sizeof bits ? 8 * field->size - 1 : 63);
    return (lua_Number)(int64_t)((bits ^ sign) - sign);
}

static void pack_number(const struct format *format, const struct field *field, lua_Number number,
                        struct buf *out)
{
    uint64_t bits = bits_of_number(field, number);
    for (size_t i = 0; i < field->size; i++) {
        size_t place = format->is_big_endian ? field->size - 1 - i : i;
        buf_append_u8(out, (uint8_t)(place < sizeof bits ? bits >> (8 * place) : 0));
    }
}

static void pack_string(lua_State *lua, const struct field *field, int argument, struct buf *out)
{
    struct slice text = stack_check_slice(lua, argument);
    luaL_argcheck(lua, text.length >= field->size, argument + 1, "string too short");
    if (field->size > 0)
        text.length = field->size;
    meter_charge(lua, text.length / METER_BYTES_PER_STEP);
    buf_append_slice(out, text);
    if (field->kind == FIELD_TERMINATED)
        buf_append_u8(out, 0);
}

static int struct_pack(lua_State *lua)
{
    struct format format = format_open(lua);
    struct buf *out = &interpreter_of(lua)->encoded;
    buf_clear(out);
    lua_pushnil(lua); // Redis reports a missing argument as nil
    int argument = 2;
    for (struct field field; format_next(&format, &field);) {
        for (size_t i = padding_before(&format, &field, out->length); i > 0; i--)
            buf_append_u8(out, 0);
        if (field.kind == FIELD_PADDING)
            buf_append_u8(out, 0);
        else if (field.kind == FIELD_INTEGER || field.kind == FIELD_REAL)
            pack_number(&format, &field, luaL_checknumber(lua, argument++), out);
        else
            pack_string(lua, &field, argument++, out);
    }
    stack_push_encoded(lua, out);
    return 1;
}

static lua_Number unpack_number(const struct format *format, const struct field *field,
                                const uint8_t *bytes)
{
    uint64_t bits = 0;
    for (size_t i = 0; i < field->size; i++)
        bits = bits << 8 | bytes[format->is_big_endian ? i : field->size - 1 - i];
    return number_of_bits(field, bits);
}

// Pops the previously unpacked value, which the format option "c0" uses as the length of its
// string.
static size_t pop_length(lua_State *lua, size_t length_max)
{
    if (lua_gettop(lua) == 2 || !lua_isnumber(lua, -1))
        (void)luaL_error(lua, "format 'c0' needs a previous size");
    lua_Number length = lua_tonumber(lua, -1);
    lua_pop(lua, 1);
    luaL_argcheck(lua, length >= 0 && length <= (lua_Number)length_max, 2, "data string too short");
    return (size_t)length;
}

// Pushes the value of the field at the start of `rest`, and returns the field's size.
static size_t unpack_field(const struct format *format, const struct field *field,
                           struct slice rest)
{
    lua_State *lua = format->lua;
    size_t size = field->size;
    if (field->kind == FIELD_INTEGER || field->kind == FIELD_REAL) {
        lua_pushnumber(lua, unpack_number(format, field, rest.bytes));
    } else if (field->kind == FIELD_BYTES) {
        size = size > 0 ? size : pop_length(lua, rest.length);
        stack_push_slice(lua, slice_of(rest.bytes, size));
    } else if (field->kind == FIELD_TERMINATED) {
        size = strnlen((const char *)rest.bytes, rest.length) + 1;
        if (size > rest.length)
            (void)luaL_error(lua, "unfinished string in data");
        stack_push_slice(lua, slice_of(rest.bytes, size - 1));
    }
    return size;
}

static int struct_unpack(lua_State *lua)
{
    struct format format = format_open(lua);
    struct slice data = stack_check_slice(lua, 2);
    lua_Integer position = luaL_optinteger(lua, 3, 1);
    luaL_argcheck(lua, position > 0, 3, "offset must be 1 or greater");
    lua_settop(lua, 2);
    size_t offset = (size_t)position - 1;
    for (struct field field; format_next(&format, &field);) {
        offset += padding_before(&format, &field, offset);
        luaL_argcheck(lua, offset <= data.length && field.size <= data.length - offset, 2,
                      "data string too short");
        luaL_checkstack(lua, 2, "too many results");
        struct slice rest = slice_of(data.bytes + offset, data.length - offset);
        offset += unpack_field(&format, &field, rest);
    }
    lua_pushnumber(lua, (lua_Number)offset + 1);
    return lua_gettop(lua) - 2;
}

static int size(lua_State *lua)
{
    struct format format = format_open(lua);
    size_t total = 0;
    for (struct field field; format_next(&format, &field);) {
        luaL_argcheck(lua, field.kind != FIELD_TERMINATED, 1, "option 's' has no fixed size");
        luaL_argcheck(lua, field.kind != FIELD_BYTES || field.size > 0, 1,
                      "option 'c0' has no fixed size");
        total += padding_before(&format, &field, total) + field.size;
    }
    lua_pushnumber(lua, (lua_Number)total);
    return 1;
}

void struct_library_push(lua_State *lua)
{
    static const luaL_Reg functions[] = {
        {"pack", struct_pack}, {"unpack", struct_unpack}, {"size", size}, {NULL, NULL}};
    lua_newtable(lua);
    luaL_register(lua, NULL, functions);
}
