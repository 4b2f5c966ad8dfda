#include "json/members.h"

#include "base/check.h"
#include "base/text.h"
#include "base/utc_time.h"
#include "base/utf8.h"
#include "json/document.h"

#include <inttypes.h>

// Of a name that a client made up; one that would garble the sentence is not repeated in it.
enum { NAME_SHOWN_BYTES_MAX = 64, STRING_BYTES_MAX = 1 << 16 };

enum err members_only(const json_t *object, const char *const *names, size_t count,
                      struct errmsg *problem)
{
    if (!json_is_object(object))
        return errmsg_set(problem, ERR_INVALID, "a JSON object {...} is expected");
    // The library's iterator does not change the object, although its type does not say so.
    for (void *at = json_object_iter((json_t *)object); at != NULL;
         at = json_object_iter_next((json_t *)object, at)) {
        const char *name = json_object_iter_key(at);
        bool known = false;
        for (size_t i = 0; i < count && !known; i++)
            known = strcmp(names[i], name) == 0;
        if (known)
            continue;
        struct slice text = slice_of_text(name);
        if (!text_is_clean(text, "", NULL, NULL))
            return errmsg_set(problem, ERR_INVALID, "there is a field with an unknown name");
        return errmsg_set(problem, ERR_INVALID, "there is no field \"%.*s\" here: remove it",
                          (int)utf8_prefix(text, NAME_SHOWN_BYTES_MAX), name);
    }
    return ERR_OK;
}

enum err members_string(const json_t *object, const char *name, struct slice *out,
                        struct errmsg *problem)
{
    const json_t *value = json_object_get(object, name);
    *out = slice_of(NULL, 0);
    if (value == NULL)
        return errmsg_set(problem, ERR_INVALID, "the field \"%s\" is missing: give a string", name);
    if (!json_is_string(value))
        return errmsg_set(problem, ERR_INVALID, "the field \"%s\" must be a string", name);
    *out = slice_of_json(value);
    return ERR_OK;
}

enum err members_text(const json_t *object, const char *name, struct slice *out,
                      struct errmsg *problem)
{
    enum err error = members_string(object, name, out, problem);
    if (error == ERR_OK && out->length == 0)
        return errmsg_set(problem, ERR_INVALID, "the field \"%s\" must not be empty", name);
    return error;
}

enum err members_boolean(const json_t *object, const char *name, bool *out, struct errmsg *problem)
{
    const json_t *value = json_object_get(object, name);
    if (!json_is_boolean(value))
        return errmsg_set(problem, ERR_INVALID, "the field \"%s\" must be true or false", name);
    *out = json_is_true(value);
    return ERR_OK;
}

// An integer, perhaps written as a real number (5.0, 5e0) that is one exactly.
static bool read_integer(const json_t *value, int64_t *out)
{
    static const double exact_max = 9007199254740992.0; // 2^53
    double real = json_real_value(value);
    if (json_is_integer(value)) {
        *out = json_integer_value(value);
        return true;
    }
    if (!json_is_real(value) || real < -exact_max || real > exact_max)
        return false;
    *out = (int64_t)real;
    return (double)*out == real;
}

enum err members_integer(const json_t *object, const char *name, int64_t least, int64_t most,
                         int64_t *out, struct errmsg *problem)
{
    const json_t *value = json_object_get(object, name);
    if (value == NULL)
        return errmsg_set(problem, ERR_INVALID, "the field \"%s\" is missing: give an integer",
                          name);
    if (!read_integer(value, out))
        return errmsg_set(problem, ERR_INVALID, "the field \"%s\" must be an integer", name);
    if (*out < least || *out > most)
        return errmsg_set(problem, ERR_INVALID,
                          "the field \"%s\" must be from %" PRId64 " to %" PRId64, name, least,
                          most);
    return ERR_OK;
}

enum err members_is(const json_t *object, const char *name, const char *expected,
                    struct errmsg *problem)
{
    struct slice text;
    enum err error = members_string(object, name, &text, problem);
    if (error == ERR_OK && !slice_equal(text, slice_of_text(expected)))
        error = errmsg_set(problem, ERR_INVALID, "the field \"%s\" must be \"%s\"", name, expected);
    return error;
}

void members_copy(char *to, size_t bytes, const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    snprintf(to, bytes, "%s", text != NULL ? text : "");
}

void members_put(json_t *object, const char *name, json_t *value)
{
    CHECK(value != NULL && json_object_set_new(object, name, value) == 0);
}

void members_append(json_t *array, json_t *value)
{
    CHECK(value != NULL && json_array_append_new(array, value) == 0);
}

void members_put_number(json_t *object, const char *name, uint64_t value)
{
    members_put(object, name, json_integer(value > INT64_MAX ? INT64_MAX : (json_int_t)value));
}

json_t *members_new_string(const char *prefix, struct slice text)
{
    struct buf whole;
    buf_init(&whole, STRING_BYTES_MAX);
    buf_append_slice(&whole, slice_of_text(prefix));
    buf_append_slice(&whole, text);
    CHECK(!whole.overflown);
    json_t *string = json_stringn(whole.length > 0 ? (const char *)whole.bytes : "", whole.length);
    CHECK(string != NULL);
    buf_release(&whole);
    return string;
}

json_t *members_new_time(uint64_t time_ms)
{
    struct buf text;
    buf_init(&text, STRING_BYTES_MAX);
    utc_time_append(&text, time_ms);
    json_t *string = members_new_string("", buf_slice(&text));
    buf_release(&text);
    return string;
}

void members_write(struct buf *out, json_t *object)
{
    document_append(out, object);
    json_decref(object);
}

bool members_array_has(const json_t *array, const json_t *item)
{
    for (size_t i = 0; i < json_array_size(array); i++)
        if (json_equal(json_array_get(array, i), item))
            return true;
    return false;
}
