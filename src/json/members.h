// The members of a JSON object: read strictly, and put together.
//
// Promise: a reader gives what its name says or an error with a sentence that names the member.
// Nothing is converted: "3" and true are no integers (3.0 is one, as in JSON itself), null is no
// string and not the same as a member that is left out.
#ifndef BRUSIO_JSON_MEMBERS_H
#define BRUSIO_JSON_MEMBERS_H

#include "base/buf.h"

#include <jansson.h>

// ERR_INVALID unless `object` is one, and has no member but those among the `count` names.
WARN_UNUSED enum err members_only(const json_t *object, const char *const *names, size_t count,
                                  struct errmsg *problem);

// A string; nothing, if `text` is none. Borrows from it.
static inline struct slice slice_of_json(const json_t *text)
{
    return slice_of(json_string_value(text), json_string_length(text));
}

// A member that is a string, or nothing.
static inline struct slice members_slice(const json_t *object, const char *name)
{
    return slice_of_json(json_object_get(object, name));
}

// A member that is an integer above 0, or 0.
static inline uint64_t members_number(const json_t *object, const char *name)
{
    json_int_t value = json_integer_value(json_object_get(object, name));
    return value > 0 ? (uint64_t)value : 0;
}

// Copies a member that is a string, as much of it as there is room for, or nothing.
void members_copy(char *to, size_t bytes, const json_t *object, const char *name);

static inline bool members_have(const json_t *object, const char *name)
{
    return json_object_get(object, name) != NULL;
}

// Returns whether an element of `array` equals `item`.
bool members_array_has(const json_t *array, const json_t *item);

// A member that must be there: a string (members_text: not an empty one), true or false, or an
// integer from `least` to `most`. Slices borrow from the object.
WARN_UNUSED enum err members_string(const json_t *object, const char *name, struct slice *out,
                                    struct errmsg *problem);
WARN_UNUSED enum err members_text(const json_t *object, const char *name, struct slice *out,
                                  struct errmsg *problem);
WARN_UNUSED enum err members_boolean(const json_t *object, const char *name, bool *out,
                                     struct errmsg *problem);
WARN_UNUSED enum err members_integer(const json_t *object, const char *name, int64_t least,
                                     int64_t most, int64_t *out, struct errmsg *problem);

// A member that must be there and be this string.
WARN_UNUSED enum err members_is(const json_t *object, const char *name, const char *expected,
                                struct errmsg *problem);

// Sets a member. Takes `value`, which is none only when memory is out: that ends the process.
void members_put(json_t *object, const char *name, json_t *value);
void members_append(json_t *array, json_t *value);

// Sets a member to a number; the largest that JSON's library holds stands for all above it.
void members_put_number(json_t *object, const char *name, uint64_t value);

// Gives a string of UTF-8, with `prefix` before it.
json_t *members_new_string(const char *prefix, struct slice text);

// Gives a string, as utc_time_append writes it.
json_t *members_new_time(uint64_t time_ms);

// Appends an object's text, without spaces. Takes `object`.
void members_write(struct buf *out, json_t *object);

#endif
