#include "core/strong/storage/record_store.h"

#include "base/check.h"

enum err record_store_get(const struct store *store, uint32_t keyspace, uint16_t slot,
                          struct slice key, struct record *out)
{
    struct store_key name;
    struct slice bytes;
    store_key_make(&name, keyspace, slot, key);
    enum err error =
        store->ops->get(store->self, STORE_RECORDS, store_key_slice(&name), &bytes, STORE_PLAIN);
    if (error != ERR_OK)
        return error;
    return record_decode(bytes, out) == ERR_OK ? ERR_OK : ERR_CORRUPT;
}

void record_store_expect(const struct store *store, uint32_t keyspace, const struct slice *keys,
                         size_t count)
{
    struct store_key names[STORE_EXPECTED_MAX];
    struct slice slices[STORE_EXPECTED_MAX];
    if (store->ops->expect == NULL || count == 1) // a single miss has nothing to overlap with
        return;
    CHECK(count <= STORE_EXPECTED_MAX);
    for (size_t i = 0; i < count; i++) {
        store_key_make(&names[i], keyspace, slot_of_key(keys[i]), keys[i]);
        slices[i] = store_key_slice(&names[i]);
    }
    store->ops->expect(store->self, STORE_RECORDS, slices, count);
}

struct scan {
    record_visit *visit;
    void *context;
    enum err error;
};

static bool visit_pair(void *context, struct slice name, struct slice value)
{
    struct scan *scan = context;
    uint32_t keyspace;
    uint16_t slot;
    struct slice key;
    struct record record;
    if (!store_key_parse(name, &keyspace, &slot, &key) || record_decode(value, &record) != ERR_OK) {
        scan->error = ERR_CORRUPT;
        return true;
    }
    return scan->visit(scan->context, key, &record);
}

enum err record_store_scan(const struct store *store, uint32_t keyspace, uint16_t slot,
                           struct slice from, record_visit *visit, void *context)
{
    struct scan scan = {.visit = visit, .context = context, .error = ERR_OK};
    struct store_key first;
    struct store_key end;
    store_key_make(&first, keyspace, slot, from);
    store_key_make(&end, keyspace, slot + 1u, slice_of(NULL, 0));
    enum err error = store->ops->scan(store->self, STORE_RECORDS, store_key_slice(&first),
                                      store_key_slice(&end), visit_pair, &scan, STORE_PLAIN);
    return error != ERR_OK ? error : scan.error;
}
