// Named tokens over HTTP, and the role that each route requires.
#include "app/annotations/http/annotation_routes.h"
#include "front/http/routes.h"
#include "stream_reader.h"
#include "testing.h"

#include <stdio.h>

// Creates a token and returns its text.
static void make(struct testbed *t, const char *fields, char token[64])
{
    static const char before[] = "\"token\":\"";
    assert_int_equal(testbed_ask(t, "POST /v1/tokens", "", fields), 201);
    const char *at = strstr(t->body, before);
    assert_non_null(at);
    assert_int_equal(sscanf(at + sizeof before - 1, "%63[a-z0-9_]", token), 1);
}

// Sends one request with the given token.
static unsigned ask(struct testbed *t, const char *token, const char *target, const char *body)
{
    char text[1024];
    int length = snprintf(text, sizeof text,
                          "%s HTTP/1.1\r\nHost: t\r\nAuthorization: Bearer %s\r\n"
                          "Content-Length: %zu\r\n\r\n%s",
                          target, token, strlen(body), body);
    testbed_send(t, text, (size_t)length);
    testbed_take(t, false);
    return t->status;
}

TEST(test_permits__every_route_that_changes_something_names_a_role)
{
    const struct routes *const lists[] = {&server_routes, &annotation_routes};
    for (int list = 0; list < 2; list++) {
        for (size_t i = 0; i < lists[list]->count; i++) {
            const struct route *route = &lists[list]->items[i];
            bool changes = false;
            for (int method = METHOD_PUT; method < METHOD_COUNT; method++)
                changes |= route->handlers[method] != NULL;
            assert_int_equal(route->changer != ROLE_NONE, changes && !route->open);
        }
    }
}

TEST_WITH(test_permits__are_shown_once, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    char token[64];
    make(t,
         "{\"name\":\"app\",\"role\":\"write\",\"keyspaces\":[\"default\",\"diary\"],"
         "\"prefix\":\"a\"}",
         token);
    assert_int_equal(strlen(token), 47);
    assert_int_equal(testbed_ask(t, "GET /v1/tokens", "", NULL), 200);
    assert_string_equal(t->body,
                        "{\"status\":\"success\",\"tokens\":[{\"name\":\"app\",\"role\":\"write\","
                        "\"made\":\"2020-09-13T12:26:40.123Z\","
                        "\"keyspaces\":[\"default\",\"diary\"],\"prefix\":\"a\"}],"
                        "\"passwords\":false}");
    assert_int_equal(ask(t, token, "PUT /v1/kv/default/a1", "x"), 201);
    assert_int_equal(testbed_ask(t, "DELETE /v1/tokens/app", "", NULL), 204);
    assert_int_equal(ask(t, token, "PUT /v1/kv/default/a1", "x"), 401);
    testbed_ask(t, "DELETE /v1/tokens/app", "", NULL);
    testbed_expect_error(t, 404, "not_found");
}

TEST_WITH(test_permits__report_invalid_fields, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    static const char *const bad[] = {
        "{}",
        "{\"name\":\"app\"}",
        "{\"name\":\"default\",\"role\":\"read\"}",
        "{\"name\":\"app\",\"role\":\"reader\"}",
        "{\"name\":\"app\",\"role\":\"read\",\"keyspaces\":[]}",
        "{\"name\":\"app\",\"role\":\"read\",\"keyspaces\":\"default\"}",
        "{\"name\":\"app\",\"role\":\"read\",\"prefix\":\"\"}",
        "{\"name\":\"app\",\"role\":\"admin\",\"prefix\":\"a\"}",
        "{\"name\":\"app\",\"role\":\"read\",\"token\":\"mine\"}"};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        testbed_ask(t, "POST /v1/tokens", "", bad[i]);
        testbed_expect_error(t, 400, "invalid");
    }
    testbed_ask(t, "POST /v1/tokens", "",
                "{\"name\":\"app\",\"role\":\"read\",\"keyspaces\":[\"nowhere\"]}");
    testbed_expect_error(t, 404, "not_found");
    assert_int_equal(t->host.request_count, 0);
}

TEST_WITH(test_permits__are_limited_by_their_role, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    static const struct {
        const char *target;
        const char *body;
        const char *needed;
    } cases[] = {{"PUT /v1/kv/default/a", "x", "write"},
                 {"DELETE /v1/kv/default/a", "", "write"},
                 {"POST /write", "{\"key\":\"a\",\"value\":\"1\"}", "write"},
                 {"POST /v1/keyspaces/diary/bundle", "x", "write"},
                 {"POST /fail/1", "", "drill"},
                 {"POST /recover/3", "", "drill"},
                 {"GET /v1/tokens", "", "admin"},
                 {"PUT /v1/lease", "{\"lease_ms\":5000}", "admin"},
                 {"DELETE /v1/nodes/2", "", "admin"},
                 {"POST /v1/keyspaces", "{\"name\":\"new\"}", "admin"}};
    char token[64];
    char message[64];
    make(t, "{\"name\":\"reader\",\"role\":\"read\"}", token);
    unsigned asked = t->host.request_count;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        ask(t, token, cases[i].target, cases[i].body);
        testbed_expect_error(t, 403, "forbidden");
        snprintf(message, sizeof message, "requires a token with the role %s", cases[i].needed);
        assert_non_null(strstr(t->body, message));
    }
    assert_int_equal(t->host.request_count, asked);
    assert_int_equal(ask(t, token, "GET /v1/nodes", ""), 200);
    // An unknown path still returns 404.
    assert_int_equal(ask(t, token, "GET /v1/nothing", ""), 404);
    assert_int_equal(ask(t, token, "PATCH /v1/kv/default/a", ""), 405);
}

TEST_WITH(test_permits__with_a_scope_see_only_their_keys, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    static const char *const refused[] = {"PUT /v1/kv/default/b",
                                          "PUT /v1/kv/team%2Fnotes/a",
                                          "GET /v1/kv/diary/a",
                                          "GET /v1/kv/default/b",
                                          "GET /v1/kv/default?prefix=b",
                                          "GET /v1/annotations",
                                          "GET /v1/keyspaces/diary/bundle",
                                          "GET /read/b",
                                          "GET /v1/watch/default?prefix=b"};
    char token[64];
    make(t, "{\"name\":\"app\",\"role\":\"write\",\"keyspaces\":[\"default\"],\"prefix\":\"a\"}",
         token);
    unsigned asked = t->host.request_count;
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++) {
        ask(t, token, refused[i], "");
        testbed_expect_error(t, 403, "forbidden");
    }
    assert_int_equal(t->host.request_count, asked);
    assert_int_equal(ask(t, token, "GET /v1/kv/default", ""), 200);
    assert_int_equal(t->host.last_prefix_bytes, 1);
    assert_int_equal(t->host.last_prefix[0], 'a');
}

TEST_WITH(test_permits__end_streams_when_they_are_revoked, testbed_setup, testbed_teardown)
{
    static const char end[] = "0\r\n\r\n";
    struct testbed *t = *state;
    struct stream_reader reader = {0};
    struct buf *left = &reader.client.in;
    char token[64];
    char request[256];
    make(t, "{\"name\":\"reader\",\"role\":\"read\"}", token);
    testbed_open_others(t, &reader.client, 1);
    buf_init(&reader.text, 1 << 20);
    int length =
        snprintf(request, sizeof request,
                 "GET /v1/events HTTP/1.1\r\nHost: t\r\nAuthorization: Bearer %s\r\n\r\n", token);
    testbed_send(&reader.client, request, (size_t)length);
    testbed_take(&reader.client, true);
    assert_int_equal(reader.client.status, 200);
    t->host.map.epoch++;
    stream_reader_read(t, &reader);
    assert_int_equal(left->length, 0);
    assert_int_equal(testbed_ask(t, "DELETE /v1/tokens/reader", "", NULL), 204);
    t->host.map.epoch++;
    stream_reader_read(t, &reader);
    assert_true(slice_equal(buf_slice(left), slice_of_text(end)));
    stream_reader_end(t, &reader);
}
