#include "base/charset.h"
#include "testing.h"

#define BYTES(text) slice_of(text, sizeof(text) - 1)

TEST(test_charset__reads_what_programs_save)
{
    static const struct {
        const char *bytes;
        size_t length;
        const char *text;
    } cases[] = {
#define CASE(bytes, text) {bytes, sizeof(bytes) - 1, text}
        CASE("", ""),
        CASE("a", "a"),
        CASE("K\xc3\xa4se \xf0\x9f\xa7\x80", "K\xc3\xa4se \xf0\x9f\xa7\x80"),
        CASE("\xef\xbb\xbfK\xc3\xa4se\r\n", "K\xc3\xa4se\r\n"),
        CASE("\xff\xfeK\0\xe4\0s\0e\0", "K\xc3\xa4se"),
        CASE("\xfe\xff\0K\0\xe4\0s\0e", "K\xc3\xa4se"),
        CASE("K\0\xe4\0", "K\xc3\xa4"),
        CASE("\0K\0\xe4", "K\xc3\xa4"),
        CASE("\xff\xfe\xac\x20\x3e\xd8\xc0\xdd", "\xe2\x82\xac\xf0\x9f\xa7\x80"),
        CASE("\xfe\xff\x20\xac\xd8\x3e\xdd\xc0", "\xe2\x82\xac\xf0\x9f\xa7\x80"),
        CASE("\xff\xfe", ""),
#undef CASE
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buf room;
        struct slice out;
        buf_init(&room, 64);
        assert_int_equal(charset_read(slice_of(cases[i].bytes, cases[i].length), &room, &out, NULL),
                         ERR_OK);
        assert_true(slice_equal(out, slice_of_text(cases[i].text)));
        buf_release(&room);
    }
}

TEST(test_charset__names_what_it_does_not_guess)
{
    struct errmsg problem;
    struct slice out;
    struct buf room;
    buf_init(&room, 8);
    assert_int_equal(charset_read(BYTES("K\xe4se"), &room, &out, &problem), ERR_INVALID);
    assert_non_null(strstr(problem.text, "byte 2 (0xe4)"));
    assert_non_null(strstr(problem.text, "use UTF-8"));
    assert_int_equal(charset_read(BYTES("\xef\xbb\xbfK\xe4"), &room, &out, &problem), ERR_INVALID);
    assert_non_null(strstr(problem.text, "byte 5"));
    static const char *const damaged[] = {"\xff\xfe\x3e\xd8", "\xff\xfe\xc0\xdd", "\xff\xfe\x61"};
    static const size_t lengths[] = {4, 4, 3};
    for (size_t i = 0; i < sizeof lengths / sizeof lengths[0]; i++) {
        buf_clear(&room);
        assert_int_equal(charset_read(slice_of(damaged[i], lengths[i]), &room, &out, &problem),
                         ERR_INVALID);
        assert_non_null(strstr(problem.text, "UTF-16"));
    }
    buf_clear(&room);
    assert_int_equal(
        charset_read(BYTES("1\0002\0003\0004\0005\0006\0007\0008\0009\0"), &room, &out, &problem),
        ERR_TOO_LARGE);
    buf_release(&room);
}

TEST(test_charset__trims_blanks_and_line_ends)
{
    assert_true(slice_equal(charset_trim(slice_of_text(" \t a b\r\n\n")), slice_of_text("a b")));
    assert_int_equal(charset_trim(slice_of_text(" \r\n")).length, 0);
    assert_int_equal(charset_trim(slice_of(NULL, 0)).length, 0);
}
