// What authors are called, beside what they say.

#include "annotation_testbed.h"
#include "stream_reader.h"
#include "testing.h"

#include <stdio.h>
#include <stdlib.h>

static const char *name_in(const json_t *object)
{
    assert_non_null(json_object_get(object, "author_name"));
    return json_string_value(json_object_get(object, "author_name"));
}

// The first annotation of a list, or the one of an answer.
static const json_t *first(const json_t *answer)
{
    const json_t *one = json_object_get(answer, "annotation");
    return one != NULL ? one : json_array_get(json_object_get(answer, "annotations"), 0);
}

TEST_WITH(test_author_names__stand_beside_what_authors_say, annotation_testbed_setup,
          testbed_teardown)
{
    struct testbed *t = *state;
    char id[ANNOTATION_TEXT];
    char other[ANNOTATION_TEXT];
    char target[128];
    annotation_testbed_say(t, "mine", id);
    annotation_testbed_store(t, "links", "another's", other);
    json_t *answer = annotation_testbed_ask(t, "GET /v1/authors/name", NULL, 200);
    assert_null(name_in(answer));
    json_decref(answer);
    answer = annotation_testbed_ask(t, "PUT /v1/authors/name", "{\"name\":\"Žofie\"}", 200);
    assert_string_equal(name_in(answer), "Žofie");
    assert_int_equal(strncmp(json_string_value(json_object_get(answer, "author")), id, 32), 0);
    json_decref(answer);
    snprintf(target, sizeof target, "GET /v1/annotations/%s", id);
    const char *const places[] = {target, "GET /v1/annotations?channel=films"};
    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        answer = annotation_testbed_ask(t, places[i], NULL, 200);
        assert_string_equal(name_in(first(answer)), "Žofie");
        json_decref(answer);
    }
    answer = annotation_testbed_ask(t, "GET /v1/annotations?channel=links", NULL, 200);
    assert_null(name_in(first(answer)));
    json_decref(answer);
    answer = annotation_testbed_ask(t, "DELETE /v1/authors/name", NULL, 200);
    assert_null(name_in(answer));
    json_decref(answer);
}

// Names lie in a channel that users do not see.
TEST_WITH(test_author_names__are_no_channel, annotation_testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    json_decref(annotation_testbed_ask(t, "PUT /v1/authors/name", "{\"name\":\"A\"}", 200));
    json_t *answer = annotation_testbed_ask(t, "GET /v1/channels", NULL, 200);
    assert_string_equal(name_in(answer), "A");
    assert_int_equal(json_array_size(json_object_get(answer, "channels")), 2);
    json_decref(answer);
}

TEST_WITH(test_author_names__are_told_to_followers, annotation_testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    struct stream_reader reader;
    char id[ANNOTATION_TEXT];
    annotation_testbed_say(t, "mine", id);
    json_decref(annotation_testbed_ask(t, "PUT /v1/authors/name", "{\"name\":\"A\"}", 200));
    stream_reader_begin(t, &reader, "/v1/events", "");
    stream_reader_read(t, &reader);
    memset(id + 33, '0', 16);
    annotation_testbed_change(t, id, "authors/names");
    const char *text = stream_reader_read(t, &reader);
    char expected[128];
    snprintf(expected, sizeof expected,
             "event: author\ndata: {\"author\":\"%.32s\",\"author_name\":\"A\"}\n\n", id);
    assert_int_equal(stream_count(text, expected), 1);
    assert_int_equal(stream_count(text, "event: annotation"), 0);
    stream_reader_end(t, &reader);
}

TEST_WITH(test_author_names__are_short_and_clean, annotation_testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    static const struct {
        const char *body;
        const char *words;
    } cases[] = {
        {"{}", "name"},
        {"{\"name\":\"\"}", "empty"},
        {"{\"name\":\"a\\nb\"}", "invalid at byte 1"},
        {"{\"name\":\" a\"}", "space"},
        {"{\"name\":\"a\",\"author\":\"b\"}", "author"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        annotation_testbed_refuse(t, "PUT /v1/authors/name", cases[i].body, 400, "invalid",
                                  cases[i].words);
    char body[128];
    snprintf(body, sizeof body, "{\"name\":\"%065d\"}", 1);
    annotation_testbed_refuse(t, "PUT /v1/authors/name", body, 413, "too_large", "64 bytes");
}
