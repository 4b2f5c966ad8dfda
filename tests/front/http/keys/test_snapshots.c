// Snapshots and batch writes over HTTP.
#include "http_testbed.h"
#include "model/snapshot_entry.h"
#include "testing.h"

#include <jansson.h>
#include <stdio.h>

static void open_testbed(struct testbed *t)
{
    *t = (struct testbed){0};
    testbed_open(t);
}

TEST(test_snapshots__are_started_read_and_ended)
{
    struct testbed t;
    char target[100];
    open_testbed(&t);
    assert_int_equal(testbed_ask(&t, "POST /v1/snapshots", "", "{\"keyspaces\":[\"default\"]}"),
                     201);
    json_t *answer = json_loads(t.body, 0, NULL);
    const char *id = json_string_value(json_object_get(answer, "snapshot"));
    const json_t *keyspace = json_array_get(json_object_get(answer, "keyspaces"), 0);
    // Slots 0 to 7.
    assert_int_equal(strncmp(json_string_value(json_object_get(keyspace, "slots")), "/wAA", 4), 0);
    snprintf(target, sizeof target, "GET /v1/snapshots/%s?page=2", id);
    testbed_ask(&t, target, "", NULL);
    testbed_expect_error(&t, 409, "mismatch");
    snprintf(target, sizeof target, "GET /v1/snapshots/%s?page=x", id);
    testbed_ask(&t, target, "", NULL);
    testbed_expect_error(&t, 400, "invalid");
    snprintf(target, sizeof target, "GET /v1/snapshots/%s?page=1", id);
    assert_int_equal(testbed_ask(&t, target, "", NULL), 200);
    assert_int_equal(t.body_bytes, 1);
    assert_int_equal(t.body[0], 1);
    snprintf(target, sizeof target, "DELETE /v1/snapshots/%s", id);
    assert_int_equal(testbed_ask(&t, target, "", NULL), 204);
    testbed_ask(&t, target, "", NULL);
    testbed_expect_error(&t, 404, "not_found");
    json_decref(answer);
    testbed_close(&t);
}

TEST(test_snapshots__cover_only_strong_keyspaces)
{
    struct testbed t;
    open_testbed(&t);
    testbed_ask(&t, "POST /v1/snapshots", "", "{\"keyspaces\":[\"diary\"]}");
    testbed_expect_error(&t, 404, "not_found");
    testbed_ask(&t, "POST /v1/snapshots", "", "{\"without\":[0]}");
    testbed_expect_error(&t, 400, "invalid");
    testbed_ask(&t, "POST /v1/snapshots", "", "{\"keyspace\":\"default\"}");
    testbed_expect_error(&t, 400, "invalid");
    testbed_close(&t);
}

TEST(test_snapshots__writes_can_be_paused)
{
    struct testbed t;
    open_testbed(&t);
    assert_int_equal(testbed_ask(&t, "POST /v1/hold", "", NULL), 204);
    assert_int_equal(testbed_ask(&t, "DELETE /v1/hold", "", NULL), 200);
    assert_string_equal(t.body, "{\"status\":\"success\",\"lasted\":true}");
    assert_int_equal(testbed_ask(&t, "DELETE /v1/hold", "", NULL), 200);
    assert_string_equal(t.body, "{\"status\":\"success\",\"lasted\":false}");
    testbed_close(&t);
}

// Sends entries `first` to `last`, whose keys are letters.
static void post_letters(struct testbed *t, const char *keyspace, char first, char last,
                         uint64_t expiry_ms)
{
    struct buf body;
    struct buf request;
    buf_init(&body, 1000);
    buf_init(&request, 2000);
    for (char letter = first; letter <= last; letter++) {
        struct snapshot_entry entry = {
            .key = slice_of(&letter, 1), .value = slice_of_text("value"), .expiry_ms = expiry_ms};
        snapshot_entry_append(&body, &entry);
    }
    buf_append_format(&request,
                      "POST /v1/kv/%s HTTP/1.1\r\nHost: a\r\n" TESTBED_AUTH
                      "Content-Length: %zu\r\n\r\n",
                      keyspace, body.length);
    buf_append_slice(&request, buf_slice(&body));
    testbed_send(t, request.bytes, request.length);
    testbed_take(t, false);
    buf_release(&request);
    buf_release(&body);
}

TEST(test_snapshots__many_keys_are_written_at_once)
{
    struct testbed t;
    open_testbed(&t);
    post_letters(&t, "default", 'a', 'k', 0);
    assert_int_equal(t.status, 200);
    assert_string_equal(t.body, "{\"status\":\"success\",\"written\":11}");
    assert_int_equal(testbed_ask(&t, "GET /v1/kv/default/k", "", NULL), 200);
    assert_string_equal(t.body, "value");
    post_letters(&t, "diary", 'a', 'b', 1 + FAKE_WALL_MS);
    assert_int_equal(t.status, 200);
    testbed_ask(&t, "POST /v1/kv/default", "", "junk");
    testbed_expect_error(&t, 400, "invalid");
    testbed_ask(&t, "POST /v1/kv/none", "", "");
    testbed_expect_error(&t, 404, "not_found");
    t.host.error = ERR_FULL;
    t.host.fail_after = 3;
    post_letters(&t, "default", 'a', 'k', 0);
    testbed_expect_error(&t, 507, "insufficient_storage");
    testbed_close(&t);
}
