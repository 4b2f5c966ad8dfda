#include "base/glob.h"

// Matches `byte` against the character class that starts at `*at`, just after the '[', and advances
// past the ']'. An unterminated class extends to the end of the pattern.
static bool set_has(struct slice pattern, size_t *at, uint8_t byte)
{
    size_t i = *at;
    bool negated = i < pattern.length && pattern.bytes[i] == '^';
    bool found = false;
    i += negated;
    while (i < pattern.length && pattern.bytes[i] != ']') {
        // As in Redis, an escaped byte does not start a range.
        bool is_escaped = pattern.bytes[i] == '\\' && i + 1 < pattern.length;
        i += is_escaped;
        uint8_t first = pattern.bytes[i];
        uint8_t last = first;
        if (!is_escaped && i + 2 < pattern.length && pattern.bytes[i + 1] == '-') {
            last = pattern.bytes[i + 2];
            i += 2;
        }
        found |= first <= last ? byte >= first && byte <= last : byte >= last && byte <= first;
        i++;
    }
    *at = i < pattern.length ? i + 1 : i;
    return found != negated;
}

// Matches `byte` against the pattern element at `*at`, which is not '*', and advances past it.
static bool fits(struct slice pattern, size_t *at, uint8_t byte)
{
    uint8_t part = pattern.bytes[(*at)++];
    if (part == '?')
        return true;
    if (part == '[')
        return set_has(pattern, at, byte);
    if (part == '\\' && *at < pattern.length)
        part = pattern.bytes[(*at)++];
    return part == byte;
}

bool glob_matches(struct slice pattern, struct slice text)
{
    size_t at = 0;
    size_t next = 0;
    size_t after_star = SIZE_MAX; // pattern position after the last '*'
    size_t taken = 0;             // text position up to which that '*' matches
    while (next < text.length) {
        if (at < pattern.length && pattern.bytes[at] == '*') {
            after_star = ++at;
            taken = next;
            if (at == pattern.length)
                return true;
        } else if (at < pattern.length && fits(pattern, &at, text.bytes[next])) {
            next++;
        } else if (after_star != SIZE_MAX) {
            at = after_star;
            next = ++taken;
        } else {
            return false;
        }
    }
    while (at < pattern.length && pattern.bytes[at] == '*')
        at++;
    return at == pattern.length;
}

struct slice glob_prefix(struct slice pattern)
{
    size_t length = 0;
    while (length < pattern.length && strchr("*?[\\", pattern.bytes[length]) == NULL)
        length++;
    return slice_of(pattern.bytes, length);
}
