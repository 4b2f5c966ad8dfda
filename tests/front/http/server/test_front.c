#include "http_testbed.h"
#include "testing.h"

#include <stdlib.h>

static void send_text(struct testbed *testbed, const char *text)
{
    testbed_send(testbed, text, strlen(text));
}

enum { BODY_BYTES = 25000, UPLOADS = 4 };

static struct testbed uploads[UPLOADS]; // too large for the stack

// A body of BODY_BYTES that writes a record.
static char *make_body(void)
{
    char *body = malloc(BODY_BYTES + 1);
    memset(body, ' ', BODY_BYTES);
    body[BODY_BYTES] = 0;
    memcpy(body, "{\"key\":\"a\",\"value\":\"b\"}", 23);
    return body;
}

static void send_head(struct testbed *testbed)
{
    send_text(testbed,
              "POST /write HTTP/1.1\r\nHost: t\r\n" TESTBED_AUTH "Content-Length: 25000\r\n\r\n");
}

// Sends a whole request after others have sent `bytes` each. Unfinished bodies may take 80 KiB, and
// one more has the overdraft.
static void send_behind_uploads(struct testbed *t, size_t bytes)
{
    char *body = make_body();
    testbed_open_others(t, uploads, UPLOADS);
    for (int i = 0; i < UPLOADS; i++) {
        send_head(&uploads[i]);
        testbed_send(&uploads[i], body, bytes);
        testbed_settle(t);
    }
    send_head(t);
    testbed_send(t, body, BODY_BYTES);
    testbed_settle(t);
    free(body);
}

static void finish_uploads(void)
{
    for (int i = 0; i < UPLOADS; i++)
        testbed_send(&uploads[i], " ", 1);
    for (int i = 0; i < UPLOADS; i++) {
        testbed_take(&uploads[i], false);
        assert_int_equal(uploads[i].status, 200);
    }
}

TEST_WITH(test_front__an_upload_counts_with_the_bytes_that_have_arrived, testbed_setup,
          testbed_teardown)
{
    struct testbed *t = *state;
    send_behind_uploads(t, BODY_BYTES * 3 / 4);
    assert_int_equal(t->host.request_count, 1);
    testbed_close_others(t, uploads, UPLOADS);
}

TEST_WITH(test_front__leaves_bodies_unread_until_there_is_memory, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    send_behind_uploads(t, BODY_BYTES - 1);
    assert_int_equal(t->host.request_count, 0);
    // What is small does not wait behind it.
    struct testbed small;
    testbed_open_others(t, &small, 1);
    assert_int_equal(testbed_ask(&small, "POST /write", "", "{\"key\":\"c\",\"value\":\"d\"}"),
                     200);
    assert_int_equal(t->host.request_count, 1);
    finish_uploads();
    testbed_take(t, false);
    assert_int_equal(t->status, 200);
    assert_int_equal(t->host.request_count, UPLOADS + 2);
    testbed_close_others(t, uploads, UPLOADS);
    testbed_close_others(t, &small, 1);
}

TEST_WITH(test_front__says_that_it_is_busy_when_there_is_no_room_for_long, testbed_setup,
          testbed_teardown)
{
    struct testbed *t = *state;
    send_behind_uploads(t, BODY_BYTES - 1);
    t->host.now_us += 500 * 1000; // half of the time that a request may take
    http_server_run(t->server);
    testbed_take(t, false);
    testbed_expect_error(t, 503, "busy");
    assert_true(testbed_has_header(t, "Retry-After: 1"));
    assert_int_equal(t->host.request_count, 0);
    // The connection goes on, and the others were not disturbed.
    assert_int_equal(testbed_ask(t, "POST /write", "", "{\"key\":\"c\",\"value\":\"d\"}"), 200);
    finish_uploads();
    testbed_close_others(t, uploads, UPLOADS);
}

TEST_WITH(test_front__gives_the_host_so_much_at_once, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    enum { OTHERS = 3 };
    static struct testbed others[OTHERS]; // too large for the stack
    char *body = make_body();
    t->host.holds = true;
    testbed_open_others(t, others, OTHERS);
    for (int i = 0; i < OTHERS; i++) {
        send_head(&others[i]);
        testbed_send(&others[i], body, BODY_BYTES);
        testbed_settle(t);
    }
    assert_int_equal(t->host.held_count, 1);
    // Also when the one who asked has left.
    testbed_connect(&others[0]);
    testbed_settle(t);
    assert_int_equal(t->host.held_count, 1);
    // What is small gets through.
    t->host.holds = false;
    assert_int_equal(testbed_ask(t, "POST /write", "", "{\"key\":\"a\",\"value\":\"b\"}"), 200);
    assert_int_equal(t->host.request_count, 2);
    fake_host_release(&t->host, &(struct reply){.error = ERR_OK});
    for (int i = 1; i < OTHERS; i++) {
        testbed_take(&others[i], false);
        assert_int_equal(others[i].status, 200);
    }
    assert_int_equal(t->host.request_count, 4);
    free(body);
    testbed_close_others(t, others, OTHERS);
}

TEST_WITH(test_front__reserves_no_more_than_came_without_a_length, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    static const char head[] = "POST /write HTTP/1.1\r\nHost: t\r\n" TESTBED_AUTH
                               "Transfer-Encoding: chunked\r\n\r\n61a8\r\n";
    char *body = make_body();
    for (int i = 0; i < 3; i++) {
        testbed_send(t, head, sizeof head - 1);
        testbed_send(t, body, BODY_BYTES);
        send_text(t, "\r\n0\r\n\r\n");
        testbed_take(t, false);
        assert_int_equal(t->status, 200);
    }
    free(body);
}

TEST_WITH(test_front__drops_answers_that_there_is_no_room_for, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    enum { BYTES = 50000, OTHERS = 2 };
    static struct testbed others[OTHERS]; // too large for the stack
    char *value = calloc(1, BYTES);
    t->host.holds = true;
    testbed_open_others(t, others, OTHERS);
    for (int i = 0; i < OTHERS; i++) {
        send_text(&others[i], "GET /v1/kv/default/a HTTP/1.1\r\nHost: t\r\n" TESTBED_AUTH "\r\n");
        testbed_settle(t);
    }
    assert_int_equal(t->host.held_count, OTHERS);
    fake_host_release(
        &t->host, &(struct reply){.value = slice_of(value, BYTES), .stamp = stamp_make(1, 1, 1)});
    testbed_take(&others[0], false);
    assert_int_equal(others[0].status, 200);
    assert_int_equal(others[0].body_bytes, BYTES);
    testbed_take(&others[1], false);
    testbed_expect_error(&others[1], 503, "busy");
    assert_true(testbed_has_header(&others[1], "Retry-After: 1"));
    assert_null(strstr(others[1].head, "ETag"));
    testbed_close_others(t, others, OTHERS);
    free(value);
}
