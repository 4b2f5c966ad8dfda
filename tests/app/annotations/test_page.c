#include "links.h"
#include "testing.h"

static const struct good_link pages[] = {
    // Around the link, and without its beginning.
    {" \t\r\nhttps://a.org/b\r\n", "https://a.org/b"},
    {"\xef\xbb\xbfhttps://a.org/b\xc2\xa0\xe2\x80\x8b", "https://a.org/b"},
    {"< https://a.org/b >", "https://a.org/b"},
    {"\"https://a.org/b\"", "https://a.org/b"},
    {"www.a.org/b", "https://a.org/b"},
    {"a.org", "https://a.org/"},
    {"a.org?b=c", "https://a.org/?b=c"},
    {"a.org:8080/b", "https://a.org:8080/b"},
    {"localhost:8080/b", "https://localhost:8080/b"},
    {"192.168.1.1/b", "https://192.168.1.1/b"},
    {"//a.org/b", "https://a.org/b"},
    {"http:\\\\a.org\\b\\", "https://a.org/b"},
    {"m\xc3\xbcnchen.example", "https://xn--mnchen-3ya.example/"},
    // Hosts.
    {"https://www.a.org./", "https://a.org/"},
    {"https://www.www.a.org/", "https://a.org/"},
    {"https://www.org/", "https://www.org/"},
    {"https://www./", "https://www/"},
    {"https://M\xc3\x9cNCHEN.example/", "https://xn--mnchen-3ya.example/"},
    {"https://mu\xcc\x88nchen.example/", "https://xn--mnchen-3ya.example/"},
    {"https://m%C3%BCnchen.example/", "https://xn--mnchen-3ya.example/"},
    {"https://stra\xc3\x9f"
     "e.example/",
     "https://xn--strae-oqa.example/"},
    // A name that maps to one with a slash is none.
    {"https://\xe2\x84\x80.example/", "https://%E2%84%80.example/"},
    // Paths.
    {"https://a.org/b//", "https://a.org/b"},
    {"https://a.org//", "https://a.org/"},
    {"https://a.org/b_%28c%29%2C%27", "https://a.org/b_(c),'"},
    {"https://a.org/100%", "https://a.org/100%25"},
    // Parameters.
    {"https://a.org/b?d=2&c=1&d=1", "https://a.org/b?c=1&d=2&d=1"},
    {"https://a.org/b?&&c=1&", "https://a.org/b?c=1"},
    {"https://a.org/b?c=1&amp;b=2&amp;amp;a=3", "https://a.org/b?a=3&b=2&c=1"},
    {"https://a.org/b?q=a%20b c+d", "https://a.org/b?q=a+b+c+d"},
    {"https://a.org/b?q=a%2Bb%26c%2fd", "https://a.org/b?q=a%2Bb%26c/d"},
    {"https://a.org/?UTM_Source=x&gclid=1&id=7&mc_eid=2&_ga=3", "https://a.org/?id=7"},
    {"https://a.org/?gclid2=1&xutm_a=2", "https://a.org/?gclid2=1&xutm_a=2"},
    // Fragments.
    {"https://a.org/#top", "https://a.org/"},
    {"https://a.org/#!c", "https://a.org/#!c"},
    {"https://a.org/#/c", "https://a.org/#/c"},
    {"https://a.org/#gid=0", "https://a.org/#gid=0"},
    {"https://a.org/#c/d", "https://a.org/#c/d"},
    {"https://mega.nz/#F!AbCdEfGh!key", "https://mega.nz/#F!AbCdEfGh!key"},
    {"https://a.org/#Yahoo!", "https://a.org/"},
    {"https://a.org/#:~:text=some%20words", "https://a.org/"},
    {"https://a.org/#/c:~:text=some%20words", "https://a.org/#/c"},
    {"https://a.org/#utm_source=feed", "https://a.org/"},
    {"https://a.org/#utm_source=feed&gid=0", "https://a.org/#gid=0"},
};

TEST(test_page__has_one_identity)
{
    links_expect_good(pages, sizeof pages / sizeof pages[0]);
}

// As a site's own button, its application and its pages for telephones give them.
TEST(test_page__is_one_as_large_sites_share_it)
{
    static const struct good_link shared[] = {
        {"https://youtu.be/dQw4w9WgXcQ?si=a1b2", "https://youtube.com/watch?v=dQw4w9WgXcQ"},
        {"https://youtu.be/dQw4w9WgXcQ", "https://youtube.com/watch?v=dQw4w9WgXcQ"},
        {"https://youtu.be/./%64Qw4w9WgXcQ/", "https://youtube.com/watch?v=dQw4w9WgXcQ"},
        {"https://m.youtube.com/watch?v=a-b_c&pp=1", "https://youtube.com/watch?v=a-b_c"},
        {"https://www.youtube.com/watch?app=desktop&v=a&t=42s",
         "https://youtube.com/watch?app=desktop&v=a"},
        {"https://youtu.be/", "https://youtu.be/"},
        {"https://youtu.be/a/b", "https://youtu.be/a/b"},
        {"https://youtu.be/a%26b", "https://youtu.be/a&b"},
        {"https://de.m.wikipedia.org/wiki/Gurke", "https://de.wikipedia.org/wiki/Gurke"},
        {"https://twitter.com/a/status/1?s=20&t=x", "https://x.com/a/status/1"},
        {"https://open.spotify.com/track/1?si=x", "https://open.spotify.com/track/1"},
        // Elsewhere these parameters may choose what is shown.
        {"https://a.org/?si=1&t=2&s=3", "https://a.org/?s=3&si=1&t=2"},
        {"https://notyoutu.be/a", "https://notyoutu.be/a"},
        {"https://m.wikipedia.org/", "https://m.wikipedia.org/"},
    };
    links_expect_good(shared, sizeof shared / sizeof shared[0]);
}

TEST(test_page__is_no_other_text)
{
    static const struct bad_link texts[] = {
        {"hello", 5, "scheme"},
        {"hello world", 5, "space"},
        {"See a.org", 3, "space"},
        {"Note: buy milk", 5, "space"},
        {"3.14", 0, "scheme"},
        {"a.b@c.org", 3, "scheme"},
        {".org", 0, "scheme"},
        {"  https://a b/", 11, "space"},
        {"https://a.org/b\nhttps://a.org/c", 15, "control"},
    };
    links_expect_bad(texts, sizeof texts / sizeof texts[0]);
}

// A thread that is stored under a former identity of its link is still found.
TEST(test_page__is_found_by_former_identities)
{
    static const char *const pairs[][2] = {
        {"http://www.A.org:80/b/?d=2&c=%20#top", "http://www.a.org/b/?d=2&c=%20"},
        {"http://f%c3%bc.org", "http://f%C3%BC.org/"},
        {"https://a.org:80/", "https://a.org:80/"},
        {"magnet:?xl=7&xt=urn:ed2khash:31D6CFE0D16AE931B73C59D7E0C089C0",
         "magnet:?xt=urn:ed2k:31d6cfe0d16ae931b73c59d7e0c089c0"},
        {"ed2k://|file|a|7|31D6CFE0D16AE931B73C59D7E0C089C0|/",
         "ed2k:31d6cfe0d16ae931b73c59d7e0c089c0:7"},
    };
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        struct link link;
        struct link identity;
        struct link_fault fault;
        assert_int_equal(link_parse(slice_of_text(pairs[i][0]), &link, &fault), ERR_OK);
        assert_int_equal(link_parse(slice_of_text(pairs[i][1]), &identity, &fault), ERR_OK);
        assert_true(links_are_one_thread(&link, &identity));
    }
}
