#include "base/base64.h"
#include "testing.h"

static void expect(void (*append)(struct buf *, struct slice), const char *bytes, const char *text)
{
    struct buf out;
    buf_init(&out, 100);
    append(&out, slice_of_text(bytes));
    assert_true(slice_equal(buf_slice(&out), slice_of_text(text)));
    buf_release(&out);
}

// RFC 4648 section 10.
TEST(test_base64__writes_the_standards_examples)
{
    static const char *const pairs[][2] = {{"", ""},
                                           {"f", "Zg=="},
                                           {"fo", "Zm8="},
                                           {"foo", "Zm9v"},
                                           {"foob", "Zm9vYg=="},
                                           {"fooba", "Zm9vYmE="},
                                           {"foobar", "Zm9vYmFy"},
                                           {"\xfb\xff", "+/8="}};
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++)
        expect(base64_append, pairs[i][0], pairs[i][1]);
    expect(base64url_append, "\xfb\xff", "-_8");
    expect(base64url_append, "foobar", "Zm9vYmFy");
}

TEST(test_base64__reads_what_it_wrote)
{
    uint8_t bytes[64];
    for (size_t length = 0; length <= sizeof bytes; length++) {
        for (size_t i = 0; i < length; i++)
            bytes[i] = (uint8_t)(i * 67 + length * 13);
        struct buf text;
        buf_init(&text, 100);
        base64url_append(&text, slice_of(bytes, length));
        uint8_t back[64];
        size_t back_bytes = 0;
        assert_int_equal(base64url_decode(buf_slice(&text), back, sizeof back, &back_bytes),
                         ERR_OK);
        assert_true(slice_equal(slice_of(back, back_bytes), slice_of(bytes, length)));
        if (length > 0)
            assert_int_equal(base64url_decode(buf_slice(&text), back, length - 1, &back_bytes),
                             ERR_TOO_LARGE);
        struct buf again;
        buf_init(&again, sizeof bytes);
        buf_clear(&text);
        base64_append(&text, slice_of(bytes, length));
        assert_int_equal(base64_read(&again, buf_slice(&text)), ERR_OK);
        assert_true(slice_equal(buf_slice(&again), slice_of(bytes, length)));
        buf_release(&again);
        buf_release(&text);
    }
}

TEST(test_base64__refuses_other_texts)
{
    static const char *const texts[] = {"A",    "AAAAA", "Zg==", "Zh",       "Zm9",
                                        "AA+A", "AA/A",  "A A",  "\xff\xff", "ABC\xf8"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        uint8_t bytes[16];
        size_t length = 0;
        assert_int_equal(base64url_decode(slice_of_text(texts[i]), bytes, sizeof bytes, &length),
                         ERR_INVALID);
    }
    static const char *const padded[] = {
        "Z", "Zg", "Zg=", "====", "Zg==Zg==", "Z===", "Zm 9", "Z-_v", "=Zm9", "Zh=="};
    for (size_t i = 0; i < sizeof padded / sizeof padded[0]; i++) {
        struct buf out;
        buf_init(&out, 100);
        if (base64_read(&out, slice_of_text(padded[i])) != ERR_INVALID)
            fail_msg("'%s' was taken", padded[i]);
        buf_release(&out);
    }
}

TEST(test_base64__lenient_reader_accepts_common_variants_only)
{
    static const char *const good[] = {"+/+/aGk=", "-_-_aGk", " +/+/\r\n aGk=\n"};
    static const char *const bad[] = {"a", "aGk==", "aGk=aGk=", "aGl", "aGVs bG8", "aG*k", "="};
    struct buf out;
    buf_init(&out, 16);
    for (size_t i = 0; i < sizeof good / sizeof *good; i++) {
        buf_clear(&out);
        assert_int_equal(base64_read_lenient(&out, slice_of_text(good[i])), ERR_OK);
        assert_true(slice_equal(buf_slice(&out), slice_of_text("\xfb\xff\xbfhi")));
    }
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        buf_clear(&out);
        assert_int_equal(base64_read_lenient(&out, slice_of_text(bad[i])), ERR_INVALID);
    }
    buf_release(&out);
}
