#include "base/transcode.h"
#include "testing.h"

#define BYTES(text) slice_of(text, sizeof(text) - 1)
#define UTF8 TRANSCODE_UTF8

static void expect_text(struct slice bytes, const char *charset, const char *expected)
{
    struct buf room;
    struct slice text;
    buf_init(&room, 64);
    assert_int_equal(transcode_text(bytes, charset, &room, &text, NULL), ERR_OK);
    assert_true(slice_equal(text, slice_of_text(expected)));
    buf_release(&room);
}

static void expect_error(struct slice bytes, const char *charset, const char *words)
{
    struct buf room;
    struct slice text;
    struct errmsg problem;
    buf_init(&room, 8);
    assert_int_not_equal(transcode_text(bytes, charset, &room, &text, &problem), ERR_OK);
    if (strstr(problem.text, words) == NULL)
        fail_msg("%s", problem.text);
    buf_release(&room);
}

TEST(test_transcode__follows_a_byte_order_mark)
{
    expect_text(BYTES("\xef\xbb\xbfK\xc3\xa4se\r\n"), "windows-1252", "K\xc3\xa4se\r\n");
    expect_text(BYTES("\xff\xfeK\0\xe4\0s\0e\0"), UTF8, "K\xc3\xa4se");
    expect_text(BYTES("\xfe\xff\x20\xac\xd8\x3e\xdd\xc0"), UTF8, "\xe2\x82\xac\xf0\x9f\xa7\x80");
    expect_text(BYTES("\xff\xfe\0\0\xe4\0\0\0"), UTF8, "\xc3\xa4");
    expect_text(BYTES("\xff\xfe"), UTF8, "");
}

TEST(test_transcode__reads_other_text_in_the_named_charset)
{
    expect_text(BYTES(""), UTF8, "");
    expect_text(BYTES("K\xc3\xa4se"), UTF8, "K\xc3\xa4se");
    expect_text(BYTES("\xa3\x9f"), "windows-1250", "\xc5\x81\xc5\xba");
    expect_text(BYTES("\xa3\x9f"), "windows-1252", "\xc2\xa3\xc5\xb8");
    expect_text(BYTES("K\0\xe4\0"), "utf-16le", "K\xc3\xa4");
    // This converter holds back each letter until it has seen the next byte.
    expect_text(BYTES("pho"), "windows-1258", "pho");
}

TEST(test_transcode__names_the_line_of_an_invalid_byte)
{
    expect_error(BYTES("a\nK\xe4se"), UTF8, "line 2 is not valid UTF-8");
    expect_error(BYTES("\xef\xbb\xbfK\xe4"), "windows-1252", "line 1 is not valid UTF-8");
    expect_error(BYTES("\xf4\x90\x80\x80"), UTF8, "not valid UTF-8");
    expect_error(BYTES("\n\n\x81"), "windows-1252", "line 3 is not valid windows-1252");
    expect_error(BYTES("\xff\xfe\x3e\xd8"), UTF8, "UTF-16");
    expect_error(BYTES("\xff\xfe\xc0\xdd"), UTF8, "UTF-16");
    expect_error(BYTES("\xff\xfe\x61"), UTF8, "UTF-16");
    expect_error(BYTES("123456789"), "latin1", "limit of 8 bytes");
}

TEST(test_transcode__refuses_names_that_are_not_a_charset)
{
    expect_error(BYTES("a"), "klingon", "\"klingon\" is unknown");
    expect_error(BYTES("a"), "", "unknown");
    expect_error(BYTES("a"), "UTF-8//IGNORE", "unknown");
}
