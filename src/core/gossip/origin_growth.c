#include "core/gossip/origin_growth.h"

#define RECORD_PREFIX "origins/"

enum {
    PREFIX_BYTES = sizeof RECORD_PREFIX - 1,
    NAME_BYTES = PREFIX_BYTES + 8,
    RECORD_BYTES_MAX = 40,
    SAMPLED_ORIGINS_MIN = 1000,
    DAY_MS = 24 * 3600 * 1000,
    PERIOD_DAYS = 30,
    OBSERVED_DAYS_MIN = 7
};

struct sample {
    uint64_t day;
    uint64_t origins;
};

static struct slice growth_record_name(const struct space *space, uint8_t room[NAME_BYTES])
{
    memcpy(room, RECORD_PREFIX, sizeof RECORD_PREFIX);
    put_be(room + PREFIX_BYTES, 8, space->id);
    return slice_of(room, NAME_BYTES);
}

static bool load_samples(const struct space *space, struct sample *older, struct sample *newer)
{
    uint8_t name[NAME_BYTES];
    struct slice bytes;
    if (overlay_get(space->store, STORE_META, growth_record_name(space, name), &bytes) != ERR_OK)
        return false;
    struct cursor in = cursor_of(bytes);
    older->day = cursor_varint(&in);
    older->origins = cursor_varint(&in);
    newer->day = cursor_varint(&in);
    newer->origins = cursor_varint(&in);
    return cursor_finish(&in) == ERR_OK;
}

void origin_growth_sample(struct space *space, struct effects *effects, uint64_t utc_ms)
{
    const struct sample now = {utc_ms / DAY_MS, knowledge_origins(&space->known)};
    struct sample older, newer;
    uint8_t name[NAME_BYTES];
    struct buf bytes;
    if (now.origins < SAMPLED_ORIGINS_MIN || utc_ms == 0)
        return;
    if (!load_samples(space, &older, &newer) || now.day < newer.day)
        newer = now;
    else if (now.day < newer.day + PERIOD_DAYS)
        return;
    buf_init(&bytes, RECORD_BYTES_MAX);
    buf_append_varint(&bytes, newer.day);
    buf_append_varint(&bytes, newer.origins);
    buf_append_varint(&bytes, now.day);
    buf_append_varint(&bytes, now.origins);
    overlay_put(space->store, effects, STORE_META, growth_record_name(space, name),
                buf_slice(&bytes));
    buf_release(&bytes);
}

void origin_growth_forget(struct space *space, struct effects *effects)
{
    struct sample older, newer;
    uint8_t name[NAME_BYTES];
    if (load_samples(space, &older, &newer))
        overlay_remove(space->store, effects, STORE_META, growth_record_name(space, name));
}

uint64_t origin_growth_days_left(const struct space *space, uint64_t utc_ms, uint64_t limit)
{
    const struct sample now = {utc_ms / DAY_MS, knowledge_origins(&space->known)};
    struct sample older, newer;
    if (now.origins >= limit)
        return 0;
    if (now.origins < SAMPLED_ORIGINS_MIN || !load_samples(space, &older, &newer) ||
        now.day < older.day + OBSERVED_DAYS_MIN || now.origins <= older.origins)
        return UINT64_MAX;
    return (limit - now.origins) * (now.day - older.day) / (now.origins - older.origins);
}
