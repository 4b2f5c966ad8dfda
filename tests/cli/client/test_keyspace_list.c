// How many copies there are, in words.

#include "cli/client/keyspace_list.h"
#include "testing.h"

TEST(test_keyspace_list__tells_of_copies)
{
    static const struct {
        struct copies copies;
        const char *text;
    } cases[] = {
        {{.wanted = 0, .held = 0}, ""},
        {{.wanted = 3, .held = 3}, "each key has 3 copies"},
        {{.wanted = 1, .held = 1}, "each key has 1 copy, so a disk failure loses data"},
        {{.wanted = 2, .held = 3}, "each key has 2 copies"},
        {{.wanted = 3, .held = 1}, "each key will have 3 copies; the current minimum is 1"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[COPIES_TEXT_BYTES];
        copies_text(&cases[i].copies, text);
        assert_string_equal(text, cases[i].text);
    }
}
