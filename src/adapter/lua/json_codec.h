// Converts between JSON and Lua values, with the results and error messages of Lua CJSON 2.1.
//
// Brusio does not link Lua CJSON, because it allocates outside the interpreter and cannot be
// interrupted, and only Debian packages it as a library.
#ifndef BRUSIO_ADAPTER_LUA_JSON_CODEC_H
#define BRUSIO_ADAPTER_LUA_JSON_CODEC_H

#include <lua.h>

enum json_switch { JSON_OFF, JSON_ON, JSON_AS_NULL };

// The settings that a script can change, named like the functions of `cjson` that change them.
struct json_settings {
    int encode_sparse_convert; // encode a sparse array as an object instead of failing
    // An array is sparse if its length exceeds both `safe` and `ratio` times its element count.
    int encode_sparse_ratio;
    int encode_sparse_safe;
    int encode_max_depth;
    int encode_number_precision;
    int encode_keep_buffer;     // has no effect
    int encode_invalid_numbers; // an enum json_switch for NaN and the infinities
    int decode_max_depth;
    int decode_invalid_numbers; // accept NaN, the infinities and hexadecimal numbers
};

// cjson.encode and cjson.decode. JSON's null is the light userdata NULL.
int json_codec_encode(lua_State *lua);
int json_codec_decode(lua_State *lua);

#endif
