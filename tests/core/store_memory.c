#include "store_memory.h"

#include "base/check.h"
#include "memory_disk.h"

#include <stdlib.h>

struct store_memory {
    struct store_memory_config config;
    struct memory_disk disk;
    struct store reader;
    uint64_t committed;
    uint64_t applied; // the last batch that ended well
    uint64_t reported;
    bool full;
};

static void put(void *self, enum store_table table, struct slice key, struct slice value)
{
    struct store_memory *store = self;
    memory_disk_queue(&store->disk, table, false, key, value);
}

static void remove_key(void *self, enum store_table table, struct slice key)
{
    struct store_memory *store = self;
    memory_disk_queue(&store->disk, table, true, key, slice_of(NULL, 0));
}

static uint64_t used_bytes(const struct store_memory *store)
{
    return store->disk.bytes + store->disk.queue_bytes;
}

static uint64_t commit(void *self)
{
    struct store_memory *store = self;
    store->committed++;
    store->full = store->full || used_bytes(store) > store->config.size_bytes_max;
    if (!store->full) {
        memory_disk_apply(&store->disk, SIZE_MAX);
        store->applied = store->committed;
    }
    memory_disk_lose(&store->disk);
    if (store->config.notify != NULL)
        store->config.notify(store->config.context);
    return store->committed;
}

static enum err get(void *self, enum store_table table, struct slice key, struct slice *out,
                    const struct store_mode *mode)
{
    struct store_memory *store = self;
    return store->reader.ops->get(store->reader.self, table, key, out, mode);
}

static enum err scan(void *self, enum store_table table, struct slice first, struct slice end,
                     store_visit *visit, void *context, const struct store_mode *mode)
{
    struct store_memory *store = self;
    return store->reader.ops->scan(store->reader.self, table, first, end, visit, context, mode);
}

static enum store_room room(void *self)
{
    const struct store_memory *store = self;
    uint64_t limit = store->config.size_bytes_max;
    uint64_t taken = used_bytes(store);
    uint64_t left = taken < limit ? limit - taken : 0;
    if (store->full || left < limit / 16)
        return STORE_ROOM_NONE;
    return left < limit / 4 ? STORE_ROOM_LOW : STORE_ROOM_PLENTY;
}

struct store_memory *store_memory_new(const struct store_memory_config *config)
{
    CHECK(config->done != NULL);
    struct store_memory *store = memory_zeroed(1, sizeof *store);
    store->config = *config;
    if (store->config.size_bytes_max == 0)
        store->config.size_bytes_max = STORE_MEMORY_SIZE_BYTES_DEFAULT;
    memory_disk_init(&store->disk);
    store->reader = memory_disk_reader(&store->disk);
    return store;
}

struct store store_memory_port(struct store_memory *store)
{
    static const struct store_ops ops = {
        .put = put, .remove = remove_key, .commit = commit, .get = get, .scan = scan, .room = room};
    return (struct store){.ops = &ops, .self = store};
}

void store_memory_poll(struct store_memory *store)
{
    uint64_t reported = store->reported;
    uint64_t applied = store->applied;
    uint64_t committed = store->committed;
    CHECK(!store->disk.visiting);
    store->reported = committed; // what `done` commits is for the next poll
    if (applied > reported)
        store->config.done(store->config.context, applied, ERR_OK);
    if (committed > applied && committed > reported)
        store->config.done(store->config.context, committed, ERR_FULL);
}

void store_memory_close(struct store_memory *store)
{
    if (store == NULL)
        return;
    memory_disk_release(&store->disk);
    free(store);
}
