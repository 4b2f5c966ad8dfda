#include "front/http/server/fields.h"
#include "json/members.h"
#include "testing.h"

#include <stdlib.h>

static json_t *parse(const char *text)
{
    json_t *fields = NULL;
    struct errmsg problem;
    assert_int_equal(fields_parse(slice_of_text(text), &fields, &problem), ERR_OK);
    return fields;
}

TEST(test_fields__refuses_malformed_bodies)
{
    static const char *const texts[] = {
        "",
        " ",
        "{",
        "}",
        "[]",
        "[1]",
        "1",
        "null",
        "\"a\"",
        "{} x",
        "{}{}",
        "{\"a\":1,}",
        "{\"a\":1,\"a\":1}",
        "{a:1}",
        "{'a':1}",
        "{\"a\":}",
        "{\"a\":\"\xff\"}",
        "{\"a\":\"\n\"}",
        "{\"a\":01}",
        "{\"a\":1e999}",
        "{\"a\":99999999999999999999}",
        "{\"a\":\"\\ud800\"}",
        "{\"a\":NaN}",
        "{\"a\":[[[[[[[[1]]]]]]]]}",
        "{\"a\":{\"a\":{\"a\":{\"a\":{\"a\":{\"a\":{\"a\":{\"a\":{}}}}}}}}}"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        json_t *fields = NULL;
        struct errmsg problem = {{0}};
        assert_int_equal(fields_parse(slice_of_text(texts[i]), &fields, &problem), ERR_INVALID);
        assert_null(fields);
        assert_true(problem.text[0] != 0);
    }
}

TEST(test_fields__refuses_nesting_of_any_depth)
{
    enum { DEPTH = 1000000 };
    char *text = malloc(DEPTH);
    memset(text, '[', DEPTH);
    json_t *fields = NULL;
    struct errmsg problem;
    assert_int_equal(fields_parse(slice_of(text, DEPTH), &fields, &problem), ERR_INVALID);
    assert_non_null(strstr(problem.text, "deep"));
    free(text);
    // Brackets inside strings are not nesting.
    json_decref(parse("{\"a\":\"[[[[[[[[[[[[\\\"[[[[[[[{{{{{{{{{{{\"}"));
}

// Each value costs memory and time, however short its text.
TEST(test_fields__refuses_too_many_values)
{
    static char text[2 * FIELDS_VALUES_MAX + 8];
    json_t *fields = NULL;
    struct errmsg problem;
    memcpy(text, "{\"a\":[1", 7);
    for (size_t i = 0; i < FIELDS_VALUES_MAX; i++)
        memcpy(text + 7 + 2 * i, ",1", 2);
    assert_int_equal(fields_parse(slice_of(text, sizeof text - 1), &fields, &problem), ERR_INVALID);
    assert_non_null(strstr(problem.text, "limit of 100000 values"));
    memset(text + 7, ',', 2 * FIELDS_VALUES_MAX);
    memcpy(text + 5, "\"\"", 2);
    text[6] = ' ';
    memcpy(text + sizeof text - 3, "\"}", 2);
    assert_int_equal(fields_parse(slice_of(text, sizeof text - 1), &fields, &problem), ERR_OK);
    json_decref(fields);
}

// As editors and Windows save it; what is not Unicode is named.
TEST(test_fields__takes_byte_order_marks_and_utf16)
{
    static const char marked[] = "\xef\xbb\xbf{\"a\":\"\xc3\xa4\"}\r\n";
    static const char wide[] = "\xff\xfe{\0\"\0a\0\"\0:\0\"\0\xe4\0\"\0}\0";
    const struct slice bodies[] = {slice_of(marked, sizeof marked - 1),
                                   slice_of(wide, sizeof wide - 1),
                                   slice_of(wide + 2, sizeof wide - 3)};
    json_t *fields = NULL;
    struct errmsg problem;
    struct slice text;
    for (size_t i = 0; i < sizeof bodies / sizeof bodies[0]; i++) {
        assert_int_equal(fields_parse(bodies[i], &fields, &problem), ERR_OK);
        assert_int_equal(members_text(fields, "a", &text, &problem), ERR_OK);
        assert_true(slice_equal(text, slice_of_text("\xc3\xa4")));
        json_decref(fields);
    }
    assert_int_equal(fields_parse(slice_of_text("{\"a\":\"\xe4\"}"), &fields, &problem),
                     ERR_INVALID);
    assert_non_null(strstr(problem.text, "use UTF-8"));
}
