// The page at /: who gets it, and what a browser is told about it.
#include "front/http/admin/page.h"
#include "http_testbed.h"
#include "testing.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

// All of it together: what somebody on a telephone waits for.
enum { PAGE_BYTES_MAX = 470 * 1000 };

#define BROWSER "Accept: text/html,application/xhtml+xml;q=0.9,*/*;q=0.8\r\n"

// One request without the token.
static unsigned ask(struct testbed *t, const char *target, const char *headers)
{
    char text[1024];
    int length = snprintf(text, sizeof text, "%s HTTP/1.1\r\nHost: t\r\n%s\r\n", target, headers);
    testbed_send(t, text, (size_t)length);
    testbed_take(t, false);
    return t->status;
}

TEST_WITH(test_page__is_there_for_browsers, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    assert_int_equal(ask(t, "GET /", BROWSER), 200);
    assert_true(testbed_has_header(t, "Content-Type: text/html; charset=utf-8"));
    assert_non_null(strcasestr(t->head, "content-security-policy: default-src 'none'; "));
    assert_memory_equal(t->body, "<!doctype html>", 15);
    assert_int_equal(ask(t, "GET /page/main.js", ""), 200);
    assert_true(testbed_has_header(t, "Content-Type: text/javascript; charset=utf-8"));
    assert_int_equal(ask(t, "GET /page/vendor/preact.js", ""), 200);
    assert_int_equal(ask(t, "GET /service-worker.js", ""), 200);
    assert_non_null(strstr(t->body, "\"main.js\":\""));
}

// What they got before there was a page.
TEST_WITH(test_page__changes_nothing_for_others, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    assert_int_equal(ask(t, "GET /", ""), 401);
    assert_int_equal(ask(t, "GET /", "Accept: */*\r\n"), 401);
    assert_int_equal(testbed_ask(t, "GET /", "Accept: application/json\r\n", NULL), 404);
    assert_int_equal(testbed_ask(t, "GET /nothing", BROWSER, NULL), 404);
}

TEST_WITH(test_page__has_no_other_files, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    static const char *const names[] = {"nothing", "../http/page.c", "%2e%2e/http/page.c",
                                        "embed.cmake", "main.js/"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char target[64];
        snprintf(target, sizeof target, "GET /page/%s", names[i]);
        assert_int_equal(ask(t, target, ""), 404);
    }
}

TEST_WITH(test_page__is_packed_for_whoever_unpacks, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    assert_int_equal(ask(t, "GET /page/main.js", ""), 200);
    assert_null(strcasestr(t->head, "content-encoding"));
    size_t plain_bytes = t->body_bytes;
    assert_int_equal(ask(t, "GET /page/main.js", "Accept-Encoding: gzip, br\r\n"), 200);
    assert_true(testbed_has_header(t, "Content-Encoding: gzip"));
    assert_memory_equal(t->body, "\x1f\x8b", 2);
    assert_true(t->body_bytes < plain_bytes);
}

TEST_WITH(test_page__is_not_sent_again, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    assert_int_equal(ask(t, "GET /page/main.js", ""), 200);
    const char *tag = strcasestr(t->head, "etag: ");
    assert_non_null(tag);
    char headers[256];
    snprintf(headers, sizeof headers, "If-None-Match: %.*s\r\n", (int)strcspn(tag + 6, "\r"),
             tag + 6);
    char packed[320];
    snprintf(packed, sizeof packed, "%sAccept-Encoding: gzip\r\n", headers);
    assert_int_equal(ask(t, "GET /page/main.js", packed), 200); // those are other bytes
    assert_int_equal(ask(t, "GET /page/main.js", headers), 304);
}

TEST(test_page__is_small)
{
    size_t bytes = 0;
    for (size_t i = 0; i < page_files_count; i++)
        bytes += page_files[i].plain.length;
    assert_in_range(bytes, 1, PAGE_BYTES_MAX);
}
