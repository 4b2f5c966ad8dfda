// Tests GET /v1/events: cluster events, resuming and slow clients.
#include "stream_reader.h"

#include "front/http/admin/cluster_publisher.h"
#include "testing.h"

#include <stdio.h>

static void fail_node(struct testbed *t, node_id node, bool fails)
{
    t->host.map.nodes[node - 1].state = fails ? NODE_FAILED : NODE_UP;
    t->host.map.epoch++;
    t->host.now_us += CLUSTER_PUBLISH_INTERVAL_US;
}

TEST_WITH(test_events__report_cluster_health, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    struct stream_reader reader;
    stream_reader_begin(t, &reader, "/v1/events", "");
    assert_true(testbed_has_header(&reader.client, "Content-Type: text/event-stream"));
    const char *text = stream_reader_read(t, &reader);
    assert_int_equal(stream_count(text, "event: cluster\ndata: {\"status\":\"success\""), 1);
    assert_int_equal(stream_count(text, "event: "), 1);
    stream_reader_forget(&reader);
    fail_node(t, 2, true);
    text = stream_reader_read(t, &reader);
    assert_int_equal(stream_count(text, "event: event\ndata: {\"number\":2,"), 1);
    assert_int_equal(stream_count(text, "\"kind\":\"failed\",\"node_id\":2"), 1);
    assert_int_equal(stream_count(text, "event: cluster"), 1);
    stream_reader_forget(&reader);
    // No event is sent while nothing changes.
    t->host.now_us += CLUSTER_PUBLISH_INTERVAL_US;
    assert_string_equal(stream_reader_read(t, &reader), "");
    // A change of health is sent even if the cluster map is unchanged.
    t->host.status.cut_off_us = 1;
    t->host.now_us += CLUSTER_PUBLISH_INTERVAL_US;
    text = stream_reader_read(t, &reader);
    assert_int_equal(stream_count(text, "\"state\":\"cut_off\""), 1);
    stream_reader_end(t, &reader);
}

TEST_WITH(test_events__resume_after_the_last_event_id, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    struct stream_reader reader;
    stream_reader_begin(t, &reader, "/v1/events", "");
    stream_reader_read(t, &reader);
    fail_node(t, 2, true);
    const char *text = stream_reader_read(t, &reader);
    char header[64];
    const char *id = strstr(text, "id: 0.0-");
    assert_non_null(id);
    for (const char *at = id; at != NULL; at = strstr(at + 1, "id: 0.0-"))
        id = at;
    snprintf(header, sizeof header, "Last-Event-ID: %.*s\r\n", (int)strcspn(id + 4, "\n"), id + 4);
    stream_reader_end(t, &reader);
    fail_node(t, 2, false);
    stream_reader_begin(t, &reader, "/v1/events", header);
    text = stream_reader_read(t, &reader);
    assert_int_equal(stream_count(text, "\"kind\":\"recovered\""), 1);
    assert_int_equal(stream_count(text, "\"kind\":\"failed\""), 0);
    assert_int_equal(stream_count(text, "event: lagged"), 0);
    stream_reader_end(t, &reader);
    stream_reader_begin(t, &reader, "/v1/events", "Last-Event-ID: 1.0-3\r\n");
    text = stream_reader_read(t, &reader);
    assert_int_equal(stream_count(text, "event: lagged\ndata: {}\n\n"), 1);
    stream_reader_end(t, &reader);
}

// A client that does not read delays no other client, and is eventually disconnected.
TEST_WITH(test_events__do_not_wait_for_a_slow_reader, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    struct stream_reader slow;
    struct stream_reader reader;
    enum { ROUNDS = 600 };
    stream_reader_begin(t, &slow, "/v1/events", "");
    stream_reader_begin(t, &reader, "/v1/events", "");
    stream_reader_read(t, &reader);
    for (unsigned i = 0; i < ROUNDS; i++) {
        stream_reader_forget(&reader);
        fail_node(t, 2, i % 2 == 0);
        assert_int_equal(stream_count(stream_reader_read(t, &reader), "event: event"), 1);
    }
    assert_true(stream_count(stream_reader_read(t, &slow), "event: event") < ROUNDS);
    stream_reader_end(t, &reader);
    stream_reader_end(t, &slow);
}

TEST_WITH(test_events__need_a_node_that_has_begun, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    t->host.has_epidemic = false;
    testbed_ask(t, "GET /v1/events", "", NULL);
    testbed_expect_error(t, 503, "unavailable");
}
