#include "front/http/keys/watch_sources.h"

#include "base/text.h"
#include "core/strong/listing/feed_page.h"

#include <inttypes.h>
#include <stdio.h>

enum { START_BYTES_MAX = 64, DIGITS_MAX = 19 };

void watch_sources_find(struct watch_sources *sources, const struct cluster_map *map,
                        const struct map_keyspace *keyspace)
{
    bool is_found[NODES_MAX + 1] = {false};
    *sources =
        (struct watch_sources){.cluster = map->cluster.low, .layout = feed_layout(map, keyspace)};
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        node_id primary = map_keyspace_slot(keyspace, (uint16_t)slot)->primary;
        if (!is_found[primary])
            sources->all[sources->count++] = (struct watch_source){(uint16_t)slot, FEED_NEWEST};
        is_found[primary] = true;
    }
}

static void format_start(const struct watch_sources *sources, char start[START_BYTES_MAX])
{
    snprintf(start, START_BYTES_MAX, "%" PRIx64 ".%" PRIx64, sources->cluster, sources->layout);
}

void watch_sources_append_id(struct buf *out, const struct watch_sources *sources)
{
    char start[START_BYTES_MAX];
    format_start(sources, start);
    buf_append_format(out, "id: %s", start);
    for (unsigned i = 0; i < sources->count; i++)
        buf_append_format(out, "%c%" PRIu64, i == 0 ? '-' : '.', sources->all[i].position);
    buf_append_u8(out, '\n');
}

bool watch_sources_resume(struct watch_sources *sources, struct slice id)
{
    char start[START_BYTES_MAX];
    struct watch_sources resumed = *sources;
    format_start(sources, start);
    if (!slice_begins(id, slice_of_text(start)))
        return false;
    size_t at = strlen(start);
    for (unsigned i = 0; i < sources->count; i++) {
        if (at == id.length || id.bytes[at] != (i == 0 ? '-' : '.'))
            return false;
        size_t first = ++at;
        uint64_t position = 0;
        for (; at < id.length && at < first + DIGITS_MAX && text_is_digit(id.bytes[at]); at++)
            position = position * 10 + (uint64_t)(id.bytes[at] - '0');
        if (at == first)
            return false;
        resumed.all[i].position = position;
    }
    if (at == id.length)
        *sources = resumed;
    return at == id.length;
}
