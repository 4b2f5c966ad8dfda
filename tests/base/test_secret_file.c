#include "base/secret_file.h"
#include "testing.h"

static void expect_secret(struct slice file, const char *expected)
{
    struct buf scratch;
    struct slice secret;
    struct errmsg problem;
    buf_init(&scratch, 256);
    assert_int_equal(secret_file_parse(file, &scratch, &secret, &problem), ERR_OK);
    assert_true(slice_equal(secret, slice_of_text(expected)));
    buf_release(&scratch);
}

static void expect_error(struct slice file, const char *expected)
{
    struct buf scratch;
    struct slice secret;
    struct errmsg problem;
    buf_init(&scratch, 256);
    assert_int_equal(secret_file_parse(file, &scratch, &secret, &problem), ERR_INVALID);
    if (strstr(problem.text, expected) == NULL)
        fail_msg("%s", problem.text);
    buf_release(&scratch);
}

TEST(test_secret_file__returns_the_first_non_empty_line)
{
    static const char utf16[] = "\xff\xfes\0e\0s\0a\0m\0e\0\r\0\n\0";
    expect_secret(slice_of_text("sesame"), "sesame");
    expect_secret(slice_of_text("\r\n  sesame \t\r\nmore\r\n"), "sesame");
    expect_secret(slice_of_text("\xef\xbb\xbfsesame\n"), "sesame");
    expect_secret(slice_of_text("open sesame\n# a comment\n"), "open sesame");
    expect_secret(slice_of(utf16, sizeof utf16 - 1), "sesame");
    expect_secret(slice_of("sesame", sizeof "sesame"), "sesame");
}

TEST(test_secret_file__accepts_a_secret_that_starts_with_a_comment_marker)
{
    expect_secret(slice_of_text("#x8$kL!q\n"), "#x8$kL!q");
    expect_secret(slice_of_text(";x8$kL!q:"), ";x8$kL!q:");
    expect_secret(slice_of_text("//9kZ3JlZW5lc3QgYXBwbGVzIGluIHRvd24\nYW5kIG1vcmU=\n"),
                  "//9kZ3JlZW5lc3QgYXBwbGVzIGluIHRvd24");
}

TEST(test_secret_file__rejects_comments_and_headers)
{
    static const char *const files[][2] = {
        {"# brusio token\nsesame\n", "a comment"},
        {"\n  #token\r\nsesame\r\n", "a comment"},
        {"# put the token here\n", "a comment"},
        {"; the key\nsesame", "a comment"},
        {"// the key\nsesame", "a comment"},
        {"################################\nsesame", "a comment"},
        {"-----BEGIN PRIVATE KEY-----\nMC4CAQAw\n-----END PRIVATE KEY-----\n", "a PEM header"},
        {"Bag Attributes\n-----BEGIN PRIVATE KEY-----\nMC4CAQAw\n", "a PEM header"},
        {"---- BEGIN SSH2 PUBLIC KEY ----\nAAAA\n", "a PEM header"},
        {"PuTTY-User-Key-File-3: ssh-ed25519\nEncryption: none\n", "a header"},
        {"{\n  \"token\": \"sesame\"\n}\n", "a header"},
        {"---\ntoken: sesame\n", "a header"},
        {"[brusio]\ntoken = sesame\n", "a header"},
        {"Token:\nsesame\n", "a header"},
    };
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        expect_error(slice_of_text(files[i][0]), files[i][1]);
        expect_error(slice_of_text(files[i][0]), "rotate the secret");
    }
}

TEST(test_secret_file__rejects_empty_and_binary_files)
{
    expect_error(slice_of_text("\r\n "), "empty");
    expect_error(slice_of_text("\xe4"), "not valid UTF-8");
    expect_error(slice_of("ab\0cd", 5), "NUL");
}
