#include "model/decimal.h"
#include "testing.h"

static const char *sum_of(const char *left, const char *right)
{
    static char text[DECIMAL_WHOLE_MAX + 32];
    struct buf out;
    buf_init(&out, sizeof text - 1);
    bool good = decimal_add(slice_of_text(left), slice_of_text(right), &out);
    memcpy(text, good ? (const char *)out.bytes : "none", good ? out.length : 4);
    text[good ? out.length : 4] = '\0';
    buf_release(&out);
    return text;
}

TEST(test_decimal__sums_are_exact)
{
    static const char *const sums[][3] = {
        {"10.50", "0.1", "10.6"},
        {"5.0e3", "2.0e2", "5200"},
        {"0.1", "0.2", "0.3"},
        {"-1", "0.25", "-0.75"},
        {"1", "-1.5", "-0.5"},
        {"-2", "2", "0"},
        {"-0", "0", "0"},
        {"99.9", ".1", "100"},
        {"+7.", "-7.", "0"},
        {"1e-17", "0", "0.00000000000000001"},
        {"1e-18", "3", "3"},
        {"-1", "-9", "-10"},
        {"9007199254740993", "0.5", "9007199254740993.5"},
    };
    for (size_t i = 0; i < sizeof sums / sizeof sums[0]; i++) {
        assert_string_equal(sum_of(sums[i][0], sums[i][1]), sums[i][2]);
        assert_string_equal(sum_of(sums[i][1], sums[i][0]), sums[i][2]);
    }
}

TEST(test_decimal__refuses_what_is_no_number)
{
    static const char *const bad[] = {"",      ".",   "-",   "e5",  "1e",    "1e+",     "1 ", " 1",
                                      "1.2.3", "0x1", "inf", "nan", "1e309", "1e99999", "--1"};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        assert_string_equal(sum_of(bad[i], "1"), "none");
    assert_string_equal(sum_of("9e308", "9e308"), "none");
    assert_string_equal(sum_of("0e999999999999", "1"), "1");
}
