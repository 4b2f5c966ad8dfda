#include "app/annotations/safe_text.h"
#include "testing.h"

#define OVERRIDE "\xe2\x80\xae"
#define POP "\xe2\x80\xac"

static struct link parsed(const char *text)
{
    struct link link;
    struct link_fault fault;
    assert_int_equal(link_parse(slice_of_text(text), &link, &fault), ERR_OK);
    return link;
}

static bool is_active(const char *text)
{
    struct link link = parsed(text);
    return safe_text_link_is_active(&link);
}

static void expect_and_release(struct buf *out, const char *expected)
{
    buf_append_u8(out, 0);
    assert_string_equal((const char *)out->bytes, expected);
    buf_release(out);
}

TEST(test_safe_text__activates_only_web_and_file_sharing_links)
{
    assert_true(is_active("HTTP://example.org/"));
    assert_true(is_active("example.org/film"));
    assert_true(is_active("ed2k://|file|a|1|31d6cfe0d16ae931b73c59d7e0c089c0|/"));
    assert_true(is_active("magnet:?xt=urn:btih:c12fe1c06bba254a9dc9f519b335aa7c1367a88a"));
    assert_false(is_active(" JavaScript:void(0)"));
    assert_false(is_active("javascript://example.org/%0Avoid(0)"));
    assert_false(is_active("data:text/html,hello"));
    assert_false(is_active("file:///home/anna/film"));
}

TEST(test_safe_text__shows_bidirectional_controls_reversibly)
{
    const char *original = "a" OVERRIDE "gpj.exe" POP " \xd7\x90\xe2\x80\x8f [U+0041] \xff [U+202";
    const char *shown = "a[U+202E]gpj.exe[U+202C] \xd7\x90\xe2\x80\x8f [U+0041] \xff [U+202";
    struct buf out;
    buf_init(&out, 256);
    safe_text_append(&out, slice_of_text(original));
    expect_and_release(&out, shown);
    buf_init(&out, 256);
    safe_text_append_original(&out, slice_of_text(shown));
    expect_and_release(&out, original);
}

TEST(test_safe_text__percent_encodes_controls_in_a_uri)
{
    struct link link = parsed("https://example.org/" OVERRIDE "gpj.exe" POP);
    struct buf out;
    buf_init(&out, 256);
    safe_text_append_uri(&out, &link);
    expect_and_release(&out, "https://example.org/%E2%80%AEgpj.exe%E2%80%AC");
}
