#include "cold_store.h"

#include "base/check.h"
#include "base/hash.h"

enum { CACHE_SLOTS = 1 << 16, FETCHES_MAX = 4096 };

struct cold_counts cold_counts;

static struct store *attached;
static const struct store_ops *inner;
static struct store_ops ops;
static uint64_t cache[CACHE_SLOTS];
static uint64_t tags[FETCHES_MAX];
static size_t fetch_count;

static uint64_t *slot_of(enum store_table table, struct slice key, uint64_t *hash)
{
    *hash = hash64(key, table) | 1;
    size_t at = (size_t)(*hash >> 1) % CACHE_SLOTS;
    while (cache[at] != 0 && cache[at] != *hash)
        at = (at + 1) % CACHE_SLOTS;
    return &cache[at];
}

static void add_to_cache(enum store_table table, struct slice key)
{
    uint64_t hash;
    uint64_t *slot = slot_of(table, key, &hash);
    *slot = hash;
}

// Returns false if the store refuses to read the pair.
static bool read_pair(enum store_table table, struct slice key, bool avoids_disk)
{
    uint64_t hash;
    bool is_missing = *slot_of(table, key, &hash) == 0;
    if (is_missing && avoids_disk)
        return false;
    cold_counts.pairs_read++;
    cold_counts.blocking_reads += is_missing;
    add_to_cache(table, key);
    return true;
}

static enum err get(void *self, enum store_table table, struct slice key, struct slice *out,
                    const struct store_mode *mode)
{
    enum err error = inner->get(self, table, key, out, STORE_PLAIN);
    return error != ERR_OK || read_pair(table, key, mode->avoids_disk) ? error : ERR_BUSY;
}

struct scanning {
    enum store_table table;
    store_visit *visit;
    void *context;
    uint32_t left;
    bool avoids_disk;
    bool is_refused;
};

static bool visit_pair(void *context, struct slice key, struct slice value)
{
    struct scanning *scanning = context;
    scanning->is_refused = !read_pair(scanning->table, key, scanning->avoids_disk);
    return !scanning->is_refused && scanning->visit(scanning->context, key, value);
}

static enum err scan(void *self, enum store_table table, struct slice first, struct slice end,
                     store_visit *visit, void *context, const struct store_mode *mode)
{
    struct scanning scanning = {
        .table = table, .visit = visit, .context = context, .avoids_disk = mode->avoids_disk};
    enum err error = inner->scan(self, table, first, end, visit_pair, &scanning, STORE_PLAIN);
    return scanning.is_refused ? ERR_BUSY : error;
}

static bool fetch_pair(void *context, struct slice key, struct slice value)
{
    struct scanning *scanning = context;
    (void)value;
    add_to_cache(scanning->table, key);
    return --scanning->left > 0;
}

static void fetch(void *self, const struct store_span *span, uint64_t tag)
{
    struct scanning scanning = {.table = span->table, .left = span->count};
    CHECK(fetch_count < FETCHES_MAX);
    tags[fetch_count++] = tag;
    if (span->count == 0)
        add_to_cache(span->table, span->first);
    else
        CHECK(inner->scan(self, span->table, span->first, span->end, fetch_pair, &scanning,
                          STORE_PLAIN) == ERR_OK);
}

void cold_store_evict_all(void)
{
    memset(cache, 0, sizeof cache);
}

void cold_store_attach(struct store *store)
{
    attached = store;
    inner = store->ops;
    ops = *inner;
    ops.get = get;
    ops.scan = scan;
    ops.fetch = fetch;
    store->ops = &ops;
    cold_store_evict_all();
    fetch_count = 0;
    cold_counts = (struct cold_counts){0};
}

void cold_store_detach(void)
{
    attached->ops = inner;
}

bool cold_store_finish_fetches(store_fetched *report, void *context)
{
    size_t count = fetch_count;
    for (size_t i = 0; i < count; i++)
        report(context, tags[i]);
    fetch_count -= count;
    memmove(tags, tags + count, fetch_count * sizeof *tags);
    cold_counts.round_trips += count > 0;
    return count > 0;
}
