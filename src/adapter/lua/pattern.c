#include "adapter/lua/pattern.h"

#include <ctype.h>

enum { DEPTH_MAX = 1000, CHARGE_STEPS = 64 };

static size_t match_from(struct matcher *matcher, size_t at, const uint8_t *item, int depth);

static void spend(struct matcher *matcher, uint64_t steps)
{
    matcher->steps += steps;
    if (matcher->steps >= CHARGE_STEPS) {
        meter_charge(matcher->lua, matcher->steps);
        matcher->steps = 0;
    }
}

// Returns whether `byte` matches '%' followed by `letter`.
static bool in_class(uint8_t byte, uint8_t letter)
{
    int found = 0;
    switch (tolower(letter)) {
    case 'a':
        found = isalpha(byte);
        break;
    case 'c':
        found = iscntrl(byte);
        break;
    case 'd':
        found = isdigit(byte);
        break;
    case 'l':
        found = islower(byte);
        break;
    case 'p':
        found = ispunct(byte);
        break;
    case 's':
        found = isspace(byte);
        break;
    case 'u':
        found = isupper(byte);
        break;
    case 'w':
        found = isalnum(byte);
        break;
    case 'x':
        found = isxdigit(byte);
        break;
    case 'z':
        found = byte == 0;
        break;
    default:
        return byte == letter;
    }
    return (found != 0) == (islower(letter) != 0);
}

// Returns whether `byte` matches a character set such as "[a-z]". `set` points to the opening
// bracket, and `end` just past the closing bracket.
static bool in_set(uint8_t byte, const uint8_t *set, const uint8_t *end)
{
    const uint8_t *closing = end - 1;
    bool is_negated = set[1] == '^';
    for (const uint8_t *next = set + 1 + is_negated; next < closing; next++) {
        bool found = false;
        if (*next == '%') {
            found = in_class(byte, *++next);
        } else if (next[1] == '-' && next + 2 < closing) {
            found = next[0] <= byte && byte <= next[2];
            next += 2;
        } else {
            found = *next == byte;
        }
        if (found)
            return !is_negated;
    }
    return is_negated;
}

// Returns a pointer just past the pattern element at `item`. The element matches one character, as
// "a", "%d" and "[a-z]" do.
static const uint8_t *item_end(struct matcher *matcher, const uint8_t *item)
{
    if (*item == '%' && item[1] == '\0')
        (void)luaL_error(matcher->lua, "malformed pattern (ends with '%%')");
    if (*item != '[')
        return item + (*item == '%' ? 2 : 1);
    const uint8_t *next = item + (item[1] == '^' ? 2 : 1);
    do { // the first character of a set may be ']'
        if (*next == '\0')
            (void)luaL_error(matcher->lua, "malformed pattern (missing ']')");
        next += *next == '%' && next[1] != '\0' ? 2 : 1;
    } while (*next != ']');
    spend(matcher, (uint64_t)(next - item));
    return next + 1;
}

static bool item_matches(struct matcher *matcher, size_t at, const uint8_t *item,
                         const uint8_t *end)
{
    if (at >= matcher->subject.length)
        return false;
    spend(matcher, (uint64_t)(end - item));
    uint8_t byte = matcher->subject.bytes[at];
    switch (*item) {
    case '.':
        return true;
    case '%':
        return in_class(byte, item[1]);
    case '[':
        return in_set(byte, item, end);
    default:
        return byte == *item;
    }
}

// Matches an item that is followed by '*', '+', '?' or '-', and the rest of the pattern.
static size_t match_repeated(struct matcher *matcher, size_t at, const uint8_t *item,
                             const uint8_t *end, int depth)
{
    if (*end == '-') {
        for (;; at++) {
            size_t found = match_from(matcher, at, end + 1, depth + 1);
            if (found != PATTERN_NO_MATCH || !item_matches(matcher, at, item, end))
                return found;
        }
    }
    size_t least = *end == '+' ? 1 : 0;
    size_t most = *end == '?' ? 1 : SIZE_MAX;
    size_t count = 0;
    while (count < most && item_matches(matcher, at + count, item, end))
        count++;
    for (count++; count > least; count--) {
        size_t found = match_from(matcher, at + count - 1, end + 1, depth + 1);
        if (found != PATTERN_NO_MATCH)
            return found;
    }
    return PATTERN_NO_MATCH;
}

static size_t open_capture(struct matcher *matcher, size_t at, const uint8_t *item, int depth)
{
    if (matcher->capture_count == LUA_MAXCAPTURES)
        return (size_t)luaL_error(matcher->lua, "too many captures");
    bool is_position = item[1] == ')';
    matcher->captures[matcher->capture_count++] =
        (struct capture){.state = is_position ? CAPTURE_POSITION : CAPTURE_OPEN, .start = at};
    size_t found = match_from(matcher, at, item + 1 + is_position, depth + 1);
    if (found == PATTERN_NO_MATCH)
        matcher->capture_count--;
    return found;
}

static size_t close_capture(struct matcher *matcher, size_t at, const uint8_t *item, int depth)
{
    int index = matcher->capture_count - 1;
    while (index >= 0 && matcher->captures[index].state != CAPTURE_OPEN)
        index--;
    if (index < 0)
        return (size_t)luaL_error(matcher->lua, "invalid pattern capture");
    struct capture *capture = &matcher->captures[index];
    capture->state = CAPTURE_CLOSED;
    capture->length = at - capture->start;
    size_t found = match_from(matcher, at, item + 1, depth + 1);
    if (found == PATTERN_NO_MATCH)
        capture->state = CAPTURE_OPEN;
    return found;
}

// Matches the Lua pattern "%bxy": text that starts with x and ends with the balancing y, as in
// "%b()". `pair` points to x.
static size_t match_balanced(struct matcher *matcher, size_t at, const uint8_t *pair)
{
    if (pair[0] == '\0' || pair[1] == '\0')
        return (size_t)luaL_error(matcher->lua, "unbalanced pattern");
    struct slice subject = matcher->subject;
    if (at >= subject.length || subject.bytes[at] != pair[0])
        return PATTERN_NO_MATCH;
    size_t open = 1;
    size_t next = at + 1;
    for (; next < subject.length && open > 0; next++) {
        if (subject.bytes[next] == pair[1])
            open--;
        else if (subject.bytes[next] == pair[0])
            open++;
    }
    spend(matcher, next - at);
    return open == 0 ? next : PATTERN_NO_MATCH;
}

// Matches "%f[set]", the empty string between a character outside the set and one inside it.
static size_t match_frontier(struct matcher *matcher, size_t at, const uint8_t **item)
{
    const uint8_t *set = *item + 2;
    if (*set != '[')
        return (size_t)luaL_error(matcher->lua, "missing '[' after '%%f' in pattern");
    *item = item_end(matcher, set);
    uint8_t before = at > 0 ? matcher->subject.bytes[at - 1] : 0;
    uint8_t after = at < matcher->subject.length ? matcher->subject.bytes[at] : 0;
    return !in_set(before, set, *item) && in_set(after, set, *item) ? at : PATTERN_NO_MATCH;
}

static size_t match_back_reference(struct matcher *matcher, size_t at, int index)
{
    if (index < 0 || index >= matcher->capture_count ||
        matcher->captures[index].state == CAPTURE_OPEN)
        return (size_t)luaL_error(matcher->lua, "invalid capture index");
    const struct capture *capture = &matcher->captures[index];
    const uint8_t *bytes = matcher->subject.bytes;
    if (capture->state == CAPTURE_POSITION || capture->length > matcher->subject.length - at)
        return PATTERN_NO_MATCH;
    spend(matcher, capture->length / METER_BYTES_PER_STEP);
    bool is_equal = memcmp(bytes + capture->start, bytes + at, capture->length) == 0;
    return is_equal ? at + capture->length : PATTERN_NO_MATCH;
}

static size_t match_from(struct matcher *matcher, size_t at, const uint8_t *item, int depth)
{
    if (depth > DEPTH_MAX)
        return (size_t)luaL_error(matcher->lua, "pattern too complex");
    while (at != PATTERN_NO_MATCH && *item != '\0') {
        spend(matcher, 2);
        if (*item == '(')
            return open_capture(matcher, at, item, depth);
        if (*item == ')')
            return close_capture(matcher, at, item, depth);
        if (*item == '$' && item[1] == '\0')
            return at == matcher->subject.length ? at : PATTERN_NO_MATCH;
        if (*item == '%' && item[1] == 'b') {
            at = match_balanced(matcher, at, item + 2);
            item += 4;
        } else if (*item == '%' && item[1] == 'f') {
            at = match_frontier(matcher, at, &item);
        } else if (*item == '%' && isdigit(item[1])) {
            at = match_back_reference(matcher, at, item[1] - '1');
            item += 2;
        } else {
            const uint8_t *end = item_end(matcher, item);
            if (*end == '*' || *end == '+' || *end == '?' || *end == '-')
                return match_repeated(matcher, at, item, end, depth);
            at = item_matches(matcher, at, item, end) ? at + 1 : PATTERN_NO_MATCH;
            item = end;
        }
    }
    return at;
}

void matcher_init(struct matcher *matcher, lua_State *lua, struct slice subject,
                  const uint8_t *pattern)
{
    matcher->lua = lua;
    matcher->subject = subject;
    matcher->pattern = pattern;
    matcher->steps = 0;
    matcher->capture_count = 0;
}

size_t matcher_match(struct matcher *matcher, size_t start)
{
    matcher->capture_count = 0;
    spend(matcher, 1);
    return match_from(matcher, start, matcher->pattern, 0);
}

void matcher_push_capture(struct matcher *matcher, int index, size_t start, size_t end)
{
    struct capture capture = {.state = CAPTURE_CLOSED, .start = start, .length = end - start};
    if (index < matcher->capture_count)
        capture = matcher->captures[index];
    else if (index > 0)
        (void)luaL_error(matcher->lua, "invalid capture index");
    if (capture.state == CAPTURE_OPEN)
        (void)luaL_error(matcher->lua, "unfinished capture");
    spend(matcher, 1 + capture.length / METER_BYTES_PER_STEP);
    if (capture.state == CAPTURE_POSITION)
        lua_pushinteger(matcher->lua, (lua_Integer)capture.start + 1);
    else
        stack_push_slice(matcher->lua,
                         slice_of(matcher->subject.bytes + capture.start, capture.length));
}
