// Any bytes are a store key or none, and each store key has one form. Tables of any pairs, of any
// bytes, are scanned slot by slot: what is a record is visited in order, all else is damage, and
// what a scan shows, a get gives.
#include "base/check.h"
#include "core/strong/storage/tail.h"
#include "input.h"
#include "store_memory.h"

enum { PAIRS_MAX = 32, KEYSPACES = 2, SLOTS_USED = 3 };

static void ignore_done(void *context, uint64_t batch, enum err error)
{
    (void)context;
    (void)batch;
    CHECK(error == ERR_OK);
}

static void try_key(struct slice bytes)
{
    struct store_key again;
    if (!store_key_is_valid(bytes))
        return;
    CHECK(store_key_slot(bytes) < SLOTS);
    store_key_of(&again, store_key_keyspace(bytes), store_key_kind(bytes), store_key_slot(bytes),
                 store_key_name(bytes));
    CHECK(slice_equal(store_key_slice(&again), bytes));
}

static void put_pair(const struct store *store, struct cursor *input)
{
    struct store_key name;
    struct buf value;
    unsigned how = input_below(input, 4);
    uint32_t keyspace = input_below(input, KEYSPACES);
    unsigned slot = input_below(input, SLOTS_USED);
    struct slice key = input_run(input, 12);
    struct slice bytes = input_run(input, 40);
    struct record record = {.stamp = {1, 1}, .value = bytes};
    store_key_make(&name, keyspace, slot, key);
    buf_init(&value, RECORD_OVERHEAD_MAX + 64);
    if (how == 0)
        buf_append_slice(&value, bytes);
    else
        record_encode(&value, &record);
    store->ops->put(store->self, STORE_RECORDS, store_key_slice(&name), buf_slice(&value));
    buf_release(&value);
}

struct seen {
    struct slice keys[PAIRS_MAX]; // of the store: valid while nothing is committed
    struct record records[PAIRS_MAX];
    unsigned count;
};

static bool see(void *context, struct slice key, const struct record *record)
{
    struct seen *seen = context;
    CHECK(seen->count < PAIRS_MAX && store_key_is_valid(key));
    CHECK(seen->count == 0 || slice_compare(seen->keys[seen->count - 1], key) < 0);
    seen->keys[seen->count] = key;
    seen->records[seen->count++] = *record;
    return true;
}

static void ignore_damage(void *context, struct slice name, bool is_pair)
{
    (void)context;
    (void)name;
    (void)is_pair;
}

static void scan_slot(const struct store *store, uint32_t keyspace, uint16_t slot,
                      struct slice from)
{
    static struct seen seen;
    seen.count = 0;
    struct tail tail;
    struct store_key first;
    struct store_key end;
    tail_init(&tail, store);
    tail.on_damage = ignore_damage;
    store_key_make(&first, keyspace, slot, from);
    store_key_make(&end, keyspace, slot + 1u, slice_of(NULL, 0));
    enum err error =
        tail_scan(&tail, store_key_slice(&first), store_key_slice(&end), see, &seen, STORE_PLAIN);
    CHECK(error == ERR_OK || error == ERR_CORRUPT);
    for (unsigned i = 0; i < seen.count; i++) {
        struct record record;
        CHECK(slice_compare(seen.keys[i], store_key_slice(&first)) >= 0);
        CHECK(tail_read(&tail, NULL, seen.keys[i], &record) == ERR_OK);
        CHECK(stamp_compare(record.stamp, seen.records[i].stamp) == 0);
        CHECK(slice_equal(record.value, seen.records[i].value));
    }
    tail_release(&tail);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    const struct store_memory_config config = {.done = ignore_done};
    struct cursor input = cursor_of(slice_of(bytes, length));
    struct store_memory *memory = store_memory_new(&config);
    const struct store store = store_memory_port(memory);
    try_key(slice_of(bytes, length));
    for (unsigned i = 0; i < PAIRS_MAX && input_more(&input); i++)
        put_pair(&store, &input);
    (void)store.ops->commit(store.self);
    struct slice from = slice_of(bytes, length < 4 ? length : 4);
    for (uint32_t keyspace = 0; keyspace < KEYSPACES; keyspace++)
        for (uint16_t slot = 0; slot < SLOTS_USED; slot++) {
            scan_slot(&store, keyspace, slot, slice_of(NULL, 0));
            scan_slot(&store, keyspace, slot, from);
        }
    store_memory_close(memory);
    return 0;
}
