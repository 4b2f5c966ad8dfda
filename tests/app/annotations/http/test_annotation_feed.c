// The live feed: events as they come, what a reader missed, and the bounds of streams.

#include "annotation_testbed.h"
#include "stream_reader.h"
#include "testing.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

TEST_WITH(test_annotation_feed__tells_what_changes, annotation_testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    struct stream_reader reader;
    char id[ANNOTATION_TEXT];
    char path[256];
    assert_false(recent_is_followed(&t->host.gossip.feed));
    stream_reader_begin(t, &reader, "/v1/annotations/feed", "");
    assert_int_equal(reader.client.status, 200);
    assert_non_null(strstr(reader.client.head, "Content-Type: text/event-stream"));
    assert_true(recent_is_followed(&t->host.gossip.feed));
    assert_string_equal(stream_reader_read(t, &reader), "id: 0.0-0\n\n");
    stream_reader_forget(&reader);
    annotation_testbed_say(t, "new", id);
    annotation_testbed_change(t, id, "films");
    const char *text = stream_reader_read(t, &reader);
    assert_memory_equal(text, "id: 0.0-1\nevent: annotation\ndata: {\"id\":\"", 41);
    assert_int_equal(stream_count(text, "\"text\":\"new\""), 1);
    assert_int_equal(stream_count(text, "\n\n"), 1);
    stream_reader_forget(&reader);
    snprintf(path, sizeof path, "DELETE /v1/annotations/%s", id);
    assert_int_equal(testbed_ask(t, path, "", NULL), 204);
    annotation_testbed_change(t, id, "films");
    snprintf(path, sizeof path,
             "id: 0.0-2\nevent: deleted\ndata: {\"id\":\"%s\",\"channel\":\"films\"}\n\n", id);
    assert_string_equal(stream_reader_read(t, &reader), path);
    stream_reader_end(t, &reader);
}

// A process that was stopped for long refuses what it had been asked before, but a reader who
// follows misses nothing.
TEST_WITH(test_annotation_feed__goes_on_after_a_pause, annotation_testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    struct stream_reader reader;
    char id[ANNOTATION_TEXT];
    stream_reader_begin(t, &reader, "/v1/annotations/feed", "");
    stream_reader_read(t, &reader);
    t->host.pauses++;
    http_server_timeout_ms(t->server);
    annotation_testbed_say(t, "new", id);
    annotation_testbed_change(t, id, "films");
    assert_int_equal(stream_count(stream_reader_read(t, &reader), "\"text\":\"new\""), 1);
    stream_reader_end(t, &reader);
}

TEST_WITH(test_annotation_feed__tells_only_what_is_asked_for, annotation_testbed_setup,
          testbed_teardown)
{
    struct testbed *t = *state;
    struct stream_reader reader;
    char own[ANNOTATION_TEXT];
    char other[ANNOTATION_TEXT];
    char target[256];
    annotation_testbed_say(t, "own", own);
    annotation_testbed_store(t, "links", "other", other);
    static const struct {
        const char *query;
        bool own;
        bool other;
    } cases[] = {{"", true, true},
                 {"?channel=links", false, true},
                 {"?q=OWN", true, false},
                 {"?link=http%3A%2F%2Fa%2Fb", true, true},
                 {"?link=http%3A%2F%2Fa%2Fc", false, false},
                 {"?author=ab000000000000000000000000000000", false, true}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        snprintf(target, sizeof target, "/v1/annotations/feed%s", cases[i].query);
        stream_reader_begin(t, &reader, target, "");
        annotation_testbed_change(t, own, "films");
        annotation_testbed_change(t, other, "links");
        // Of another keyspace, and of no annotation.
        feed_add(&t->host.gossip.feed, fake_host_space(&t->host, FAKE_DIARY, ""),
                 slice_of_text("key"));
        feed_add(&t->host.gossip.feed, 77, slice_of_text("key"));
        const char *text = stream_reader_read(t, &reader);
        assert_int_equal(stream_count(text, "event: annotation"), cases[i].own + cases[i].other);
        assert_int_equal(stream_count(text, "\"text\":\"own\""), cases[i].own);
        stream_reader_end(t, &reader);
    }
    annotation_testbed_refuse(t, "GET /v1/annotations/feed?limit=1", NULL, 400, "invalid",
                              "cannot be sorted");
    annotation_testbed_refuse(t, "GET /v1/annotations/feed?chanel=1", NULL, 400, "invalid",
                              "unknown argument");
}

TEST_WITH(test_annotation_feed__leaves_muted_authors_out, annotation_testbed_setup,
          testbed_teardown)
{
    struct testbed *t = *state;
    struct stream_reader hiding;
    struct stream_reader showing;
    char other[ANNOTATION_TEXT];
    char target[128];
    annotation_testbed_store(t, "films", "other", other);
    stream_reader_begin(t, &hiding, "/v1/annotations/feed", "");
    stream_reader_begin(t, &showing, "/v1/annotations/feed?muted=show", "");
    snprintf(target, sizeof target, "PUT /v1/authors/%.32s/mute", other);
    json_decref(annotation_testbed_ask(t, target, "", 200));
    annotation_testbed_change(t, other, "films");
    assert_int_equal(stream_count(stream_reader_read(t, &hiding), "event: annotation"), 0);
    assert_int_equal(stream_count(stream_reader_read(t, &showing), "event: annotation"), 1);
    // From the moment on that it is seen again.
    snprintf(target, sizeof target, "DELETE /v1/authors/%.32s/mute", other);
    json_decref(annotation_testbed_ask(t, target, NULL, 200));
    annotation_testbed_change(t, other, "films");
    assert_int_equal(stream_count(stream_reader_read(t, &hiding), "event: annotation"), 1);
    stream_reader_end(t, &hiding);
    stream_reader_end(t, &showing);
}

TEST_WITH(test_annotation_feed__goes_on_where_the_reader_was, annotation_testbed_setup,
          testbed_teardown)
{
    struct testbed *t = *state;
    struct stream_reader reader;
    char id[ANNOTATION_TEXT];
    annotation_testbed_say(t, "a", id);
    host_follow(&t->host); // for the reader that was there
    for (int i = 0; i < 5; i++)
        annotation_testbed_change(t, id, "films");
    stream_reader_begin(t, &reader, "/v1/annotations/feed", "Last-Event-ID: 0.0-3\r\n");
    const char *text = stream_reader_read(t, &reader);
    assert_memory_equal(text, "id: 0.0-3\n\n", 11);
    assert_int_equal(stream_count(text, "event: annotation"), 2);
    assert_int_equal(stream_count(text, "id: 0.0-5\nevent"), 1);
    stream_reader_end(t, &reader);
    // Of another run, another node, the future, or no id at all.
    static const char *const lost[] = {
        "0.1-3", "1.0-3", "0.0-6", "0.0-", "0.0-x", "3", "0.0-99999999999999999999"};
    for (size_t i = 0; i < sizeof lost / sizeof *lost; i++) {
        char header[64];
        snprintf(header, sizeof header, "Last-Event-ID: %s\r\n", lost[i]);
        stream_reader_begin(t, &reader, "/v1/annotations/feed", header);
        text = stream_reader_read(t, &reader);
        assert_int_equal(stream_count(text, "id: 0.0-5\nevent: lagged\ndata: {}\n\n"), 1);
        assert_int_equal(stream_count(text, "event: annotation"), 0);
        stream_reader_end(t, &reader);
    }
}

TEST_WITH(test_annotation_feed__says_when_it_lags, annotation_testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    struct stream_reader reader;
    char id[ANNOTATION_TEXT];
    annotation_testbed_say(t, "a", id);
    stream_reader_begin(t, &reader, "/v1/annotations/feed", "");
    stream_reader_read(t, &reader);
    for (unsigned i = 0; i <= FEED_CHANGES_MAX; i++)
        annotation_testbed_change(t, id, "films");
    const char *text = stream_reader_read(t, &reader);
    assert_int_equal(stream_count(text, "event: lagged"), 1);
    assert_int_equal(stream_count(text, "event: annotation"), 0);
    stream_reader_forget(&reader);
    annotation_testbed_change(t, id, "films");
    assert_int_equal(stream_count(stream_reader_read(t, &reader), "event: annotation"), 1);
    stream_reader_end(t, &reader);
}

// A reader that does not read is cut, and what waits for it is bounded.
TEST_WITH(test_annotation_feed__keeps_no_queue_for_a_slow_reader, annotation_testbed_setup,
          testbed_teardown)
{
    struct testbed *t = *state;
    struct stream_reader reader;
    char id[ANNOTATION_TEXT];
    annotation_testbed_say(t, "a", id);
    stream_reader_begin(t, &reader, "/v1/annotations/feed", "");
    unsigned before = t->host.request_count;
    for (unsigned round = 0; round < 20; round++) {
        for (unsigned i = 0; i < FEED_CHANGES_MAX / 2; i++)
            annotation_testbed_change(t, id, "films");
        testbed_settle(t);
    }
    // The sockets hold some of it; all else was never read from the store.
    assert_true(t->host.request_count - before < 20 * FEED_CHANGES_MAX);
    for (int i = 0; i < 3; i++) {
        t->host.now_us += 6 * 1000 * 1000;
        testbed_settle(t);
    }
    const char *text = stream_reader_read(t, &reader);
    assert_true(stream_count(text, "event: annotation") < 20 * FEED_CHANGES_MAX / 2);
    stream_reader_end(t, &reader);
}

TEST_WITH(test_annotation_feed__beats_when_nothing_happens, annotation_testbed_setup,
          testbed_teardown)
{
    struct testbed *t = *state;
    struct stream_reader reader;
    stream_reader_begin(t, &reader, "/v1/annotations/feed", "");
    stream_reader_read(t, &reader);
    stream_reader_forget(&reader);
    assert_true(http_server_timeout_ms(t->server) <= 15000);
    t->host.now_us += 14999 * UINT64_C(1000);
    assert_string_equal(stream_reader_read(t, &reader), "");
    t->host.now_us += 1000;
    assert_string_equal(stream_reader_read(t, &reader), ":\n\n");
    t->host.now_us += 15000 * UINT64_C(1000);
    assert_string_equal(stream_reader_read(t, &reader), ":\n\n:\n\n");
    stream_reader_end(t, &reader);
}

// Half of the connections may follow; who has gone makes room.
TEST_WITH(test_annotation_feed__is_bounded, annotation_testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    struct stream_reader readers[TESTBED_CONNECTIONS_MAX / 2 + 1];
    enum { MOST = TESTBED_CONNECTIONS_MAX / 2 };
    for (int i = 0; i <= MOST; i++) {
        stream_reader_begin(t, &readers[i], "/v1/annotations/feed", "");
        assert_int_equal(readers[i].client.status, i < MOST ? 200 : 503);
        if (i < MOST)
            stream_reader_read(t, &readers[i]);
    }
    stream_reader_end(t, &readers[MOST]);
    close(readers[0].client.fd);
    readers[0].client.fd = -1;
    stream_reader_begin(t, &readers[MOST], "/v1/annotations/feed", "");
    assert_int_equal(readers[MOST].client.status, 200);
    for (int i = 0; i <= MOST; i++)
        stream_reader_end(t, &readers[i]);
}

TEST_WITH(test_annotation_feed__waits_for_a_host_that_is_slow, annotation_testbed_setup,
          testbed_teardown)
{
    struct testbed *t = *state;
    struct stream_reader reader;
    char id[ANNOTATION_TEXT];
    annotation_testbed_say(t, "a", id);
    stream_reader_begin(t, &reader, "/v1/annotations/feed?muted=show", "");
    stream_reader_read(t, &reader);
    t->host.holds = true;
    annotation_testbed_change(t, id, "films");
    annotation_testbed_change(t, id, "films");
    testbed_settle(t);
    assert_int_equal(t->host.held_count, 1);
    t->host.holds = false;
    fake_host_release(&t->host, &(struct reply){.error = ERR_NOT_FOUND});
    const char *text = stream_reader_read(t, &reader);
    assert_int_equal(stream_count(text, "event: deleted"), 1);
    assert_int_equal(stream_count(text, "event: annotation"), 1);
    // A reader that goes while the host owes a reply.
    t->host.holds = true;
    annotation_testbed_change(t, id, "films");
    testbed_settle(t);
    stream_reader_end(t, &reader);
    t->host.now_us += 20 * 1000 * 1000;
    testbed_settle(t);
    fake_host_release(&t->host, &(struct reply){.error = ERR_NOT_FOUND});
    testbed_settle(t);
}

TEST_WITH(test_annotation_feed__ends_with_the_server, annotation_testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    struct stream_reader reader;
    stream_reader_begin(t, &reader, "/v1/annotations/feed", "");
    stream_reader_read(t, &reader);
    // The teardown closes the server first.
    close(reader.client.fd);
    buf_release(&reader.client.in);
    free(reader.client.body);
    buf_release(&reader.text);
}
