#include "front/resp/connection/save_points.h"

#include "base/integer.h"

#include <inttypes.h>

static bool is_point_separator(uint8_t byte)
{
    return byte == ' ' || byte == '\t';
}

// Returns the next word from `*at` on, which is empty at the end of the text.
static struct slice next_point_word(struct slice text, size_t *at)
{
    while (*at < text.length && is_point_separator(text.bytes[*at]))
        ++*at;
    size_t start = *at;
    while (*at < text.length && !is_point_separator(text.bytes[*at]))
        ++*at;
    return start < *at ? slice_of(text.bytes + start, *at - start) : slice_of(NULL, 0);
}

bool save_points_parse(struct slice text, struct save_points *out)
{
    size_t at = 0;
    *out = (struct save_points){0};
    for (struct slice word; (word = next_point_word(text, &at)).length > 0;) {
        struct save_point point;
        if (out->count == SAVE_POINTS_MAX || !integer_read_unsigned(word, &point.seconds) ||
            !integer_read_unsigned(next_point_word(text, &at), &point.changes) ||
            point.seconds == 0)
            return false;
        out->items[out->count++] = point;
    }
    out->skips_shutdown = out->count == 0;
    return true;
}

void save_points_append(struct buf *out, const struct save_points *points)
{
    for (unsigned i = 0; i < points->count; i++)
        buf_append_format(out, "%s%" PRIu64 " %" PRIu64, i > 0 ? " " : "", points->items[i].seconds,
                          points->items[i].changes);
}

bool save_points_are_reached(const struct save_points *points, uint64_t seconds, uint64_t changes)
{
    for (unsigned i = 0; i < points->count; i++)
        if (seconds >= points->items[i].seconds && changes >= points->items[i].changes)
            return true;
    return false;
}
