// Reads of single keys: from the read cache, the memtables, a filter, or LMDB.

#include "base/check.h"
#include "base/hash.h"
#include "store/engine/hot_store_parts.h"

// Test builds compare every answer of the cache and of a filter with the store.
#ifdef BRUSIO_MUTANTS
enum { CHECKS_ANSWERS = 1 };
#else
enum { CHECKS_ANSWERS = 0 };
#endif

// Returns the newest entry that the memtables have for a key, or NULL.
static const struct hot_entry *find_newest_entry(struct hot_store *store, enum store_table table,
                                                 struct slice key)
{
    const struct hot_shard *shard = hot_shards_find(&store->shards, table, key);
    const struct hot_entry *entry = hot_table_find(&shard->table, table, key);
    return entry == NULL && store->has_frozen ? hot_table_find(&store->frozen, table, key) : entry;
}

// `value` is NULL for an absent key. The disk may have been damaged since the answer was cached.
static void check_answer(struct hot_store *store, enum store_table table, struct slice key,
                         const struct slice *value, bool avoids_disk)
{
    const struct store *base = &store->config.base;
    const struct hot_entry *entry = find_newest_entry(store, table, key);
    struct slice stored;
    CHECK(entry == NULL || (value == NULL && entry->removed));
    if (entry != NULL)
        return;
    enum err error = base->ops->get(base->self, table, key, &stored,
                                    &(struct store_mode){.avoids_disk = avoids_disk});
    CHECK(error != ERR_NOT_FOUND || value == NULL);
    CHECK(error != ERR_OK || (value != NULL && slice_equal(*value, stored)));
}

static void advance_filter(struct hot_store *store, struct slice key, bool avoids_disk)
{
    const struct hot_store_config *config = &store->config;
    const struct store port = hot_store_port(store);
    if (store->replaying || !absent_filter_on_miss(&store->filter, key) ||
        (config->is_cold != NULL && config->is_cold(config->context)))
        return;
    absent_filter_step(&store->filter, key, &port, avoids_disk);
}

static enum err read_base(struct hot_store *store, enum store_table table, struct slice key,
                          uint64_t hash, struct slice *out, const struct store_mode *mode)
{
    const struct store *base = &store->config.base;
    enum err error = base->ops->get(base->self, table, key, out, mode);
    if (error == ERR_OK)
        read_cache_keep(&store->cache, hash, table, key, *out);
    else if (error == ERR_NOT_FOUND && table == STORE_RECORDS)
        advance_filter(store, key, mode->avoids_disk);
    return error;
}

static bool is_absent(const struct hot_store *store, enum store_table table, struct slice key,
                      uint64_t hash)
{
    return table == STORE_RECORDS && absent_filter_lacks(&store->filter, key, hash);
}

// The cache can be asked first, because a write removes its key from it.
enum err hot_store_get(void *self, enum store_table table, struct slice key, struct slice *out,
                       const struct store_mode *mode)
{
    struct hot_store *store = self;
    CHECK(!store->visiting);
    CHECK(table < STORE_TABLE_COUNT);
    *out = slice_of(NULL, 0);
    if (table == STORE_META && slice_equal(key, log_checkpoint_key()))
        return ERR_NOT_FOUND;
    uint64_t hash = hash64(key, store->config.seed);
    bool is_cached = read_cache_find(&store->cache, hash, table, key, out);
    if (is_cached || is_absent(store, table, key, hash)) {
        if (CHECKS_ANSWERS)
            check_answer(store, table, key, is_cached ? out : NULL, mode->avoids_disk);
        return is_cached ? ERR_OK : ERR_NOT_FOUND;
    }
    const struct hot_entry *entry = find_newest_entry(store, table, key);
    if (entry == NULL)
        return read_base(store, table, key, hash, out, mode);
    if (entry->removed)
        return ERR_NOT_FOUND;
    *out = hot_entry_value(entry);
    return ERR_OK;
}

void hot_store_expect(void *self, enum store_table table, const struct slice *keys, size_t count)
{
    struct hot_store *store = self;
    const struct hot_table *tables[STORE_EXPECTED_MAX];
    uint64_t hashes[STORE_EXPECTED_MAX];
    CHECK(count <= STORE_EXPECTED_MAX);
    for (size_t i = 0; i < count; i++) {
        hashes[i] = hash64(keys[i], store->config.seed);
        (void)read_cache_prefetch(&store->cache, hashes[i], 0);
    }
    for (size_t i = 0; i < count; i++) {
        tables[i] = NULL;
        if (read_cache_prefetch(&store->cache, hashes[i], 1))
            continue;
        absent_filter_prefetch(&store->filter, keys[i]);
        tables[i] = &hot_shards_find(&store->shards, table, keys[i])->table;
    }
    for (int step = 0; step < HOT_FETCH_STEPS; step++)
        for (size_t i = 0; i < count; i++)
            if (tables[i] != NULL)
                (void)hot_table_fetch(tables[i], table, hashes[i], step);
}

bool hot_store_has(struct hot_store *store, enum store_table table, struct slice key)
{
    return find_newest_entry(store, table, key) != NULL;
}

bool hot_store_is_in_memory(struct hot_store *store, enum store_table table, struct slice key)
{
    struct slice value;
    uint64_t hash = hash64(key, store->config.seed);
    return hot_store_has(store, table, key) || is_absent(store, table, key, hash) ||
           read_cache_find(&store->cache, hash, table, key, &value);
}
