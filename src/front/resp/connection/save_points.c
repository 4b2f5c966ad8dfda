#include "front/resp/connection/save_points.h"

#include "base/integer.h"
#include "redis_format/words.h"

#include <inttypes.h>

static bool take_point_number(struct slice *text, uint64_t *out)
{
    struct buf word;
    buf_init(&word, SIZE_MAX);
    bool is_valid = words_remain(text) && words_take(text, &word) &&
                    integer_read_unsigned(buf_slice(&word), out);
    buf_release(&word);
    return is_valid;
}

bool save_points_parse(struct slice text, struct save_points *out)
{
    *out = (struct save_points){0};
    while (words_remain(&text)) {
        struct save_point point;
        if (out->count == SAVE_POINTS_MAX || !take_point_number(&text, &point.seconds) ||
            !take_point_number(&text, &point.changes) || point.seconds == 0)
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
