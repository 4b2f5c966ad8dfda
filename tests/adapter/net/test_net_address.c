#include "adapter/net/net_address.h"
#include "testing.h"

#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

TEST(test_net_address__parses_host_and_port)
{
    static const struct {
        const char *text;
        const char *host; // NULL: not an address
        uint16_t port;
    } rows[] = {
        {"127.0.0.1:0", "127.0.0.1", 0},
        {"node-1.example:65535", "node-1.example", 65535},
        {"[::1]:5100", "::1", 5100},
        {"[10.0.0.1]:1", "10.0.0.1", 1},
        {"", NULL, 0},
        {":5100", NULL, 0},
        {"host", NULL, 0},
        {"host:", NULL, 0},
        {"host:65536", NULL, 0},
        {"host:123456", NULL, 0},
        {"host:+1", NULL, 0},
        {"host:1 ", NULL, 0},
        {"::1:5100", NULL, 0},
        {"[::1]", NULL, 0},
        {"[::1]5100", NULL, 0},
        {"[::1", NULL, 0},
        {"[]:1", NULL, 0},
        {"[fe80::1%eth0]:1", "fe80::1%eth0", 1},
        {"fe80::1%eth0:1", NULL, 0},
        {"http://host:1", NULL, 0},
        {"[http://host]:1", NULL, 0},
        {"user@host:1", NULL, 0},
        {"a host:1", NULL, 0},
        {"a,b:1", NULL, 0},
        {"b\xc3\xbc"
         "cher.example:1",
         "b\xc3\xbc"
         "cher.example",
         1},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct net_address address;
        enum err e = net_address_parse(rows[i].text, &address);
        assert_int_equal(e, rows[i].host != NULL ? ERR_OK : ERR_INVALID);
        if (e == ERR_OK) {
            assert_string_equal(address.host, rows[i].host);
            assert_int_equal(address.port, rows[i].port);
        }
    }
}

TEST(test_net_address__says_how_to_write_it)
{
    static const char *const rows[][2] = {
        {"127.0.0.1", "has no port"},
        {"localhost", "has no port"},
        {"::1", "in brackets"},
        {"::1:5100", "in brackets"},
        {"2001:db8::7", "in brackets"},
        {"http://127.0.0.1:5100", "is a URL"},
        {"https://example.org", "is a URL"},
        {"host:", "is not HOST:PORT"},
        {"[::1]", "is not HOST:PORT"},
        {"host:65536", "is not HOST:PORT"},
        {"", "is not HOST:PORT"},
    };
    struct errmsg detail = {""};
    struct net_address address;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(net_address_check(rows[i][0], &address, &detail), ERR_INVALID);
        if (strstr(detail.text, rows[i][1]) == NULL)
            fail_msg("%s: %s", rows[i][0], detail.text);
    }
    assert_int_equal(net_address_check("[::1]:5100", &address, &detail), ERR_OK);
}

TEST(test_net_address__bounds_the_host)
{
    struct net_address address;
    char text[NET_HOST_BYTES_MAX + 16];
    memset(text, 'h', sizeof text);
    snprintf(text + NET_HOST_BYTES_MAX, 8, ":1");
    assert_int_equal(net_address_parse(text, &address), ERR_OK);
    memset(text, 'h', sizeof text);
    snprintf(text + NET_HOST_BYTES_MAX + 1, 8, ":1");
    assert_int_equal(net_address_parse(text, &address), ERR_INVALID);
}

TEST(test_net_address__knows_literals)
{
    struct sockaddr_storage out;
    char text[NET_ADDRESS_TEXT_BYTES];
    struct net_address v4 = {.host = "10.1.2.3", .port = 80};
    struct net_address v6 = {.host = "2001:db8::7", .port = 81};
    struct net_address name = {.host = "localhost", .port = 82};
    assert_true(net_address_is_literal(&v4, &out));
    net_address_format((const struct sockaddr *)&out, text);
    assert_string_equal(text, "10.1.2.3:80");
    assert_true(net_address_is_literal(&v6, &out));
    net_address_format((const struct sockaddr *)&out, text);
    assert_string_equal(text, "[2001:db8::7]:81");
    assert_false(net_address_is_literal(&name, &out));
}

static void expect_wildcard(const char *text, bool wanted)
{
    struct net_address address;
    assert_int_equal(net_address_parse(text, &address), ERR_OK);
    assert_int_equal(net_address_is_wildcard(&address), wanted);
}

TEST(test_net_address__knows_what_stands_for_every_address)
{
    expect_wildcard("0.0.0.0:5100", true);
    expect_wildcard("[::]:5100", true);
    expect_wildcard("[0:0::0]:5100", true);
    expect_wildcard("127.0.0.1:5100", false);
    expect_wildcard("0.0.0.1:5100", false);
    expect_wildcard("[::1]:5100", false);
    expect_wildcard("localhost:5100", false);
}
