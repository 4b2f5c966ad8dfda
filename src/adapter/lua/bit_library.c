// The `bit` library: operations on 32-bit integers, with the interface of Lua BitOp.
#include "adapter/lua/libraries.h"

enum { BITS = 32, HEX_DIGITS_MAX = 8 };

// Rounds to the nearest integer and takes its low 32 bits. Adding 2^52 + 2^51 leaves exactly that
// integer in the low bits of the mantissa.
static uint32_t check_bits(lua_State *lua, int argument)
{
    lua_Number shifted = luaL_checknumber(lua, argument) + 0x1.8p52;
    uint64_t bits;
    memcpy(&bits, &shifted, sizeof bits);
    return (uint32_t)bits;
}

static unsigned check_shift(lua_State *lua)
{
    return check_bits(lua, 2) % BITS;
}

static int push_bits(lua_State *lua, uint32_t bits)
{
    lua_pushnumber(lua, (int32_t)bits);
    return 1;
}

static int tobit(lua_State *lua)
{
    return push_bits(lua, check_bits(lua, 1));
}

static int bnot(lua_State *lua)
{
    return push_bits(lua, ~check_bits(lua, 1));
}

static int combine(lua_State *lua, char operation)
{
    uint32_t bits = check_bits(lua, 1);
    for (int i = lua_gettop(lua); i > 1; i--) {
        uint32_t other = check_bits(lua, i);
        bits = operation == '&' ? bits & other : operation == '|' ? bits | other : bits ^ other;
    }
    return push_bits(lua, bits);
}

static int band(lua_State *lua)
{
    return combine(lua, '&');
}

static int bor(lua_State *lua)
{
    return combine(lua, '|');
}

static int bxor(lua_State *lua)
{
    return combine(lua, '^');
}

static int lshift(lua_State *lua)
{
    uint32_t bits = check_bits(lua, 1);
    return push_bits(lua, bits << check_shift(lua));
}

static int rshift(lua_State *lua)
{
    uint32_t bits = check_bits(lua, 1);
    return push_bits(lua, bits >> check_shift(lua));
}

static int arshift(lua_State *lua)
{
    uint32_t bits = check_bits(lua, 1);
    unsigned shift = check_shift(lua);
    return push_bits(lua, bits > INT32_MAX ? ~(~bits >> shift) : bits >> shift);
}

static int rol(lua_State *lua)
{
    uint32_t bits = check_bits(lua, 1);
    unsigned shift = check_shift(lua);
    return push_bits(lua, bits << shift | bits >> (BITS - shift) % BITS);
}

static int ror(lua_State *lua)
{
    uint32_t bits = check_bits(lua, 1);
    unsigned shift = check_shift(lua);
    return push_bits(lua, bits >> shift | bits << (BITS - shift) % BITS);
}

static int bswap(lua_State *lua)
{
    return push_bits(lua, __builtin_bswap32(check_bits(lua, 1)));
}

// A negative number of digits selects upper case.
static int tohex(lua_State *lua)
{
    uint32_t bits = check_bits(lua, 1);
    int64_t wanted = lua_isnone(lua, 2) ? HEX_DIGITS_MAX : (int32_t)check_bits(lua, 2);
    const char *digits = wanted < 0 ? "0123456789ABCDEF" : "0123456789abcdef";
    size_t length = (size_t)(wanted < 0 ? -wanted : wanted);
    char text[HEX_DIGITS_MAX];
    if (length > HEX_DIGITS_MAX)
        length = HEX_DIGITS_MAX;
    for (size_t i = length; i > 0; i--, bits >>= 4)
        text[i - 1] = digits[bits & 15];
    lua_pushlstring(lua, text, length);
    return 1;
}

void bit_library_push(lua_State *lua)
{
    static const luaL_Reg functions[] = {
        {"arshift", arshift}, {"band", band},     {"bnot", bnot}, {"bor", bor}, {"bswap", bswap},
        {"bxor", bxor},       {"lshift", lshift}, {"rol", rol},   {"ror", ror}, {"rshift", rshift},
        {"tobit", tobit},     {"tohex", tohex},   {NULL, NULL}};
    lua_newtable(lua);
    luaL_register(lua, NULL, functions);
}
