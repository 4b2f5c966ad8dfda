#include "base/file_type.h"

#include "base/transcode.h"
#include "testing.h"

#define BYTES(text) slice_of(text, sizeof(text) - 1)

static void assert_refused(struct slice start, const char *path, const char *expected)
{
    struct errmsg problem;
    assert_int_equal(file_type_require_text(start, TRANSCODE_UTF8, path, "SELECT 1", &problem),
                     ERR_INVALID);
    if (strstr(problem.text, expected) == NULL)
        fail_msg("%s", problem.text);
}

TEST(test_file_type__prints_the_conversion_command)
{
    assert_refused(BYTES("PK\3\4\0\0"), "it's.zip", "unzip 'it'\\''s.zip'");
    assert_refused(BYTES("PK\3\4\0\0[Content_Types].xml"), "a.xlsx", "--convert-to csv a.xlsx");
    assert_refused(BYTES("SQLite format 3\0"), "-a.db", "-csv ./-a.db \"SELECT 1\"");
    assert_refused(BYTES("\x1f\x8b\x08"), "-", "gunzip -k FILE");
    assert_refused(BYTES("\x7f\x45LF\0\0"), "a", "binary data");
    assert_refused(BYTES("a\0b\0"), "a", "--charset utf-16le");
}

TEST(test_file_type__accepts_text)
{
    const struct slice texts[] = {BYTES(""), BYTES("PK,name"), BYTES("K\xe4se"),
                                  BYTES("\xff\xfe\0\1")};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        assert_int_equal(file_type_require_text(texts[i], TRANSCODE_UTF8, "a", "", NULL), ERR_OK);
}
