#include "core/strong/storage/prefetch.h"

void prefetch_start(struct prefetch *prefetch, const struct store_span *span)
{
    const struct store *store = prefetch->tail->store;
    store->ops->fetch(store->self, span, prefetch->handle);
    prefetch->pending++;
}

bool prefetch_span(struct prefetch *prefetch, const struct store_span *span)
{
    if (!prefetch_may_wait(prefetch) || store_is_cached(prefetch->tail->store, span))
        return false;
    // A span without a count is a single record, which a read takes from the tail if it is there.
    if (span->count == 0 && tail_find(prefetch->tail, span->first) != NULL)
        return false;
    prefetch_start(prefetch, span);
    return true;
}

bool prefetch_record(struct prefetch *prefetch, struct slice name, store_value_limit *limit)
{
    return prefetch_span(
        prefetch, &(struct store_span){.table = STORE_RECORDS, .first = name, .limit = limit});
}

bool prefetch_keys(struct prefetch *prefetch, uint32_t keyspace, const struct slice *keys,
                   size_t count)
{
    bool has_missed = false;
    if (!store_may_miss(prefetch->tail->store))
        return false;
    for (size_t i = 0; i < count; i++) {
        struct store_key name;
        store_key_of_key(&name, keyspace, keys[i]);
        has_missed |= prefetch_record(prefetch, store_key_slice(&name), NULL);
    }
    return has_missed;
}
