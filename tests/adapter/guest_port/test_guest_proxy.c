#include "adapter/guest_port/guest_dial.h"
#include "testing.h"

static struct guest_proxy proxy_of(const char *url)
{
    struct guest_proxy proxy;
    assert_int_equal(guest_proxy_parse(url, &proxy, NULL), ERR_OK);
    return proxy;
}

static struct net_address address_of(const char *text)
{
    struct net_address address;
    assert_int_equal(net_address_parse(text, &address), ERR_OK);
    return address;
}

static enum err read_response(const char *text)
{
    return guest_proxy_read_response(slice_of_text(text), NULL);
}

TEST(test_guest_proxy__reads_the_usual_forms_of_a_url)
{
    const char *const urls[] = {"proxy:3128", "http://proxy:3128", "HTTP://a:b@proxy:3128/"};
    const char *const bad[] = {"", "socks5://proxy:1080", "http://", "a:%zz@proxy:1", "proxy:0"};
    struct guest_proxy proxy;
    for (size_t i = 0; i < sizeof urls / sizeof *urls; i++) {
        proxy = proxy_of(urls[i]);
        assert_string_equal(proxy.address.host, "proxy");
        assert_int_equal(proxy.address.port, 3128);
    }
    assert_int_equal(proxy_of("http://[fd00::1]").address.port, 1080);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        assert_int_equal(guest_proxy_parse(bad[i], &proxy, NULL), ERR_INVALID);
        assert_int_equal(proxy.address.port, 0);
    }
}

TEST(test_guest_proxy__skips_loopback_and_the_exceptions)
{
    const char *const direct[] = {"localhost:1", "127.0.0.2:1",   "[::1]:1",
                                  "10.0.0.7:1",  "Example.org:1", "a.example.org:1"};
    const char *const served[] = {"110.0.0.7:1", "badexample.org:1", "127.example.com:1"};
    struct guest_proxy proxy = proxy_of("proxy:3128");
    proxy.exceptions = "10.0.0.7, .example.org,";
    for (size_t i = 0; i < sizeof direct / sizeof *direct; i++) {
        struct net_address target = address_of(direct[i]);
        assert_false(guest_proxy_serves(&proxy, &target));
    }
    for (size_t i = 0; i < sizeof served / sizeof *served; i++) {
        struct net_address target = address_of(served[i]);
        assert_true(guest_proxy_serves(&proxy, &target));
    }
}

TEST(test_guest_proxy__skips_the_addresses_in_a_range)
{
    const char *const direct[] = {"172.16.0.1:1", "172.31.255.255:1", "[fdff::7]:1"};
    const char *const served[] = {"172.32.0.1:1", "[fe00::7]:1", "[ac10::1]:1", "10.0.0.1:1",
                                  "172.16.example.org:1"};
    struct guest_proxy proxy = proxy_of("proxy:3128");
    proxy.exceptions = "10.0.0.1/33,10.0.0.1/,/8,172.16.0.0/12, fd00::/8";
    for (size_t i = 0; i < sizeof direct / sizeof *direct; i++) {
        struct net_address target = address_of(direct[i]);
        assert_false(guest_proxy_serves(&proxy, &target));
    }
    for (size_t i = 0; i < sizeof served / sizeof *served; i++) {
        struct net_address target = address_of(served[i]);
        assert_true(guest_proxy_serves(&proxy, &target));
    }
}

TEST(test_guest_proxy__a_user_without_a_password_has_an_empty_one)
{
    struct guest_proxy proxy = proxy_of("http://van@proxy:3128");
    assert_true(slice_equal(slice_of(proxy.login, proxy.login_bytes), slice_of_text("van:")));
}

TEST(test_guest_proxy__sends_the_decoded_login)
{
    struct guest_proxy proxy = proxy_of("http://van:p%40ss@proxy:3128");
    struct net_address target = address_of("[fd00::2]:5200");
    struct buf request;
    buf_init(&request, GUEST_PROXY_REQUEST_BYTES_MAX);
    guest_proxy_append_request(&request, &proxy, &target);
    buf_append_u8(&request, 0);
    assert_string_equal((const char *)request.bytes,
                        "CONNECT [fd00::2]:5200 HTTP/1.1\r\nHost: [fd00::2]:5200\r\n"
                        "Proxy-Authorization: Basic dmFuOnBAc3M=\r\n\r\n");
    buf_release(&request);
}

TEST(test_guest_proxy__waits_for_the_whole_header_only_after_a_success)
{
    assert_int_equal(read_response("HTTP/1.1 20"), ERR_RETRY);
    assert_int_equal(read_response("HTTP/1.1 200 OK\r\nVia: x\r\n"), ERR_RETRY);
    assert_int_equal(read_response("HTTP/1.0 200 OK\r\nVia: x\r\n\r\n"), ERR_OK);
    assert_int_equal(read_response("HTTP/1.1 407 Proxy"), ERR_DENIED);
    assert_int_equal(read_response("HTTP/1.1 403"), ERR_NETWORK);
    assert_int_equal(read_response("SSH-2.0-OpenSSH"), ERR_INVALID);
}

TEST(test_guest_proxy__each_address_of_a_host_is_tried_in_turn)
{
    struct net_address target = address_of("office:5200");
    struct sockaddr_in first = {.sin_family = AF_INET};
    struct sockaddr_in6 second = {.sin6_family = AF_INET6};
    struct addrinfo found[] = {
        {.ai_addr = (struct sockaddr *)&first, .ai_addrlen = sizeof first, .ai_next = &found[1]},
        {.ai_addr = (struct sockaddr *)&second, .ai_addrlen = sizeof second}};
    struct guest_dial dial;
    guest_dial_init(&dial, &target, false, false);
    guest_dial_add_addresses(&dial, found, target.port);
    assert_int_equal(guest_dial_take_address(&dial).ss_family, AF_INET);
    assert_true(guest_dial_is_hurried(&dial));
    assert_true(guest_dial_on_failure(&dial, false, "refused"));
    const struct sockaddr_storage last = guest_dial_take_address(&dial);
    memcpy(&second, &last, sizeof second);
    assert_int_equal(second.sin6_family, AF_INET6);
    assert_int_equal(ntohs(second.sin6_port), 5200);
    assert_false(guest_dial_is_hurried(&dial));
    assert_false(guest_dial_on_failure(&dial, false, "refused"));
    guest_dial_release(&dial);
}

TEST(test_guest_proxy__a_direct_attempt_that_was_cut_short_is_repeated_after_the_proxy)
{
    struct net_address target = address_of("office:5200");
    struct guest_dial dial;
    guest_dial_init(&dial, &target, true, false);
    assert_true(guest_dial_is_hurried(&dial));
    assert_true(guest_dial_on_failure(&dial, true, "timed out"));
    assert_int_equal(dial.round, GUEST_ROUND_PROXY);
    assert_true(guest_dial_on_failure(&dial, false, "refused"));
    assert_int_equal(dial.round, GUEST_ROUND_PATIENT);
    assert_false(guest_dial_is_hurried(&dial));
    assert_false(guest_dial_on_failure(&dial, false, "timed out"));
}
