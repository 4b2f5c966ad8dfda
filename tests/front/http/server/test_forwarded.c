// The X-Forwarded-* headers: how they are parsed, and when the server accepts them.
#include "front/entry/login_limiter.h"
#include "front/http/server/forwarded.h"
#include "http_testbed.h"
#include "testing.h"

#include <arpa/inet.h>
#include <stdio.h>

#define TLS_AND_PREFIX "X-Forwarded-Proto: https\r\nX-Forwarded-Prefix: /brusio/\r\n"

static struct trusted_proxies proxies_of(const char *list)
{
    struct trusted_proxies proxies = {0};
    struct errmsg detail;
    assert_int_equal(trusted_proxies_add(&proxies, list, &detail), ERR_OK);
    return proxies;
}

TEST(test_forwarded__client_is_the_rightmost_untrusted_address)
{
    static const char *const cases[][2] = {
        {"192.0.2.1", "192.0.2.1"},
        {"198.51.100.1, 192.0.2.1", "192.0.2.1"},
        {"198.51.100.1,192.0.2.1 ,\t10.0.0.1, fd00::1", "192.0.2.1"},
        {"10.0.0.1, 192.0.2.1", "192.0.2.1"},
        {"10.0.0.1, 10.0.0.2", "10.0.0.1"},
        {"192.0.2.1:4711, 10.0.0.1:80", "192.0.2.1"},
        {"[2001:db8::1]:4711", "2001:db8::1"},
        {"2001:db8::1:80", "2001:db8::1:80"},
        {"::1", "::1"},
        {"::ffff:192.0.2.1", "192.0.2.1"},
        {",192.0.2.1,,", "192.0.2.1"},
        {"\"forged, 192.0.2.1", "192.0.2.1"},
        {"198.51.100.1, unknown, 10.0.0.1", "10.0.0.1"},
        {"198.51.100.1, unknown", "none"},
        {"192.0.2.1:", "none"},
        {"", "none"},
    };
    struct trusted_proxies proxies = proxies_of("10.0.0.0/8, fd00::/8");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct forwarded_for parsed = {.proxies = &proxies};
        char client[INET6_ADDRSTRLEN] = "none";
        forwarded_for_read(&parsed, slice_of_text(cases[i][0]));
        if (parsed.has_client)
            inet_ntop(parsed.client.any.sa_family, ip_address_bytes(&parsed.client).bytes, client,
                      sizeof client);
        assert_string_equal(client, cases[i][1]);
    }
}

TEST(test_forwarded__scheme_is_the_first_entry)
{
    assert_true(forwarded_is_https(slice_of_text("HTTPS")));
    assert_true(forwarded_is_https(slice_of_text("https, http")));
    assert_false(forwarded_is_https(slice_of_text("http, https")));
    assert_false(forwarded_is_https(slice_of_text("httpsx")));
    assert_false(forwarded_is_https(slice_of(NULL, 0)));
}

TEST(test_forwarded__prefix_is_a_safe_path)
{
    static const char *const cases[][2] = {
        {"/a", "/a"}, {" /a/b%20c// ", "/a/b%20c"},    {"/", "/"}, {"", "/"},
        {"a", "/"},   {"/a; Domain=example.org", "/"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_true(
            slice_equal(forwarded_prefix(slice_of_text(cases[i][0])), slice_of_text(cases[i][1])));
    char path[FORWARDED_PREFIX_BYTES_MAX + 1];
    memset(path, 'a', sizeof path);
    path[0] = '/';
    assert_int_equal(forwarded_prefix(slice_of(path, sizeof path - 1)).length, sizeof path - 1);
    assert_int_equal(forwarded_prefix(slice_of(path, sizeof path)).length, 1);
}

static void trust(struct testbed *t, const char *list)
{
    struct trusted_proxies proxies = proxies_of(list);
    http_server_set_proxies(t->server, &proxies);
}

static unsigned sign_in(struct testbed *t, const char *headers)
{
    return testbed_ask(t, "POST /v1/session", headers, "{\"token\":\"" TESTBED_TOKEN "\"}");
}

// Each attempt forges another address to the left of the real one.
static void exhaust_login_attempts(struct testbed *t, const char *client)
{
    for (unsigned i = 0; i < LOGIN_BURST; i++) {
        char headers[128];
        char body[32];
        snprintf(body, sizeof body, "{\"token\":\"guess %u\"}", i);
        snprintf(headers, sizeof headers,
                 "X-Forwarded-For: 198.51.100.%u\r\nx-forwarded-for: %s\r\n", i, client);
        assert_int_equal(testbed_ask(t, "POST /v1/session", headers, body), 401);
    }
}

TEST_WITH(test_forwarded__logins_are_limited_per_client, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    trust(t, "127.0.0.1");
    exhaust_login_attempts(t, "192.0.2.1");
    assert_int_equal(sign_in(t, "X-Forwarded-For: 192.0.2.1\r\n"), 429);
    assert_int_equal(sign_in(t, "X-Forwarded-For: 192.0.2.2\r\n"), 204);
    assert_int_equal(sign_in(t, ""), 204);
}

TEST_WITH(test_forwarded__cookie_follows_scheme_and_prefix, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    trust(t, "127.0.0.0/8");
    assert_int_equal(sign_in(t, TLS_AND_PREFIX), 204);
    assert_non_null(strstr(t->head, "; Path=/brusio;"));
    assert_non_null(strstr(t->head, "; Secure"));
    assert_int_equal(testbed_ask(t, "DELETE /v1/session", TLS_AND_PREFIX, NULL), 204);
    assert_non_null(strstr(t->head, "=; Path=/brusio; Max-Age=0;"));
    assert_int_equal(sign_in(t, "X-Forwarded-Proto: http\r\n"), 204);
    assert_non_null(strstr(t->head, "; Path=/;"));
    assert_null(strstr(t->head, "; Secure"));
}

TEST_WITH(test_forwarded__cookie_is_secure_behind_any_proxy, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    assert_int_equal(sign_in(t, "X-Forwarded-Proto: https\r\n"), 204);
    assert_non_null(strstr(t->head, "; Secure"));
    assert_int_equal(sign_in(t, "Origin: https://example.org\r\n"), 204);
    assert_non_null(strstr(t->head, "; Secure"));
    assert_int_equal(sign_in(t, "Origin: http://example.org\r\n"), 204);
    assert_null(strstr(t->head, "; Secure"));
}

TEST_WITH(test_forwarded__is_ignored_from_other_peers, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    trust(t, "127.0.0.2");
    assert_int_equal(sign_in(t, TLS_AND_PREFIX), 204);
    assert_non_null(strstr(t->head, "; Path=/;"));
    exhaust_login_attempts(t, "192.0.2.1");
    assert_int_equal(sign_in(t, "X-Forwarded-For: 192.0.2.2\r\n"), 429);
}
