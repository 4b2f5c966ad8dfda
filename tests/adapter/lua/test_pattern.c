// Compares the metered pattern functions with those of an unmodified Lua.
#include "script_test.h"

#include "base/random.h"

#include <lauxlib.h>
#include <lualib.h>

// Describes the results or errors of all four functions for a subject, a pattern and a replacement.
static const char describe[] =
    "local s, p, r = unpack(ARGV) local out = {} "
    "local function add(...) "
    "  for i = 1, select('#', ...) do out[#out + 1] = tostring((select(i, ...))) end end "
    "add(pcall(string.find, s, p)) add(pcall(string.find, s, p, -3)) "
    "add(pcall(string.find, s, p, 2, true)) add(pcall(string.match, s, p, 20)) "
    "add(pcall(string.match, s, p)) add(pcall(string.gsub, s, p, r)) "
    "add(pcall(string.gsub, s, p, {a = 1, b = true}, 2)) add(pcall(string.gsub, s, p, tonumber)) "
    "local iterate = s:gmatch(p) for i = 1, 4 do add(pcall(iterate)) end "
    "return table.concat(out, ',')";

static struct slice draw_text(struct rng *rng, const char *const *parts, size_t part_count,
                              uint64_t length_max, struct buf *out)
{
    buf_clear(out);
    for (uint64_t i = rng_below(rng, length_max + 1); i > 0; i--) {
        const char *part = parts[rng_below(rng, part_count)];
        buf_append(out, part, part[0] == '\0' ? 1 : strlen(part));
    }
    return buf_slice(out);
}

static void compare(lua_State *reference, const struct slice *arguments)
{
    lua_newtable(reference);
    for (int i = 0; i < 3; i++) {
        lua_pushlstring(reference, arguments[i].length > 0 ? (const char *)arguments[i].bytes : "",
                        arguments[i].length);
        lua_rawseti(reference, -2, i + 1);
    }
    lua_setglobal(reference, "ARGV");
    lua_pushvalue(reference, 1);
    assert_int_equal(lua_pcall(reference, 0, 1, 0), 0);
    size_t length = 0;
    const char *expected = lua_tolstring(reference, -1, &length);
    assert_int_equal(run_script(describe, arguments, 3), SCRIPT_DONE);
    const uint8_t *text = (const uint8_t *)memchr(fixture.reply.bytes, '\n', 16) + 1;
    struct slice actual =
        slice_of(text, fixture.reply.length - (size_t)(text - fixture.reply.bytes) - 2);
    if (!slice_equal(actual, slice_of(expected, length)))
        fail_msg("pattern %.*s\n  expected: %s\n  actual:   %.*s", (int)arguments[1].length,
                 arguments[1].bytes, expected, (int)actual.length, actual.bytes);
    lua_pop(reference, 1);
}

SCRIPT_TEST(test_pattern__agrees_with_lua_on_random_patterns)
{
    static const char *const letters[] = {"a", "a", "b", "B", "1", " ", "(", ")", "]", "-", ""};
    static const char *const items[] = {
        "a",  "a",  "b",  ".",  ".",    "*",    "+",     "-",     "?",     "(",      ")",
        "()", "^",  "$",  "%",  "%a",   "%D",   "%s",    "%z",    "%u",    "%p",     "%(",
        "%1", "%2", "[",  "]",  "[ab]", "[^a]", "[a-z]", "[%d-]", "%b()",  "%f[%w]", "%f",
        "%b", "",   "%x", "%c", "(.)",  "(a*)", "(.-)",  "[]]",   "(%w+)", "%l"};
    static const char *const replacements[] = {"x", "%0", "%1", "%2", "%%", "%"};
    struct buf texts[3];
    struct rng rng;
    lua_State *reference = luaL_newstate();
    luaL_openlibs(reference);
    assert_int_equal(luaL_loadstring(reference, describe), 0);
    rng_init(&rng, 1);
    for (int i = 0; i < 3; i++)
        buf_init(&texts[i], 256);
    for (uint64_t round = testing_seeds(5000); round > 0; round--) {
        struct slice arguments[3];
        arguments[0] = draw_text(&rng, letters, sizeof letters / sizeof *letters, 9, &texts[0]);
        arguments[1] = draw_text(&rng, items, sizeof items / sizeof *items, 5, &texts[1]);
        arguments[2] = draw_text(&rng, replacements, 6, 2, &texts[2]);
        compare(reference, arguments);
    }
    for (int i = 0; i < 3; i++)
        buf_release(&texts[i]);
    lua_close(reference);
}
