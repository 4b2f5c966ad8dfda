#include "cli/util/encoding.h"
#include "testing.h"

enum { OUT_BYTES_MAX = 4096 };

typedef void encode(struct buf *out, struct slice bytes);

static void assert_encodes(encode *write, const char *bytes, size_t length, const char *expected)
{
    struct buf out;
    buf_init(&out, OUT_BYTES_MAX);
    write(&out, slice_of(bytes, length));
    buf_append_u8(&out, 0);
    assert_string_equal((const char *)out.bytes, expected);
    buf_release(&out);
}

TEST(test_encoding__printable)
{
    assert_encodes(encoding_printable, "plain text", 10, "plain text");
    assert_encodes(encoding_printable, "a\\b", 3, "a\\\\b");
    assert_encodes(encoding_printable, "\x1b[2J\n\0\x7f", 7, "\\x1B[2J\\x0A\\x00\\x7F");
    assert_encodes(encoding_printable, "\xc3\xa9\xe2\x82\xac\xf0\x9f\x90\x9d", 9,
                   "\xc3\xa9\xe2\x82\xac\xf0\x9f\x90\x9d");
    // A control character of two bytes, a lone continuation, a cut sequence.
    assert_encodes(encoding_printable, "\xc2\x9b", 2, "\\xC2\\x9B");
    assert_encodes(encoding_printable, "\x80", 1, "\\x80");
    assert_encodes(encoding_printable, "a\xe2\x82", 3, "a\\xE2\\x82");
}
