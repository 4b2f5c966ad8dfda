#include "front/entry/trusted_proxies.h"
#include "testing.h"

#include <arpa/inet.h>

static struct trusted_proxies proxies_of(const char *list)
{
    struct trusted_proxies proxies = {0};
    struct errmsg detail;
    assert_int_equal(trusted_proxies_add(&proxies, list, &detail), ERR_OK);
    return proxies;
}

TEST(test_trusted_proxies__contain_exactly_their_ranges)
{
    static const struct {
        const char *list;
        const char *address;
        bool is_trusted;
    } cases[] = {
        {"10.0.0.7", "10.0.0.7", true},
        {"10.0.0.7", "10.0.0.6", false},
        {"172.16.0.0/12", "172.31.255.255", true},
        {"172.16.0.0/12", "172.32.0.0", false},
        {"172.16.0.0/12", "172.15.255.255", false},
        {"192.168.1.5/24", "192.168.1.200", true},
        {"0.0.0.0/0", "203.0.113.9", true},
        {"0.0.0.0/0", "::1", false},
        {"::/0", "2001:db8::1", true},
        {"::/0", "203.0.113.9", false},
        {"[::1]", "::1", true},
        {"FC00::/7", "fdff::1", true},
        {"fc00::/7", "fe00::", false},
        {"2001:db8::2/127", "2001:db8::3", true},
        {"2001:db8::2/127", "2001:db8::1", false},
        {"10.0.0.0/8", "::ffff:10.1.2.3", true},
        {"10.0.0.0/8", "a00::", false},
        {"::ffff:10.0.0.0/104", "10.1.2.3", true},
        {"::ffff:10.0.0.0/104", "11.1.2.3", false},
        {" 10.0.0.1, ::1\t10.0.0.2,\n", "10.0.0.2", true},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct trusted_proxies proxies = proxies_of(cases[i].list);
        union ip_address address;
        assert_true(ip_address_parse(slice_of_text(cases[i].address), &address));
        if (trusted_proxies_contain(&proxies, &address) != cases[i].is_trusted)
            fail_msg("wrong result for %s in %s", cases[i].address, cases[i].list);
    }
}

TEST(test_trusted_proxies__match_ipv4_peers_of_a_dual_stack_socket)
{
    struct trusted_proxies proxies = proxies_of("10.0.0.7");
    struct sockaddr_in6 peer = {.sin6_family = AF_INET6};
    assert_int_equal(inet_pton(AF_INET6, "::ffff:10.0.0.7", &peer.sin6_addr), 1);
    union ip_address address = ip_address_of((const struct sockaddr *)&peer);
    assert_true(trusted_proxies_contain(&proxies, &address));
}

TEST(test_trusted_proxies__reject_malformed_entries)
{
    static const char *const entries[] = {
        "",          "localhost",    "10.0.0.1:80", "10.0.0/8",         "10.0.0.0/",
        "/8",        "10.0.0.0/33",  "::/129",      "10.0.0.0/-1",      "10.0.0.0/4294967304",
        "[1.2.3.4]", "10.0.0.0/8/8", "*",           "::ffff:1.2.3.4/95"};
    for (size_t i = 0; i < sizeof entries / sizeof *entries; i++) {
        struct trusted_proxies proxies = {0};
        struct errmsg detail;
        assert_int_equal(trusted_proxies_add(&proxies, entries[i], &detail), ERR_INVALID);
        assert_non_null(strstr(detail.text, entries[i]));
        assert_int_equal(proxies.count, 0);
    }
}

TEST(test_trusted_proxies__have_a_limit)
{
    struct trusted_proxies proxies = {0};
    struct errmsg detail;
    for (unsigned i = 0; i < TRUSTED_PROXIES_MAX; i++)
        assert_int_equal(trusted_proxies_add(&proxies, "::1", &detail), ERR_OK);
    assert_int_equal(trusted_proxies_add(&proxies, "::1", &detail), ERR_TOO_LARGE);
    assert_non_null(strstr(detail.text, "the limit is 64"));
}
