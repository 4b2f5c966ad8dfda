// Binary eMule collections.

#include "described.h"
#include "testing.h"

#define HASH "\x31\xd6\xcf\xe0\xd1\x6a\xe9\x31\xb7\x3c\x59\xd7\xe0\xc0\x89\xc0"
#define LINK(name, size) "ed2k://|file|" name "|" size "|31d6cfe0d16ae931b73c59d7e0c089c0|/"

// For a string literal that contains NUL bytes.
#define EXPECT_NOTES(file, expected)                                                               \
    expect_notes_in_bytes(&format_collection, slice_of(file, sizeof(file) - 1), expected)

TEST(test_collection__has_comments_and_ratings)
{
    // The collection's name, then a file with a comment, a fake file, and a file without a name.
    EXPECT_NOTES(
        "\1\0\0\0"
        "\1\0\0\0"
        "\2\1\0\1\4\0mine"
        "\3\0\0\0"
        "\5\0\0\0"
        "\x81\x28" HASH "\x83\2\0\0\xc0\x2b"
        "\x82\1\3\0a b"
        "\x82\xf6\5\0guter"
        "\x89\xf7\5"
        "\4\0\0\0"
        "\x81\x28" HASH "\x8b\2\0\0\0\0\1\0\0\0"
        "\x91\1c"
        "\x89\xf7\1"
        "\2\0\0\0"
        "\x81\x28" HASH "\x88\2\1\1"
        "a signature",
        "1 link=<" LINK("a%20b", "734003200") "> text=<guter> rating=5\n"
                                              "2 link=<" LINK("c", "4294967296") "> tags=<fake>\n"
                                                                                 "3\n");
}

TEST(test_collection__may_be_cut_off)
{
    EXPECT_NOTES(
        "\1\0\0\0\0\0\0\0\2\0\0\0"
        "\3\0\0\0\x81\x28" HASH "\x89\2\7\x91\1c"
        "\3\0\0\0\x81",
        "1 link=<" LINK(
            "c", "7") ">\n2 fault=<is truncated or corrupt, so it and all later files are lost>\n");
}
