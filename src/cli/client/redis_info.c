#include "cli/client/redis_info.h"

#include "base/text.h"

// Removes the text up to the separator and the separator itself, and returns that text.
static struct slice redis_info_take_until(struct slice *text, char separator)
{
    const uint8_t *end = text->length > 0 ? memchr(text->bytes, separator, text->length) : NULL;
    struct slice taken = end != NULL ? slice_of(text->bytes, (size_t)(end - text->bytes)) : *text;
    *text = end != NULL ? slice_of(end + 1, text->length - taken.length - 1) : slice_of_text("");
    return taken;
}

bool redis_info_next(struct slice *info, const char *prefix, struct slice *name,
                     struct slice *value)
{
    while (info->length > 0) {
        *value = text_trim(redis_info_take_until(info, '\n'));
        struct slice field = redis_info_take_until(value, ':');
        if (slice_begins(field, slice_of_text(prefix))) {
            *name = slice_of(field.bytes + strlen(prefix), field.length - strlen(prefix));
            return true;
        }
    }
    return false;
}

struct slice redis_info_value(struct slice info, const char *name)
{
    for (struct slice rest, value; redis_info_next(&info, name, &rest, &value);)
        if (rest.length == 0)
            return value;
    return slice_of_text("");
}

bool redis_info_is(struct slice info, const char *name, const char *value)
{
    return slice_equal(redis_info_value(info, name), slice_of_text(value));
}

struct slice redis_info_part(struct slice value, const char *name)
{
    while (value.length > 0) {
        struct slice part = redis_info_take_until(&value, ',');
        if (slice_equal(redis_info_take_until(&part, '='), slice_of_text(name)))
            return part;
    }
    return slice_of_text("");
}
