#include "base/sha1.h"
#include "testing.h"

TEST(test_sha1__matches_the_standard_vector)
{
    struct sha1_hex digest = sha1_hex_of(slice_of_text("abc"));
    assert_string_equal(digest.text, "a9993e364706816aba3e25717850c26c9cd0d89d");
}

TEST(test_sha1__parses_either_case_and_nothing_else)
{
    struct sha1_hex digest;
    assert_true(sha1_hex_parse(slice_of_text("A9993E364706816ABA3E25717850c26c9cd0d89d"), &digest));
    assert_string_equal(digest.text, "a9993e364706816aba3e25717850c26c9cd0d89d");
    assert_false(
        sha1_hex_parse(slice_of_text("g9993e364706816aba3e25717850c26c9cd0d89d"), &digest));
    assert_false(sha1_hex_parse(slice_of_text("a9993e"), &digest));
}
