// cjson.decode. The text is a Lua string, so it ends with a NUL byte, at which every loop stops.
#include "adapter/lua/interpreter.h"

#include <ctype.h>
#include <stdlib.h>
#include <strings.h>

enum { TOKEN_STEPS = 10, UNICODE_ESCAPE_BYTES = 6 };
enum { HIGH_SURROGATES = 0xd800, LOW_SURROGATES = 0xdc00, SURROGATES_EACH = 0x400 };

// The order is that of `punctuation` and `token_names`.
enum token {
    TOKEN_OBJECT,
    TOKEN_OBJECT_END,
    TOKEN_ARRAY,
    TOKEN_ARRAY_END,
    TOKEN_COLON,
    TOKEN_COMMA,
    TOKEN_END,
    // next_token pushes the values of the following tokens.
    TOKEN_STRING,
    TOKEN_NUMBER,
    TOKEN_BOOLEAN,
    TOKEN_NULL
};

static const char punctuation[] = "{}[]:,";
static const char *const token_names[] = {"T_OBJ_BEGIN", "T_OBJ_END", "T_ARR_BEGIN", "T_ARR_END",
                                          "T_COLON",     "T_COMMA",   "T_END",       "T_STRING",
                                          "T_NUMBER",    "T_BOOLEAN", "T_NULL"};

struct decoder {
    lua_State *lua;
    const struct json_settings *settings;
    const char *text;
    const char *token; // the start of the last token
    const char *next;
    const char *expected; // what the grammar allows as the last token, for error messages
};

static void refuse(const struct decoder *decoder, const char *found, const char *position)
{
    (void)luaL_error(decoder->lua, "Expected %s but found %s at character %d", decoder->expected,
                     found, (int)(position - decoder->text) + 1);
}

static void require_token(const struct decoder *decoder, enum token token, enum token wanted)
{
    if (token != wanted)
        refuse(decoder, token_names[token], decoder->token);
}

// --- strings

// Parses "\uXXXX". Returns -1 for anything else.
static long read_code_unit(const char *at)
{
    char digits[5] = {0};
    if (at[0] != '\\' || at[1] != 'u')
        return -1;
    for (size_t i = 0; i < 4; i++) {
        if (!isxdigit((unsigned char)at[2 + i]))
            return -1;
        digits[i] = at[2 + i];
    }
    return strtol(digits, NULL, 16);
}

static bool is_surrogate(long unit, long first)
{
    return unit >= first && unit < first + SURROGATES_EACH;
}

static void append_utf8(struct buf *out, uint32_t code)
{
    static const uint8_t leads[] = {0, 0xc0, 0xe0, 0xf0};
    int following = (code >= 0x80) + (code >= 0x800) + (code >= 0x10000);
    buf_append_u8(out, (uint8_t)(leads[following] | code >> 6 * following));
    while (following-- > 0)
        buf_append_u8(out, (uint8_t)(0x80 | (code >> 6 * following & 0x3f)));
}

static void read_unicode_escape(struct decoder *decoder, struct buf *out)
{
    long code = read_code_unit(decoder->next);
    bool is_pair = is_surrogate(code, HIGH_SURROGATES);
    long low = is_pair ? read_code_unit(decoder->next + UNICODE_ESCAPE_BYTES) : 0;
    if (code < 0 || is_surrogate(code, LOW_SURROGATES) ||
        (is_pair && !is_surrogate(low, LOW_SURROGATES)))
        refuse(decoder, "invalid unicode escape code", decoder->next);
    if (is_pair)
        code = 0x10000 + (code - HIGH_SURROGATES) * SURROGATES_EACH + (low - LOW_SURROGATES);
    append_utf8(out, (uint32_t)code);
    decoder->next += is_pair ? 2 * UNICODE_ESCAPE_BYTES : UNICODE_ESCAPE_BYTES;
}

static void read_escape(struct decoder *decoder, struct buf *out)
{
    static const char meanings[] = {['b'] = '\b', ['t'] = '\t', ['n'] = '\n', ['f'] = '\f',
                                    ['r'] = '\r', ['"'] = '"',  ['/'] = '/',  ['\\'] = '\\'};
    uint8_t letter = (uint8_t)decoder->next[1];
    meter_charge(decoder->lua, TOKEN_STEPS);
    if (letter == 'u') {
        read_unicode_escape(decoder, out);
    } else if (letter < sizeof meanings && meanings[letter] != 0) {
        buf_append_u8(out, (uint8_t)meanings[letter]);
        decoder->next += 2;
    } else {
        refuse(decoder, "invalid escape code", decoder->next);
    }
}

static void push_string(struct decoder *decoder)
{
    struct buf *out = &interpreter_of(decoder->lua)->encoded;
    buf_clear(out);
    decoder->next++;
    while (*decoder->next != '"') {
        size_t plain = strcspn(decoder->next, "\"\\");
        buf_append_slice(out, slice_of(decoder->next, plain));
        decoder->next += plain;
        if (*decoder->next == '\0')
            refuse(decoder, "unexpected end of string", decoder->next);
        if (*decoder->next == '\\')
            read_escape(decoder, out);
    }
    decoder->next++;
    stack_push_encoded(decoder->lua, out);
}

// --- other tokens

// Returns whether the text starts like a number that strtod accepts, but JSON does not.
static bool is_lenient_number(const char *at)
{
    if (*at == '+')
        return true;
    at += *at == '-';
    if (*at == '0')
        return at[1] == 'x' || at[1] == 'X' || isdigit((unsigned char)at[1]);
    return strncasecmp(at, "inf", 3) == 0 || strncasecmp(at, "nan", 3) == 0;
}

static void push_number(struct decoder *decoder)
{
    const char *at = decoder->next;
    bool is_lenient = is_lenient_number(at);
    bool is_allowed = !is_lenient || decoder->settings->decode_invalid_numbers;
    char *end = NULL;
    if (*at != '-' && !isdigit((unsigned char)*at) && !(is_lenient && is_allowed))
        refuse(decoder, "invalid token", at);
    lua_pushnumber(decoder->lua, strtod(at, &end));
    if (!is_allowed || end == at)
        refuse(decoder, "invalid number", at);
    decoder->next = end;
}

static bool take_word(struct decoder *decoder, const char *word)
{
    bool is_next = strncmp(decoder->next, word, strlen(word)) == 0;
    decoder->next += is_next ? strlen(word) : 0;
    return is_next;
}

static enum token next_token(struct decoder *decoder, const char *expected)
{
    meter_charge(decoder->lua, TOKEN_STEPS);
    decoder->expected = expected;
    decoder->token = decoder->next += strspn(decoder->next, " \t\n\r");
    const char *mark = strchr(punctuation, *decoder->token);
    if (mark != NULL) {
        decoder->next += *mark != '\0';
        return (enum token)(mark - punctuation);
    }
    if (*decoder->token == '"') {
        push_string(decoder);
        return TOKEN_STRING;
    }
    if (take_word(decoder, "true") || take_word(decoder, "false")) {
        lua_pushboolean(decoder->lua, *decoder->token == 't');
        return TOKEN_BOOLEAN;
    }
    if (take_word(decoder, "null")) {
        lua_pushlightuserdata(decoder->lua, NULL);
        return TOKEN_NULL;
    }
    push_number(decoder);
    return TOKEN_NUMBER;
}

// --- values

static void finish_value(struct decoder *decoder, enum token token, int depth);

static void fill_object(struct decoder *decoder, int depth)
{
    enum token token = next_token(decoder, "object key string");
    if (token == TOKEN_OBJECT_END)
        return;
    for (;; token = next_token(decoder, "object key string")) {
        require_token(decoder, token, TOKEN_STRING);
        require_token(decoder, next_token(decoder, "colon"), TOKEN_COLON);
        finish_value(decoder, next_token(decoder, "value"), depth);
        lua_rawset(decoder->lua, -3);
        token = next_token(decoder, "comma or object end");
        if (token == TOKEN_OBJECT_END)
            return;
        require_token(decoder, token, TOKEN_COMMA);
    }
}

static void fill_array(struct decoder *decoder, int depth)
{
    enum token token = next_token(decoder, "value");
    if (token == TOKEN_ARRAY_END)
        return;
    for (int index = 1;; index++, token = next_token(decoder, "value")) {
        finish_value(decoder, token, depth);
        lua_rawseti(decoder->lua, -2, index);
        token = next_token(decoder, "comma or array end");
        if (token == TOKEN_ARRAY_END)
            return;
        require_token(decoder, token, TOKEN_COMMA);
    }
}

// Reads the rest of the value that starts with `token` inside `depth` tables, and leaves the value
// on the stack.
static void finish_value(struct decoder *decoder, enum token token, int depth)
{
    if (token >= TOKEN_STRING)
        return;
    if (token != TOKEN_OBJECT)
        require_token(decoder, token, TOKEN_ARRAY);
    if (depth >= decoder->settings->decode_max_depth || !lua_checkstack(decoder->lua, 3))
        (void)luaL_error(decoder->lua, "Found too many nested data structures (%d) at character %d",
                         depth + 1, (int)(decoder->next - decoder->text));
    lua_newtable(decoder->lua);
    (token == TOKEN_OBJECT ? fill_object : fill_array)(decoder, depth + 1);
}

int json_codec_decode(lua_State *lua)
{
    luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
    struct slice text = stack_check_slice(lua, 1);
    struct decoder decoder = {.lua = lua,
                              .settings = &interpreter_of(lua)->json,
                              .text = (const char *)text.bytes,
                              .next = (const char *)text.bytes};
    if (text.length >= 2 && (text.bytes[0] == 0 || text.bytes[1] == 0))
        return luaL_error(lua, "JSON parser does not support UTF-16 or UTF-32");
    meter_charge(lua, text.length);
    finish_value(&decoder, next_token(&decoder, "value"), 0);
    require_token(&decoder, next_token(&decoder, "the end"), TOKEN_END);
    return 1;
}
