#include "base/byte_size.h"
#include "testing.h"

TEST(test_byte_size__parses_the_units_of_redis)
{
    static const struct {
        const char *text;
        uint64_t bytes;
    } samples[] = {
        {"0", 0},        {"17b", 17},       {"1k", 1000},     {"1KB", 1024},
        {"3m", 3000000}, {"3MiB", 3 << 20}, {"1gb", 1 << 30}, {"2TiB", UINT64_C(2) << 40}};
    for (size_t i = 0; i < sizeof samples / sizeof *samples; i++) {
        uint64_t bytes = 1;
        assert_true(byte_size_parse(slice_of_text(samples[i].text), &bytes));
        assert_int_equal(bytes, samples[i].bytes);
    }
}

TEST(test_byte_size__rejects_other_text)
{
    static const char *const bad[] = {
        "", "mb", "-1", "1.5gb", "1 mb", "1bb", "1mi", "1pb", "18446744073709551616", "16777216tb"};
    uint64_t bytes;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_false(byte_size_parse(slice_of_text(bad[i]), &bytes));
}

TEST(test_byte_size__formats_in_the_largest_unit)
{
    char text[BYTE_SIZE_TEXT_BYTES];
    byte_size_format(1023, text);
    assert_string_equal(text, "1023 B");
    byte_size_format(1536, text);
    assert_string_equal(text, "1.5 KiB");
    byte_size_format(32 << 20, text);
    assert_string_equal(text, "32 MiB");
    byte_size_format(UINT64_MAX, text);
    assert_string_equal(text, "16777215.9 TiB");
}
