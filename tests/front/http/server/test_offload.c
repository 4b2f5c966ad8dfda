// Large JSON, which is read and written beside the loop.

#include "base/check.h"
#include "front/http/server/offload.h"
#include "http_testbed.h"
#include "testing.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { ESCAPES = 200000, HEAD_BYTES = 200 };

static int setup(void **state)
{
    struct testbed *t = memory_zeroed(1, sizeof *t);
    testbed_open_large(t);
    *state = t;
    return 0;
}

// A /write of a value of ESCAPES letters, each written with six characters; `end` ends the body.
static char *large_write(size_t *length, const char *end)
{
    static const char start[] = "{\"key\":\"large\",\"value\":\"";
    size_t body_bytes = sizeof start - 1 + 6 * ESCAPES + strlen(end);
    char *text = memory_new(HEAD_BYTES + body_bytes + 1);
    int head =
        snprintf(text, HEAD_BYTES,
                 "POST /write HTTP/1.1\r\nHost: t\r\n" TESTBED_AUTH "Content-Length: %zu\r\n\r\n%s",
                 body_bytes, start);
    assert_true(head > 0 && head < HEAD_BYTES);
    char *at = text + head;
    for (int i = 0; i < ESCAPES; i++, at += 6)
        memcpy(at, "\\u0061", 6);
    memcpy(at, end, strlen(end) + 1);
    *length = (size_t)(at - text) + strlen(end);
    return text;
}

TEST_WITH(test_offload__large_records_are_written_and_read, setup, testbed_teardown)
{
    struct testbed *t = *state;
    size_t length;
    char *text = large_write(&length, "\"}");
    testbed_send(t, text, length);
    testbed_take(t, false);
    assert_int_equal(t->status, 200);
    assert_int_equal(t->host.last_value_bytes, ESCAPES);
    assert_int_equal(testbed_ask(t, "GET /read/large", "", NULL), 200);
    static const char wanted[] = "{\"status\":\"success\",\"key\":\"large\",\"value\":\"aaaa";
    assert_memory_equal(t->body, wanted, sizeof wanted - 1);
    assert_non_null(strstr(t->body, "aaaa\",\"message\":\"the key was found\"}"));
    free(text);
}

TEST_WITH(test_offload__faults_are_told_as_of_small_ones, setup, testbed_teardown)
{
    struct testbed *t = *state;
    size_t length;
    char *text = large_write(&length, "\"]");
    testbed_send(t, text, length);
    testbed_take(t, false);
    testbed_expect_error(t, 400, "invalid");
    assert_int_equal(t->host.request_count, 0);
    free(text);
}

// Whoever asks little is answered before the worker is done: nothing collects its work here.
TEST_WITH(test_offload__others_do_not_wait, setup, testbed_teardown)
{
    struct testbed *t = *state;
    struct testbed other;
    size_t length;
    char *text = large_write(&length, "\"}");
    testbed_open_others(t, &other, 1);
    testbed_send(&other, text, length);
    assert_int_equal(testbed_ask(t, "PUT /v1/kv/default/small", "", "1"), 201);
    testbed_take(&other, false);
    assert_int_equal(other.status, 200);
    assert_int_equal(t->host.last_value_bytes, ESCAPES);
    testbed_close_others(t, &other, 1);
    free(text);
}

// The client is gone, or the server ends, while the worker reads.
TEST_WITH(test_offload__nothing_is_done_for_who_has_gone, setup, testbed_teardown)
{
    struct testbed *t = *state;
    struct testbed others[2];
    size_t length;
    char *text = large_write(&length, "\"}");
    testbed_open_others(t, others, 2);
    testbed_send(&others[0], text, length);
    http_server_run(t->server);
    testbed_close_others(t, others, 1);
    assert_int_equal(testbed_ask(t, "GET /v1/kv/default/none", "", NULL), 404);
    testbed_send(&others[1], text, length);
    http_server_run(t->server);
    close(others[1].fd);
    buf_release(&others[1].in);
    free(text);
}
