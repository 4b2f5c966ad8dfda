// What is told of a strong keyspace to who watches it.
#include "stream_reader.h"
#include "testing.h"

#include <stdio.h>

enum { DEFAULT = 1 };

static void commit(struct testbed *t, enum commit_kind kind, const char *key, uint64_t number)
{
    struct commit commit = {.kind = kind,
                            .keyspace = DEFAULT,
                            .key = slice_of_text(key),
                            .stamp = {.counter = number, .id = 1}};
    if (number > 1)
        commit.former = (struct stamp){.counter = number - 1, .id = 1};
    commits_add(&t->host.strong.replication.commits, &commit);
}

static void put(struct testbed *t, const char *key)
{
    char target[64];
    snprintf(target, sizeof target, "PUT /v1/kv/default/%s", key);
    testbed_ask(t, target, "", "x");
}

// The id of the last event.
static void take_id(const char *text, char out[64])
{
    const char *last = NULL;
    for (const char *at = strstr(text, "id: "); at != NULL; at = strstr(at + 1, "id: "))
        last = at;
    assert_non_null(last);
    snprintf(out, 64, "%.*s", (int)strcspn(last + 4, "\n"), last + 4);
}

static void check_changes(struct testbed *t)
{
    struct stream_reader reader;
    stream_reader_begin(t, &reader, "/v1/watch/default?prefix=a%2F", "");
    stream_reader_read(t, &reader);
    commit(t, COMMIT_PUT, "a/1", 1);
    commit(t, COMMIT_PUT, "b/1", 1);
    commit(t, COMMIT_DELETE, "a/1", 2);
    const char *text = stream_reader_read(t, &reader);
    assert_int_equal(
        stream_count(text, "event: put\ndata: {\"key\":\"a/1\",\"version\":\"1-1\"}\n\n"), 1);
    assert_int_equal(stream_count(text, "event: delete\ndata: {\"key\":\"a/1\",\"version\":\"2-1\","
                                        "\"replaced\":\"1-1\"}\n\n"),
                     1);
    assert_int_equal(stream_count(text, "event: "), 2);
    stream_reader_end(t, &reader);
}

static void check_return(struct testbed *t)
{
    struct stream_reader reader;
    char id[64];
    char header[96];
    char target[96];
    stream_reader_begin(t, &reader, "/v1/watch/default", "");
    commit(t, COMMIT_PUT, "a", 1);
    take_id(stream_reader_read(t, &reader), id);
    stream_reader_end(t, &reader);
    commit(t, COMMIT_PUT, "b", 1);
    snprintf(header, sizeof header, "Last-Event-ID: %s\r\n", id);
    snprintf(target, sizeof target, "/v1/watch/default?from=%s", id);
    for (int i = 0; i < 2; i++) {
        stream_reader_begin(t, &reader, i == 0 ? "/v1/watch/default" : target,
                            i == 0 ? header : "");
        const char *text = stream_reader_read(t, &reader);
        assert_int_equal(stream_count(text, "event: "), 1);
        assert_int_equal(stream_count(text, "\"key\":\"b\""), 1);
        stream_reader_end(t, &reader);
    }
}

static void check_reset(struct testbed *t)
{
    struct stream_reader reader;
    put(t, "there");
    stream_reader_begin(t, &reader, "/v1/watch/default?from=0", "");
    const char *text = stream_reader_read(t, &reader);
    const char *reset =
        strstr(text, "event: reset\ndata: {}\n\nevent: put\ndata: {\"key\":\"there\"");
    assert_non_null(reset);
    const char *current = strstr(reset, "\n\nid: ");
    assert_non_null(current);
    assert_non_null(strstr(current, "\nevent: current\ndata: {}\n\n"));
    stream_reader_forget(&reader);
    // Whoever falls behind is told all again, and so is who hears that this node did.
    for (unsigned i = 0; i <= COMMITS_MAX; i++)
        commit(t, COMMIT_PUT, "there", i + 1);
    text = stream_reader_read(t, &reader);
    assert_int_equal(stream_count(text, "event: reset"), 1);
    assert_int_equal(stream_count(text, "event: current"), 1);
    stream_reader_forget(&reader);
    commit(t, COMMIT_MISSED, "", 0);
    text = stream_reader_read(t, &reader);
    assert_int_equal(stream_count(text, "event: reset"), 1);
    assert_int_equal(stream_count(text, "event: put"), 1);
    stream_reader_end(t, &reader);
}

// A page was asked for before these commits, and answers after them.
static void check_page_and_commits(struct testbed *t)
{
    struct stream_reader reader;
    struct buf page;
    buf_init(&page, 1000);
    t->host.holds = true;
    stream_reader_begin(t, &reader, "/v1/watch/default?from=0", "");
    stream_reader_read(t, &reader);
    commit(t, COMMIT_PUT, "old", 3);
    commit(t, COMMIT_PUT, "new", 5);
    list_entry_append(&page, &(struct list_entry){.key = slice_of_text("old"), .stamp = {4, 1}});
    list_entry_append(&page, &(struct list_entry){.key = slice_of_text("new"), .stamp = {4, 1}});
    t->host.holds = false;
    fake_host_release(&t->host, &(struct reply){.entries = buf_slice(&page), .cursor.slot = SLOTS});
    const char *text = stream_reader_read(t, &reader);
    assert_int_equal(stream_count(text, "\"key\":\"old\""), 1);
    const char *listed = strstr(text, "{\"key\":\"new\",\"version\":\"4-1\"}");
    assert_non_null(listed);
    assert_non_null(strstr(listed, "{\"key\":\"new\",\"version\":\"5-1\""));
    stream_reader_end(t, &reader);
    buf_release(&page);
}

static void check_refused(struct testbed *t)
{
    testbed_ask(t, "GET /v1/watch/none", "", NULL);
    testbed_expect_error(t, 404, "not_found");
    testbed_ask(t, "GET /v1/watch/team", "", NULL);
    testbed_expect_error(t, 400, "invalid");
    t->host.map.keyspaces[0].keyspace.strategy = STRATEGY_CONSISTENT;
    t->host.error = ERR_NOT_YET;
    testbed_ask(t, "GET /v1/watch/default", "", NULL);
    testbed_expect_error(t, 503, "not_yet");
}

static void check_quiet_prefix(struct testbed *t)
{
    struct stream_reader reader;
    char id[64];
    char target[128];
    stream_reader_begin(t, &reader, "/v1/watch/default?prefix=quiet", "");
    for (unsigned i = 1; i <= 2 * COMMITS_MAX; i++) {
        commit(t, COMMIT_PUT, "other", i);
        if (i % (COMMITS_MAX / 2) == 0)
            stream_reader_read(t, &reader);
    }
    const char *text = stream_reader_read(t, &reader);
    assert_int_equal(stream_count(text, "event: "), 0);
    take_id(text, id);
    stream_reader_end(t, &reader);
    commit(t, COMMIT_PUT, "quiet", 1);
    snprintf(target, sizeof target, "/v1/watch/default?prefix=quiet&from=%s", id);
    stream_reader_begin(t, &reader, target, "");
    text = stream_reader_read(t, &reader);
    assert_int_equal(stream_count(text, "event: "), 1);
    assert_int_equal(stream_count(text, "event: put"), 1);
    stream_reader_end(t, &reader);
}

static void with_testbed(void (*check)(struct testbed *testbed))
{
    void *state = NULL;
    assert_int_equal(testbed_setup(&state), 0);
    check(state);
    assert_int_equal(testbed_teardown(&state), 0);
}

TEST(test_watch__tells_changes_of_keys_that_begin_so)
{
    with_testbed(check_changes);
}

TEST(test_watch__goes_on_where_the_reader_was)
{
    with_testbed(check_return);
}

TEST(test_watch__tells_all_to_who_missed_something)
{
    with_testbed(check_reset);
}

TEST(test_watch__tells_no_version_after_a_newer_one)
{
    with_testbed(check_page_and_commits);
}

TEST(test_watch__resumes_after_many_writes_to_other_prefixes)
{
    with_testbed(check_quiet_prefix);
}

TEST(test_watch__refuses_what_nobody_hears_all_of)
{
    with_testbed(check_refused);
}
