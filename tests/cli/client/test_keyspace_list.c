// How many copies there are, in words.

#include "cli/client/keyspace_list.h"
#include "testing.h"

TEST(test_keyspace_list__tells_of_copies)
{
    static const struct {
        struct copies copies;
        const char *text;
    } cases[] = {
        {{0, 0, 0}, ""},
        {{3, 3, 0}, "each key has 3 copies"},
        {{1, 1, 0}, "each key has 1 copy, so a disk failure loses data"},
        {{2, 3, 0}, "each key has 2 copies"},
        {{3, 1, 0}, "each key will have 3 copies; the current minimum is 1"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[COPIES_TEXT_BYTES];
        copies_text(&cases[i].copies, text);
        assert_string_equal(text, cases[i].text);
    }
}
