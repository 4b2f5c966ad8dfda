// A matcher for Lua 5.1 patterns (reference manual, section 5.4.1) that charges its work to the
// script's budget. Lua's own matcher cannot be interrupted, and can backtrack for hours.
#ifndef BRUSIO_ADAPTER_LUA_PATTERN_H
#define BRUSIO_ADAPTER_LUA_PATTERN_H

#include "adapter/lua/interpreter.h"

#define PATTERN_NO_MATCH SIZE_MAX

enum capture_state { CAPTURE_OPEN, CAPTURE_CLOSED, CAPTURE_POSITION };

struct capture {
    enum capture_state state;
    size_t start;
    size_t length;
};

struct matcher {
    lua_State *lua;
    struct slice subject;
    const uint8_t *pattern; // NUL-terminated
    // Matching work that has not been charged to the script's time limit yet.
    uint64_t steps;
    int capture_count;
    struct capture captures[LUA_MAXCAPTURES];
};

// The subject and the pattern are borrowed. A leading '^' has no special meaning here.
void matcher_init(struct matcher *matcher, lua_State *lua, struct slice subject,
                  const uint8_t *pattern);

// Matches the pattern at offset `start`, and returns the offset after the match or
// PATTERN_NO_MATCH. Raises a Lua error if the pattern is malformed.
size_t matcher_match(struct matcher *matcher, size_t start);

// Pushes one capture of the last match, which spanned `start` to `end`. If the pattern has no
// captures, capture 0 is the whole match.
void matcher_push_capture(struct matcher *matcher, int index, size_t start, size_t end);

#endif
