#include "core/strong/storage/storage.h"

#include "base/check.h"
#include "base/hash.h"
#include "core/strong/storage/damage.h"
#include "core/strong/storage/digest_notes.h"
#include "core/strong/storage/key_counts.h"
#include "core/strong/storage/key_index.h"
#include "core/strong/storage/lost_notes.h"

#include <stdlib.h>

static void on_damage(void *storage, struct slice name, bool is_pair)
{
    if (is_pair)
        damage_note_pair(storage, name);
    else
        damage_note(storage, name);
}

enum err storage_init(struct storage *storage, const struct local_node *local,
                      const struct store *data)
{
    *storage = (struct storage){.local = local,
                                .data = data,
                                .background.store = data,
                                .urgent = {.store = data, .is_urgent = true}};
    tail_init(&storage->tail, data);
    storage->tail.on_damage = on_damage;
    storage->tail.damage_context = storage;
    collection_cache_init(&storage->cache);
    read_snapshots_init(&storage->snapshots, &storage->tail);
    list_init(&storage->key_counts);
    list_init(&storage->index_scans);
    list_init(&storage->digests);
    buf_init(&storage->damaged_pairs, (size_t)2 * DAMAGED_PAIRS_BYTES);
    buf_init(&storage->note, STORE_VALUE_BYTES_MAX);
    key_index_load(storage);
    enum err error = expiries_init(&storage->expiries, data);
    if (error == ERR_OK)
        error = lag_note_load(&storage->lag_note, data);
    if (error == ERR_OK)
        error = digest_notes_load(storage);
    if (error == ERR_OK)
        error = lost_notes_load(storage);
    return error == ERR_OK ? key_counts_load(storage) : error;
}

void storage_release(struct storage *storage)
{
    key_counts_release(storage);
    key_index_release(storage);
    digests_release(storage);
    lost_table_release(&storage->integrity.lost);
    buf_release(&storage->damaged_pairs);
    free(storage->prefix_job);
    collection_cache_release(&storage->cache);
    lag_note_release(&storage->lag_note);
    tail_release(&storage->tail);
    slot_pasts_release(&storage->pasts);
    buf_release(&storage->note);
}

// The cache of collections needs two steps, because only its index tells where a head is.
void storage_expect_records(const struct storage *storage, const struct slice *names, size_t count)
{
    uint64_t hashes[STORE_EXPECTED_MAX];
    const struct store *store = storage->data;
    if (store->ops->expect == NULL || count == 1) // a single miss has nothing to overlap with
        return;
    CHECK(count <= STORE_EXPECTED_MAX);
    size_t cached_count = storage->cache.bytes > 0 ? count : 0;
    for (size_t i = 0; i < cached_count; i++) {
        hashes[i] = hash64(names[i], 0);
        cache_index_prefetch(&storage->cache.index, hashes[i]);
    }
    store->ops->expect(store->self, STORE_RECORDS, names, count);
    // The lookup is made only for its side effect, which loads the record into the CPU cache.
    for (size_t i = 0; i < cached_count; i++)
        (void)cache_index_find(&storage->cache.index, hashes[i]);
}

void storage_expect_keys(const struct storage *storage, uint32_t keyspace, const struct slice *keys,
                         size_t count)
{
    struct store_key names[STORE_EXPECTED_MAX];
    struct slice slices[STORE_EXPECTED_MAX];
    if (count <= 1)
        return;
    CHECK(count <= STORE_EXPECTED_MAX);
    for (size_t i = 0; i < count; i++) {
        store_key_make(&names[i], keyspace, slot_of_key(keys[i]), keys[i]);
        slices[i] = store_key_slice(&names[i]);
    }
    storage_expect_records(storage, slices, count);
}
