#include "http_testbed.h"
#include "testing.h"

#include <stdio.h>
#include <sys/socket.h>

static void send_text(struct testbed *t, const char *text)
{
    testbed_send(t, text, strlen(text));
}

TEST_WITH(test_framing__a_length_that_is_said_twice_is_refused, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    static const char *const twice[] = {"Content-Length: 3\r\nContent-Length: 5\r\n",
                                        "Content-Length: 3\r\ncontent-length: 3\r\n",
                                        "Content-Length: 3\r\nTransfer-Encoding: chunked\r\n",
                                        "Transfer-Encoding: chunked\r\nContent-Length: 3\r\n"};
    for (size_t i = 0; i < sizeof twice / sizeof twice[0]; i++) {
        send_text(t, "PUT /v1/kv/default/a HTTP/1.1\r\nHost: t\r\n" TESTBED_AUTH);
        send_text(t, twice[i]);
        send_text(t, "\r\n");
        testbed_take(t, false);
        // libmicrohttpd 1.0 refuses some of these requests itself, with an HTML body.
        assert_int_equal(t->status, 400);
        assert_true(testbed_has_header(t, "Connection: close"));
        testbed_connect(t);
    }
    send_text(t, "PUT /v1/kv/default/a HTTP/1.1\r\nHost: t\r\n" TESTBED_AUTH
                 "Transfer-Encoding: gzip, chunked\r\n\r\n");
    testbed_take(t, false);
    assert_true(t->status == 501 || t->status == 400);
    assert_int_equal(t->host.request_count, 0);
}

TEST_WITH(test_framing__who_has_said_all_gets_the_answer, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    t->host.holds = true;
    send_text(t, "PUT /v1/kv/default/a HTTP/1.1\r\nHost: t\r\n" TESTBED_AUTH
                 "Content-Length: 3\r\n\r\nabc");
    assert_int_equal(shutdown(t->fd, SHUT_WR), 0);
    testbed_settle(t);
    assert_int_equal(t->host.held_count, 1);
    for (int i = 0; i < 10; i++) { // it is not taken for one that has gone
        t->host.now_us += 100000;
        testbed_settle(t);
    }
    fake_host_release(&t->host, &(struct reply){.stamp = {.counter = 5, .id = 1}});
    testbed_take(t, false);
    assert_int_equal(t->status, 201);
}

TEST_WITH(test_framing__a_browser_may_bring_a_hundred_cookies, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    struct buf headers;
    buf_init(&headers, 16 << 10);
    buf_append_format(&headers, "Cookie: ");
    for (int i = 0; i < 100; i++)
        buf_append_format(&headers, "%scookie-%03d=%064d", i > 0 ? "; " : "", i, i);
    buf_append_format(&headers, "\r\n");
    buf_append_u8(&headers, 0);
    assert_int_equal(testbed_ask(t, "GET /nodes", (const char *)headers.bytes, NULL), 200);
    buf_release(&headers);
}

TEST_WITH(test_framing__answers_have_a_date, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    assert_int_equal(testbed_ask(t, "GET /livez", "", NULL), 200);
    const char *date = strstr(t->head, "\r\nDate: ");
    assert_non_null(date);
    assert_memory_equal(strchr(date + 2, '\r') - 4, " GMT", 4);
}

TEST_WITH(test_framing__a_path_may_come_with_its_host, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    assert_int_equal(testbed_ask(t, "PUT http://test:80/v1/kv/default/a?x=1", "", "abc"), 201);
    assert_int_equal(testbed_ask(t, "GET HTTP://test/v1/kv/default/a", "", NULL), 200);
    assert_int_equal(testbed_ask(t, "GET http://test", "", NULL), 404);
}

TEST_WITH(test_framing__json_with_a_coding_is_refused, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    testbed_ask(t, "POST /write", "Content-Encoding: gzip\r\n", "\x1f\x8b");
    testbed_expect_error(t, 415, "unsupported");
    assert_int_equal(testbed_ask(t, "PUT /v1/kv/default/a", "Content-Encoding: gzip\r\n", "x"),
                     201);
    assert_int_equal(testbed_ask(t, "POST /write", "Content-Encoding: identity\r\n",
                                 "{\"key\":\"a\",\"value\":\"b\"}"),
                     200);
}

TEST_WITH(test_framing__no_change_passes_over_a_condition, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    testbed_ask(t, "POST /fail/1", "If-Match: \"1-1\"\r\n", NULL);
    testbed_expect_error(t, 412, "mismatch");
    testbed_ask(t, "PUT /v1/lease", "If-None-Match: *\r\n", "{\"lease_ms\":1000}");
    testbed_expect_error(t, 412, "mismatch");
    assert_int_equal(t->host.request_count, 0);
    assert_int_equal(testbed_ask(t, "GET /v1/lease", "If-None-Match: \"1-1\"\r\n", NULL), 200);
}
