#include "core/strong/storage/record_store.h"

#include "base/check.h"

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
