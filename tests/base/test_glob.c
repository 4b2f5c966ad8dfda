#include "base/glob.h"
#include "testing.h"

static bool matches(const char *pattern, const char *text)
{
    return glob_matches(slice_of_text(pattern), slice_of_text(text));
}

TEST(test_glob__matches_as_redis_does)
{
    static const char *const fitting[][2] = {
        {"*", ""},
        {"*", "abc"},
        {"a*c", "abbc"},
        {"a*b*c", "axbxbyc"},
        {"h?llo", "hello"},
        {"h[ae]llo", "hallo"},
        {"h[^e]llo", "hallo"},
        {"h[a-c]llo", "hbllo"},
        {"h[c-a]llo", "hbllo"},
        {"a\\*c", "a*c"},
        {"[\\]]", "]"},
        {"[\\a-c]", "-"},
        {"a**", "a"},
        {"a[bc", "ab"},
        {"", ""},
    };
    static const char *const others[][2] = {
        {"", "a"},        {"a", ""},    {"a*c", "abd"}, {"h?llo", "hllo"}, {"h[^e]llo", "hello"},
        {"a\\*c", "abc"}, {"*a", "ab"}, {"?", ""},      {"a*b", "ba"},
    };
    for (size_t i = 0; i < sizeof fitting / sizeof fitting[0]; i++)
        assert_true(matches(fitting[i][0], fitting[i][1]));
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        assert_false(matches(others[i][0], others[i][1]));
}

TEST(test_glob__ends_soon_whatever_the_stars)
{
    static char text[10001];
    memset(text, 'a', sizeof text - 1);
    assert_false(matches("a*a*a*a*a*a*a*a*a*a*b", text));
}

TEST(test_glob__knows_what_all_begin_with)
{
    static const char *const patterns[][2] = {
        {"user:*", "user:"}, {"a?", "a"}, {"*", ""}, {"a\\b", "a"}, {"abc", "abc"}};
    for (size_t i = 0; i < sizeof patterns / sizeof patterns[0]; i++)
        assert_true(
            slice_equal(glob_prefix(slice_of_text(patterns[i][0])), slice_of_text(patterns[i][1])));
}
