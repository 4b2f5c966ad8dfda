// Command lines that messages show.

#include "cli/util/advice.h"
#include "testing.h"

#include <errno.h>
#include <string.h>

TEST(test_advice__quotes_for_a_shell)
{
    static const char *const cases[][2] = {{"plain-1.0/_:x", "plain-1.0/_:x"},
                                           {"", "''"},
                                           {"two words", "'two words'"},
                                           {"it's", "'it'\\''s'"},
                                           {"$HOME", "'$HOME'"},
                                           {"[::1]:6000", "'[::1]:6000'"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct buf out;
        buf_init(&out, 256);
        advice_quote(&out, cases[i][0]);
        buf_append_u8(&out, 0);
        assert_string_equal((const char *)out.bytes, cases[i][1]);
        buf_release(&out);
    }
}

TEST(test_advice__joins_commands_of_one_line)
{
    char name[] = "my build/brusio";
    char *before = program_invocation_name;
    struct buf out;
    buf_init(&out, ADVICE_BYTES_MAX);
    program_invocation_name = name;
    buf_append_slice(&out, slice_of_text("Do this:\n"));
    advice_add(&out, "/run", "cluster remove %u", 2u);
    advice_add(&out, "/a b", "cluster add");
    buf_append_u8(&out, 0);
    assert_string_equal((const char *)out.bytes,
                        "Do this:\n  'my build/brusio' cluster remove 2 --dir /run && "
                        "'my build/brusio' cluster add --dir '/a b'");
    program_invocation_name = before;
    buf_release(&out);
}
