#include "http_testbed.h"
#include "testing.h"

#include <stdio.h>

static const char PUT[] = "PUT /v1/kv/default/a";
static const char GET[] = "GET /v1/kv/default/a";

// The tag of the latest answer, in its quotes.
static void take_tag(const struct testbed *t, char tag[64])
{
    const char *line = strstr(t->head, "\r\nETag: ");
    assert_non_null(line);
    snprintf(tag, 64, "%.*s", (int)strcspn(line + 8, "\r"), line + 8);
}

static unsigned ask(struct testbed *t, const char *target, const char *format, const char *tag)
{
    char headers[512];
    snprintf(headers, sizeof headers, format, tag);
    return testbed_ask(t, target, headers, target[0] == 'P' ? "new" : NULL);
}

TEST_WITH(test_conditions__a_write_takes_any_list, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    char tag[64];
    static const char *const holding[] = {
        "If-Match: \"1-1\", %s\r\n",           "If-Match: \"a,b\",,%s ,\r\n",
        "If-Match: \"x\"\r\nif-match: %s\r\n", "If-None-Match: \"1-1\", \"x\"\r\nIf-Match: %s\r\n",
        "If-None-Match: \"1-1\"\r\n",          "If-Match: *\r\nIf-None-Match: W/\"1-1\"\r\n"};
    static const char *const failing[] = {"If-Match: W/%s\r\n",
                                          "If-Match: \"1-1\", \"1-2\"\r\n",
                                          "If-Match: \"foreign\"\r\n",
                                          "If-Match: \"\"\r\n",
                                          "If-None-Match: %s\r\n",
                                          "If-None-Match: \"x\", W/%s\r\n",
                                          "If-None-Match: \"x\"\r\nIf-None-Match: %s\r\n",
                                          "If-Match: *\r\nIf-None-Match: *\r\n"};
    assert_int_equal(testbed_ask(t, PUT, "", "old"), 201);
    for (size_t i = 0; i < sizeof holding / sizeof holding[0]; i++) {
        take_tag(t, tag);
        assert_int_equal(ask(t, PUT, holding[i], tag), 204);
    }
    take_tag(t, tag);
    struct stamp before = t->host.records[0].stamp;
    for (size_t i = 0; i < sizeof failing / sizeof failing[0]; i++) {
        char present[64];
        ask(t, PUT, failing[i], tag);
        testbed_expect_error(t, 412, "mismatch");
        take_tag(t, present);
        assert_string_equal(present, tag);
        ask(t, "DELETE /v1/kv/default/a", failing[i], tag);
        testbed_expect_error(t, 412, "mismatch");
    }
    assert_int_equal(stamp_compare(t->host.records[0].stamp, before), 0);
    assert_int_equal(ask(t, "DELETE /v1/kv/default/a", "If-Match: \"1-1\", %s\r\n", tag), 204);
}

TEST_WITH(test_conditions__quotes_that_a_shell_ate_are_no_matter, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    char tag[64];
    assert_int_equal(testbed_ask(t, PUT, "", "old"), 201);
    take_tag(t, tag);
    tag[strlen(tag) - 1] = 0;
    assert_int_equal(ask(t, PUT, "If-Match: %s\r\n", tag + 1), 204);
    assert_int_equal(ask(t, PUT, "If-Match: %s\r\n", tag + 1), 412);
}

TEST_WITH(test_conditions__what_cannot_be_read_is_refused, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    static const char *const bad[] = {"", "\"1-1", "*, \"1-1\"", "\"1-1\"\"1-2\"", "1-1\"", ","};
    unsigned before = t->host.request_count;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        ask(t, PUT, "If-Match: %s\r\n", bad[i]);
        testbed_expect_error(t, 400, "invalid");
        ask(t, GET, "If-None-Match: %s\r\n", bad[i]);
        testbed_expect_error(t, 400, "invalid");
    }
    assert_int_equal(t->host.request_count, before);
}

TEST_WITH(test_conditions__a_read_has_them_too, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    char tag[64];
    assert_int_equal(ask(t, GET, "If-Match: *\r\n", ""), 404);
    assert_int_equal(testbed_ask(t, PUT, "", "old"), 201);
    take_tag(t, tag);
    assert_int_equal(ask(t, GET, "If-Match: \"x\", %s\r\n", tag), 200);
    assert_int_equal(ask(t, GET, "If-Match: *\r\n", tag), 200);
    ask(t, GET, "If-Match: \"x\"\r\n", tag);
    testbed_expect_error(t, 412, "mismatch");
    ask(t, GET, "If-Match: W/%s\r\n", tag);
    testbed_expect_error(t, 412, "mismatch");
    assert_int_equal(ask(t, GET, "If-None-Match: \"x\"\r\n", tag), 200);
}

// Its Content-Length is that of the 200, or absent, and no body follows.
TEST_WITH(test_conditions__a_304_says_no_false_length, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    char tag[64];
    assert_int_equal(testbed_ask(t, PUT, "", "three"), 201);
    take_tag(t, tag);
    char request[512];
    snprintf(request, sizeof request,
             "%s HTTP/1.1\r\nHost: t\r\n" TESTBED_AUTH "If-None-Match: \"x\", W/%s\r\n\r\n", GET,
             tag);
    testbed_send(t, request, strlen(request));
    testbed_take(t, true);
    assert_int_equal(t->status, 304);
    assert_true(testbed_has_header(t, "Content-Length: 5"));
    assert_int_equal(testbed_ask(t, "GET /livez", "", NULL), 200);
}

static void send_put(struct testbed *t, const char *headers)
{
    char text[512];
    snprintf(text, sizeof text,
             "%s HTTP/1.1\r\nHost: t\r\n" TESTBED_AUTH "%sContent-Length: 3\r\n\r\nnew", PUT,
             headers);
    t->host.holds = true;
    testbed_send(t, text, strlen(text));
    testbed_settle(t);
}

static void release(struct testbed *t, const struct reply *reply)
{
    fake_host_release(&t->host, reply);
    testbed_settle(t);
}

TEST_WITH(test_conditions__a_write_looks_again_when_the_key_has_moved, testbed_setup,
          testbed_teardown)
{
    struct testbed *t = *state;
    struct stamp first = {.counter = 5, .id = 1};
    struct stamp second = {.counter = 6, .id = 1};
    send_put(t, "If-Match: \"5-1\", \"6-1\"\r\n");
    assert_int_equal(t->host.last.kind, REQUEST_READ);
    release(t, &(struct reply){.stamp = first, .value = slice_of_text("old")});
    assert_int_equal(t->host.last.kind, REQUEST_PUT);
    assert_int_equal(t->host.last.item.condition, CONDITION_STAMP);
    assert_int_equal(stamp_compare(t->host.last.item.expected, first), 0);
    assert_int_equal(t->host.last_value_bytes, 3);
    release(t, &(struct reply){.error = ERR_MISMATCH, .stamp = second});
    assert_int_equal(t->host.last.kind, REQUEST_READ);
    release(t, &(struct reply){.stamp = second});
    assert_int_equal(stamp_compare(t->host.last.item.expected, second), 0);
    assert_int_equal(t->host.last_value_bytes, 3);
    release(t, &(struct reply){.stamp = {.counter = 7, .id = 1}, .existed = true});
    testbed_take(t, false);
    assert_int_equal(t->status, 204);
    // Gone meanwhile: no tag names it any more.
    send_put(t, "If-Match: \"5-1\", \"6-1\"\r\n");
    release(t, &(struct reply){.stamp = second});
    release(t, &(struct reply){.error = ERR_MISMATCH});
    release(t, &(struct reply){.error = ERR_NOT_FOUND});
    testbed_take(t, false);
    testbed_expect_error(t, 412, "mismatch");
}

TEST_WITH(test_conditions__a_write_that_never_comes_to_it_says_so, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    send_put(t, "If-None-Match: \"1-1\"\r\n");
    unsigned rounds = 0;
    for (; t->host.held_count > 0 && rounds < 100; rounds++) {
        bool reads = t->host.last.kind == REQUEST_READ;
        struct stamp stamp = {.counter = 5 + rounds, .id = 1};
        release(t, &(struct reply){.error = reads ? ERR_OK : ERR_MISMATCH, .stamp = stamp});
    }
    assert_true(rounds > 2 && rounds < 100);
    testbed_take(t, false);
    testbed_expect_error(t, 503, "retry");
}

// Repeated after it was done, its condition holds no more; the host knows what became of it.
TEST_WITH(test_conditions__a_repeated_write_is_answered_as_it_was, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    struct stamp stamp = {.counter = 9, .id = 1};
    send_put(t, "If-Match: \"5-1\", \"6-1\"\r\n"
                "Idempotency-Key: 0123456789abcdef0123456789abcdef\r\n");
    release(t, &(struct reply){.stamp = stamp});
    assert_int_equal(t->host.last.kind, REQUEST_PUT);
    assert_true(t->host.last.item.operation.high != 0);
    assert_int_equal(t->host.last.item.condition, CONDITION_STAMP);
    assert_true(t->host.last.item.expected.counter == UINT64_MAX);
    release(t, &(struct reply){.stamp = stamp, .existed = true});
    testbed_take(t, false);
    assert_int_equal(t->status, 204);
}
