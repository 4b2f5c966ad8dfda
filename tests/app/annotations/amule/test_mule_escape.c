#include "app/annotations/amule/mule_escape.h"
#include "testing.h"

static void expect_conversion(void (*convert)(struct slice, struct buf *), const char *text,
                              const char *expected)
{
    struct buf out;
    buf_init(&out, 256);
    convert(slice_of_text(text), &out);
    if (!slice_equal(buf_slice(&out), slice_of_text(expected)))
        fail_msg("%s became %.*s", text, (int)out.length, (const char *)out.bytes);
    buf_release(&out);
}

TEST(test_mule_escape__replaces_signs_that_amule_expands_and_restores_them)
{
    static const char *const texts[][2] = {
        {"in $HOME/x", "in \uff04HOME/x"},
        {"${A}$(B)$_c", "\uff04{A}\uff04(B)\uff04_c"},
        {"$$A", "$\uff04A"},
        {"%APPDATA%", "\uff05APPDATA%"},
        {"\\$5 \\%", "\\\uff045 \\\uff05"},
    };
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        expect_conversion(mule_escape, texts[i][0], texts[i][1]);
        expect_conversion(mule_escape, texts[i][1], texts[i][1]);
        expect_conversion(mule_unescape, texts[i][1], texts[i][0]);
    }
}

TEST(test_mule_escape__keeps_prices_and_percentages)
{
    static const char *const texts[] = {"$5 or 5$", "100% good", "caf%C3%A9", "\uff045", "$", "\\"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        expect_conversion(mule_escape, texts[i], texts[i]);
        expect_conversion(mule_unescape, texts[i], texts[i]);
    }
}
