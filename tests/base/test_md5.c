#include "base/md5.h"

#include "hex.h"
#include "testing.h"

// Test vectors from RFC 1321, section A.5.
TEST(test_md5__gives_the_sums_of_the_standard)
{
    static const char *const examples[][2] = {
        {"", "d41d8cd98f00b204e9800998ecf8427e"},
        {"abc", "900150983cd24fb0d6963f7d28e17f72"},
        {"message digest", "f96b697d7cb7938d525a2f31aaf161d0"},
    };
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++) {
        char text[2 * MD5_BYTES + 1];
        struct md5 sum = md5_of(slice_of_text(examples[i][0]));
        hex_write(sum.bytes, MD5_BYTES, text);
        assert_string_equal(text, examples[i][1]);
    }
}
