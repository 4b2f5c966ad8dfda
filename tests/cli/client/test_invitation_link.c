#include "cli/client/invitation_link.h"

#include "testing.h"

#define HALF "0123456789abcdef0123456789abcdef"
#define SECRET HALF HALF
#define KEY                                                                                        \
    "ff"                                                                                           \
    "23456789abcdef0123456789abcdef" HALF
#define PAGE "http://example.org:5000/"

TEST(test_invitation_link__accepts_links_as_people_paste_them)
{
    static const char *const links[] = {
        PAGE "#invite=" SECRET "&ca=" KEY "&at=a:1,[::1]:2",
        "  <" PAGE "#invite=" SECRET "&ca=" KEY "&at=a:1,[::1]:2>.\r\n",
        PAGE "#invite=" HALF "\n" HALF "&amp;ca=" KEY "&amp;at=a:1,%5B::1%5D:2",
        "#at=a:1,[::1]:2&later=field&ca=" KEY "&invite=" SECRET};
    for (size_t i = 0; i < sizeof links / sizeof *links; i++) {
        struct invitation_link link;
        assert_int_equal(invitation_link_parse(slice_of_text(links[i]), &link, NULL), ERR_OK);
        assert_int_equal(link.secret[0], 0x01);
        assert_int_equal(link.authority.bytes[0], 0xff);
        assert_string_equal(link.addresses, "a:1,[::1]:2");
    }
}

TEST(test_invitation_link__reads_the_keyspace_ids_and_skips_malformed_ones)
{
    struct invitation_link link;
    const char *text = "#invite=" SECRET "&ca=" KEY "&keyspaces=7,,x,4294967296,12&at=a:1";
    assert_int_equal(invitation_link_parse(slice_of_text(text), &link, NULL), ERR_OK);
    assert_int_equal(link.keyspace_count, 2);
    assert_int_equal(link.keyspaces[0], 7);
    assert_int_equal(link.keyspaces[1], 12);
}

TEST(test_invitation_link__names_what_is_missing_without_quoting_the_secret)
{
    static const char *const cases[][2] = {
        {"", "not an invitation link"},
        {PAGE, "not an invitation link"},
        {PAGE "#invite=" SECRET, "put it in quotes"},
        {PAGE "#invite=" HALF "&ca=" KEY "&at=a:1", "incomplete"},
        {PAGE "#invite=" SECRET "&ca=" KEY, "open it in a browser"},
        {PAGE "#invite=" SECRET "&ca=" KEY "&at=a%00:1", "malformed address"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct invitation_link link;
        struct errmsg detail;
        assert_int_equal(invitation_link_parse(slice_of_text(cases[i][0]), &link, &detail),
                         ERR_INVALID);
        assert_non_null(strstr(detail.text, cases[i][1]));
        assert_null(strstr(detail.text, HALF));
    }
}
