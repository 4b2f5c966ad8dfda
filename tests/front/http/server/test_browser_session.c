// Signing a browser in, and what its cookie may do.
#include "front/entry/login_limiter.h"
#include "http_testbed.h"
#include "testing.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

enum { COOKIE_BYTES = 256 };

static const char *const good = "{\"token\":\"" TESTBED_TOKEN "\"}";

// One request without the token.
static unsigned ask(struct testbed *t, const char *target, const char *headers, const char *body)
{
    char text[1024];
    int length =
        snprintf(text, sizeof text, "%s HTTP/1.1\r\nHost: t\r\n%sContent-Length: %zu\r\n\r\n%s",
                 target, headers, strlen(body), body);
    testbed_send(t, text, (size_t)length);
    testbed_take(t, false);
    return t->status;
}

// The line that sends back what the latest answer set, with what follows the name's first letters.
static void take_cookie(const struct testbed *t, char line[COOKIE_BYTES])
{
    const char *at = strcasestr(t->head, "set-cookie: ");
    assert_non_null(at);
    at += strlen("set-cookie: ");
    snprintf(line, COOKIE_BYTES, "Cookie: other=1; %.*s\r\n", (int)strcspn(at, ";"), at);
}

static void sign_in(struct testbed *t, char line[COOKIE_BYTES])
{
    assert_int_equal(ask(t, "POST /v1/session", "", good), 204);
    take_cookie(t, line);
}

static void use_up_guesses(struct testbed *t)
{
    for (unsigned i = 0; i < LOGIN_BURST; i++) {
        char body[32];
        snprintf(body, sizeof body, "{\"token\":\"guess %u\"}", i);
        ask(t, "POST /v1/session", "", body);
        testbed_expect_error(t, 401, "unauthorized");
    }
}

TEST_WITH(test_browser_session__stands_for_the_token, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    char cookie[COOKIE_BYTES];
    assert_int_equal(ask(t, "GET /v1/session", "", ""), 200);
    assert_string_equal(t->body, "{\"status\":\"success\",\"signed_in\":false}");
    assert_null(strcasestr(t->head, "set-cookie"));
    assert_int_equal(ask(t, "GET /nodes", "", ""), 401);
    sign_in(t, cookie);
    assert_non_null(strstr(t->head, "; Path=/; Max-Age=2592000; HttpOnly; SameSite=Strict\r\n"));
    assert_null(strstr(t->head, TESTBED_TOKEN));
    assert_int_equal(ask(t, "GET /nodes", cookie, ""), 200);
    assert_int_equal(ask(t, "GET /v1/annotations/feed", cookie, ""), 200);
    testbed_connect(t);
    assert_int_equal(ask(t, "GET /v1/session", cookie, ""), 200);
    assert_string_equal(t->body, "{\"status\":\"success\",\"signed_in\":true,"
                                 "\"expires\":\"2020-10-13T12:26:40.000Z\","
                                 "\"name\":\"default\",\"role\":\"admin\","
                                 "\"roaming\":false,\"guest_node\":false}");
}

// A session is worth what its token is, and ends with it.
TEST_WITH(test_browser_session__is_that_of_a_named_token, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    struct cluster_map *map = &t->host.map;
    char cookie[COOKIE_BYTES];
    char from_page[COOKIE_BYTES + 32];
    map->permits[map->permit_count++] = (struct permit){
        .name = "ann.b", .role = ROLE_READ, .sum = sha256_of(slice_of_text("hers"))};
    use_up_guesses(t);
    // Nobody guesses it: it need not wait.
    assert_int_equal(ask(t, "POST /v1/session", "", "{\"token\":\"hers\"}"), 204);
    take_cookie(t, cookie);
    snprintf(from_page, sizeof from_page, "%sX-Brusio-Page: 1\r\n", cookie);
    assert_int_equal(ask(t, "GET /v1/session", cookie, ""), 200);
    assert_non_null(strstr(t->body, "\"name\":\"ann.b\",\"role\":\"read\""));
    assert_int_equal(ask(t, "GET /nodes", cookie, ""), 200);
    ask(t, "PUT /v1/kv/default/a", from_page, "x");
    testbed_expect_error(t, 403, "forbidden");
    // Another token of the same name is not this one.
    map->permits[0].sum.bytes[0]++;
    assert_int_equal(ask(t, "GET /nodes", cookie, ""), 401);
    map->permits[0].sum.bytes[0]--;
    assert_int_equal(ask(t, "GET /nodes", cookie, ""), 200);
    map->permit_count = 0;
    assert_int_equal(ask(t, "GET /nodes", cookie, ""), 401);
}

TEST_WITH(test_browser_session__changes_things_from_the_page_alone, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    char cookie[COOKIE_BYTES];
    char from_page[COOKIE_BYTES + 32];
    sign_in(t, cookie);
    snprintf(from_page, sizeof from_page, "%sX-Brusio-Page: 1\r\n", cookie);
    ask(t, "PUT /v1/kv/default/a", cookie, "x");
    testbed_expect_error(t, 403, "not_from_page");
    ask(t, "POST /fail/1", cookie, "");
    testbed_expect_error(t, 403, "not_from_page");
    assert_int_equal(t->host.request_count, 0);
    assert_int_equal(ask(t, "PUT /v1/kv/default/a", from_page, "x"), 201);
    // Who has the token needs no such header, whatever cookies come with it.
    assert_int_equal(testbed_ask(t, "PUT /v1/kv/default/a", cookie, "y"), 204);
}

TEST_WITH(test_browser_session__ends, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    char cookie[COOKIE_BYTES];
    sign_in(t, cookie);
    t->host.wall_ms = FAKE_WALL_MS + UINT64_C(30) * 24 * 3600 * 1000 - 1000;
    assert_int_equal(ask(t, "GET /nodes", cookie, ""), 200);
    t->host.wall_ms += 1000;
    assert_int_equal(ask(t, "GET /nodes", cookie, ""), 401);
    t->host.wall_ms = FAKE_WALL_MS;
    assert_int_equal(ask(t, "DELETE /v1/session", cookie, ""), 204);
    assert_non_null(strstr(t->head, "=; Path=/; Max-Age=0; HttpOnly; SameSite=Strict\r\n"));
}

TEST_WITH(test_browser_session__a_renewal_stays_secure, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    char cookie[COOKIE_BYTES];
    t->host.map.level = LEVEL_KNOWN;
    assert_int_equal(ask(t, "POST /v1/session", "Origin: https://example.org\r\n", good), 204);
    take_cookie(t, cookie);
    assert_int_equal(ask(t, "GET /v1/session", cookie, ""), 200);
    assert_non_null(strstr(t->head, "; Secure"));
}

TEST_WITH(test_browser_session__from_before_an_upgrade_can_sign_out, testbed_setup,
          testbed_teardown)
{
    struct testbed *t = *state;
    char old[COOKIE_BYTES];
    char renewed[COOKIE_BYTES];
    t->host.map.level = LEVEL_0_7;
    sign_in(t, old);
    assert_null(strchr(strrchr(old, '='), '-'));
    t->host.map.level = LEVEL_0_8;
    assert_int_equal(ask(t, "GET /v1/session", old, ""), 200);
    take_cookie(t, renewed);
    assert_int_equal(ask(t, "DELETE /v1/session", renewed, ""), 204);
    assert_int_equal(ask(t, "GET /nodes", renewed, ""), 401);
    assert_int_equal(ask(t, "GET /nodes", old, ""), 401);
}

TEST_WITH(test_browser_session__never_returns_after_many_sign_outs, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    char cookies[3 * SIGN_OUTS_MAX][COOKIE_BYTES];
    char active[COOKIE_BYTES];
    t->host.map.level = LEVEL_KNOWN;
    sign_in(t, active);
    for (unsigned i = 0; i < 3 * SIGN_OUTS_MAX; i++) {
        t->host.now_us += LOGIN_INTERVAL_US;
        t->host.wall_ms += LOGIN_INTERVAL_US / 1000;
        sign_in(t, cookies[i]);
        assert_int_equal(ask(t, "DELETE /v1/session", cookies[i], ""), 204);
        assert_int_equal(ask(t, "GET /v1/session", active, ""), 200);
        take_cookie(t, active);
        for (unsigned earlier = 0; earlier <= i; earlier++)
            assert_int_equal(ask(t, "GET /nodes", cookies[earlier], ""), 401);
    }
    t->host.wall_ms = FAKE_WALL_MS; // a clock that was wrong locks nobody out
    sign_in(t, active);
    assert_int_equal(ask(t, "GET /nodes", active, ""), 200);
}

TEST_WITH(test_browser_session__cannot_be_made_up, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    char cookie[COOKIE_BYTES];
    sign_in(t, cookie);
    // Each digit of the time and of the code counts.
    for (size_t at = (size_t)(strrchr(cookie, '=') - cookie) + 1; cookie[at] != '\r'; at++) {
        char was = cookie[at];
        cookie[at] = was == '1' ? '2' : '1';
        assert_int_equal(ask(t, "GET /nodes", cookie, ""), 401);
        cookie[at] = was;
    }
    assert_int_equal(ask(t, "GET /nodes", cookie, ""), 200);
    static const char *const odd[] = {
        "", ".", "1", "99999999999999999999.0", "1602592000.", "1602592000", "=", "\"\""};
    for (size_t i = 0; i < sizeof odd / sizeof odd[0]; i++) {
        snprintf(strrchr(cookie, '=') + 1, 64, "%s\r\n", odd[i]);
        assert_int_equal(ask(t, "GET /nodes", cookie, ""), 401);
        sign_in(t, cookie);
    }
    // Another cluster's counts nowhere else, though the token is the same.
    t->host.map.cluster.low++;
    assert_int_equal(ask(t, "GET /nodes", cookie, ""), 401);
}

// A node that was just started must not ask people for the token again.
TEST_WITH(test_browser_session__waits_for_a_node_that_begins, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    char cookie[COOKIE_BYTES];
    sign_in(t, cookie);
    t->host.has_map = false;
    ask(t, "GET /nodes", cookie, "");
    testbed_expect_error(t, 503, "unavailable");
    ask(t, "GET /v1/session", cookie, "");
    testbed_expect_error(t, 503, "unavailable");
    assert_int_equal(ask(t, "GET /nodes", "Cookie: other=1\r\n", ""), 401);
}

TEST_WITH(test_browser_session__slows_guesses_down, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    use_up_guesses(t);
    ask(t, "POST /v1/session", "", good);
    testbed_expect_error(t, 429, "slow_down");
    assert_true(testbed_has_header(t, "Retry-After: 2") || testbed_has_header(t, "Retry-After: 3"));
    assert_int_equal(testbed_ask(t, "GET /nodes", "", NULL), 429);
    t->host.now_us += 2000000;
    assert_int_equal(ask(t, "POST /v1/session", "", good), 204);
}

TEST_WITH(test_browser_session__says_what_is_wrong_with_a_body, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    static const char *const bad[] = {"",
                                      "{}",
                                      "{\"token\":\"\"}",
                                      "{\"token\":1}",
                                      "sesame",
                                      "{\"token\":\"sesame\",\"name\":\"me\"}"};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        ask(t, "POST /v1/session", "", bad[i]);
        testbed_expect_error(t, 400, "invalid");
    }
}
