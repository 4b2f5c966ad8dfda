#include "host/watched_store.h"

static bool is_repairable(const struct watched_store *watched, enum store_table table)
{
    bool is_strong = table == STORE_RECORDS || table == STORE_KEY_INDEX || table == STORE_EXPIRIES;
    bool is_optimistic = table == STORE_OPERATIONS || table == STORE_VERSIONS;
    return (is_strong || (is_optimistic && watched->scrubs)) &&
           watched->inner.ops->room(watched->inner.self) != STORE_ROOM_NONE;
}

static void note_failure(struct watched_store *watched, enum store_table table, enum err error)
{
    if (error == ERR_CORRUPT && is_repairable(watched, table))
        watched->needs_scrub |= table != STORE_RECORDS;
    else if (watched->error == ERR_OK)
        watched->error = error;
}

static inline enum err note(struct watched_store *watched, enum store_table table, enum err error)
{
    if (error != ERR_OK && error != ERR_NOT_FOUND && error != ERR_BUSY)
        note_failure(watched, table, error);
    return error;
}

static void put(void *self, enum store_table table, struct slice key, struct slice value)
{
    struct watched_store *watched = self;
    watched->inner.ops->put(watched->inner.self, table, key, value);
}

static void drop(void *self, enum store_table table, struct slice key)
{
    struct watched_store *watched = self;
    watched->inner.ops->remove(watched->inner.self, table, key);
}

static uint64_t commit(void *self)
{
    struct watched_store *watched = self;
    return watched->inner.ops->commit(watched->inner.self);
}

static enum err get(void *self, enum store_table table, struct slice key, struct slice *out,
                    const struct store_mode *mode)
{
    struct watched_store *watched = self;
    return note(watched, table,
                watched->inner.ops->get(watched->inner.self, table, key, out, mode));
}

static void expect(void *self, enum store_table table, const struct slice *keys, size_t count)
{
    struct watched_store *watched = self;
    if (watched->inner.ops->expect != NULL)
        watched->inner.ops->expect(watched->inner.self, table, keys, count);
}

static enum err scan(void *self, enum store_table table, struct slice first, struct slice end,
                     store_visit *visit, void *context, const struct store_mode *mode)
{
    struct watched_store *watched = self;
    return note(
        watched, table,
        watched->inner.ops->scan(watched->inner.self, table, first, end, visit, context, mode));
}

static bool is_cached(void *self, const struct store_span *span)
{
    struct watched_store *watched = self;
    return store_is_cached(&watched->inner, span);
}

static void fetch(void *self, const struct store_span *span, uint64_t tag)
{
    struct watched_store *watched = self;
    watched->inner.ops->fetch(watched->inner.self, span, tag);
}

static enum store_room room(void *self)
{
    struct watched_store *watched = self;
    return watched->inner.ops->room(watched->inner.self);
}

static enum store_congestion congestion(void *self)
{
    struct watched_store *watched = self;
    return store_congestion(&watched->inner);
}

static uint64_t headroom(void *self)
{
    struct watched_store *watched = self;
    return store_headroom(&watched->inner);
}

static uint64_t spare(void *self)
{
    struct watched_store *watched = self;
    return store_spare(&watched->inner);
}

struct store watched_store_port(struct watched_store *watched)
{
    static const struct store_ops ops = {.put = put,
                                         .remove = drop,
                                         .commit = commit,
                                         .get = get,
                                         .expect = expect,
                                         .scan = scan,
                                         .is_cached = is_cached,
                                         .fetch = fetch,
                                         .room = room,
                                         .congestion = congestion,
                                         .spare = spare,
                                         .headroom = headroom};
    return (struct store){.ops = &ops, .self = watched};
}
