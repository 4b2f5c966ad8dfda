#include "cli/keyfile/lua_globals.h"

#include <ctype.h>

static uint8_t byte_at(struct slice code, size_t at)
{
    return at < code.length ? code.bytes[at] : 0;
}

static size_t count_equal_signs(struct slice code, size_t at)
{
    size_t count = 0;
    while (byte_at(code, at + count) == '=')
        count++;
    return count;
}

// Returns the end of a string such as [==[text]==], or `at` if none starts there.
static size_t skip_long_string(struct slice code, size_t at)
{
    size_t level = byte_at(code, at) == '[' ? count_equal_signs(code, at + 1) : 0;
    if (byte_at(code, at) != '[' || byte_at(code, at + 1 + level) != '[')
        return at;
    for (at += level + 2; at < code.length; at++)
        if (code.bytes[at] == ']' && count_equal_signs(code, at + 1) == level &&
            byte_at(code, at + 1 + level) == ']')
            return at + level + 2;
    return code.length;
}

static size_t skip_rest_of_line(struct slice code, size_t at)
{
    while (at < code.length && code.bytes[at] != '\n')
        at++;
    return at;
}

static size_t skip_blanks_and_comments(struct slice code, size_t at)
{
    for (;;) {
        while (isspace(byte_at(code, at)))
            at++;
        if (byte_at(code, at) != '-' || byte_at(code, at + 1) != '-')
            return at;
        size_t end = skip_long_string(code, at + 2);
        at = end > at + 2 ? end : skip_rest_of_line(code, at);
    }
}

// Returns the next word, string or sign, which is empty at the end of the code.
static struct slice next_lua_token(struct slice code, size_t *at)
{
    size_t start = skip_blanks_and_comments(code, *at);
    size_t end = skip_long_string(code, start);
    uint8_t first = byte_at(code, start);
    if (first == '"' || first == '\'') {
        for (end++; end < code.length && code.bytes[end] != first; end++)
            end += code.bytes[end] == '\\';
        end++;
    } else if (isalnum(first) || first == '_') {
        while (isalnum(byte_at(code, end)) || byte_at(code, end) == '_')
            end++;
    } else if (end == start) {
        end += first == '.' && byte_at(code, start + 1) == '.' ? 2 : 1;
    }
    *at = end < code.length ? end : code.length;
    return slice_of(code.bytes + start, *at - start);
}

static bool is_lua_token(struct slice token, const char *text)
{
    return slice_equal(token, slice_of_text(text));
}

bool lua_globals_has(struct slice code, const char *name)
{
    size_t at = skip_rest_of_line(code, 0); // the first line names the engine
    struct slice before = slice_of_text("");
    for (struct slice token; (token = next_lua_token(code, &at)).length > 0; before = token) {
        size_t ahead = at;
        if (!is_lua_token(token, name) || is_lua_token(before, ".") || is_lua_token(before, ":"))
            continue;
        if (is_lua_token(before, "local"))
            return false;
        struct slice after = next_lua_token(code, &ahead);
        if (is_lua_token(before, "=") || is_lua_token(after, ".") || is_lua_token(after, "["))
            return true;
    }
    return false;
}
