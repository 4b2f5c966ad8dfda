#include "core/strong/storage/tail.h"

#include "memory_disk.h"
#include "testing.h"

enum { KEYSPACE = 7, SLOT = 300 };

static void store_record(struct memory_disk *memory, uint32_t keyspace, unsigned slot,
                         const char *key, const char *value)
{
    struct store_key name;
    struct buf bytes;
    struct record record = {.stamp = stamp_make(1, 1, 1), .value = slice_of_text(value)};
    store_key_make(&name, keyspace, slot, slice_of_text(key));
    buf_init(&bytes, VALUE_BYTES_MAX);
    record_encode(&bytes, &record);
    memory_disk_queue(memory, STORE_RECORDS, false, store_key_slice(&name), buf_slice(&bytes));
    memory_disk_apply(memory, SIZE_MAX);
    buf_release(&bytes);
}

static void store_damage(struct memory_disk *memory, const char *key)
{
    struct store_key name;
    store_key_make(&name, KEYSPACE, SLOT, slice_of_text(key));
    memory_disk_queue(memory, STORE_RECORDS, false, store_key_slice(&name), slice_of_text("\xff"));
    memory_disk_apply(memory, SIZE_MAX);
}

TEST(test_record_store__key_is_taken_apart)
{
    struct store_key name;
    char longest[KEY_BYTES_MAX];
    memset(longest, 'x', sizeof longest);
    store_key_make(&name, UINT32_MAX, SLOTS - 1, slice_of(longest, sizeof longest));
    struct slice bytes = store_key_slice(&name);
    assert_true(store_key_is_valid(bytes));
    assert_int_equal(store_key_keyspace(bytes), UINT32_MAX);
    assert_int_equal(store_key_slot(bytes), SLOTS - 1);
    assert_true(slice_equal(store_key_name(bytes), slice_of(longest, sizeof longest)));
}

TEST(test_record_store__bad_keys_are_refused)
{
    struct store_key name;
    store_key_make(&name, KEYSPACE, SLOT, slice_of_text("k"));
    for (size_t length = 0; length <= STORE_KEY_PREFIX_BYTES; length++)
        assert_false(store_key_is_valid(slice_of(name.bytes, length)));
    store_key_of(&name, KEYSPACE, RECORD_KIND_COUNT - 1, SLOTS, slice_of_text("k"));
    assert_false(store_key_is_valid(store_key_slice(&name)));
    store_key_make(&name, KEYSPACE, SLOT, slice_of(name.bytes, 0));
    name.length = STORE_KEY_PREFIX_BYTES + KEY_BYTES_MAX + 1;
    memset(name.bytes + STORE_KEY_PREFIX_BYTES, 'x', KEY_BYTES_MAX + 1);
    assert_false(store_key_is_valid(store_key_slice(&name)));
}

TEST(test_record_store__keys_sort_by_keyspace_slot_and_key)
{
    static const struct {
        uint32_t keyspace;
        unsigned slot;
        const char *key;
    } ascending[] = {{1, 0, "z"},    {1, 255, "b"}, {1, 256, "a"}, {1, 256, "aa"},
                     {1, SLOTS, ""}, {2, 0, ""},    {2, 0, "a"},   {256, 0, "a"}};
    for (size_t i = 1; i < sizeof ascending / sizeof ascending[0]; i++) {
        struct store_key a;
        struct store_key b;
        store_key_make(&a, ascending[i - 1].keyspace, ascending[i - 1].slot,
                       slice_of_text(ascending[i - 1].key));
        store_key_make(&b, ascending[i].keyspace, ascending[i].slot,
                       slice_of_text(ascending[i].key));
        assert_true(slice_compare(store_key_slice(&a), store_key_slice(&b)) < 0);
    }
}

static void count_damage(void *reports, struct slice name, bool is_pair)
{
    (void)name;
    (void)is_pair;
    ++*(unsigned *)reports;
}

static unsigned damage_reports;

static void open_tail(struct tail *tail, const struct store *store)
{
    tail_init(tail, store);
    tail->on_damage = count_damage;
    tail->damage_context = &damage_reports;
    damage_reports = 0;
}

static enum err get(const struct store *store, uint32_t keyspace, uint16_t slot, struct slice key,
                    struct record *out)
{
    struct tail tail;
    struct store_key name;
    open_tail(&tail, store);
    store_key_make(&name, keyspace, slot, key);
    enum err error = tail_read(&tail, NULL, store_key_slice(&name), out);
    tail_release(&tail);
    return error;
}

static enum err scan(const struct store *store, uint32_t keyspace, uint16_t slot, struct slice from,
                     txn_visit *visitor, void *context)
{
    struct tail tail;
    struct store_key first;
    struct store_key end;
    open_tail(&tail, store);
    store_key_make(&first, keyspace, slot, from);
    store_key_make(&end, keyspace, slot + 1u, slice_of(NULL, 0));
    enum err error = tail_scan(&tail, store_key_slice(&first), store_key_slice(&end), visitor,
                               context, STORE_PLAIN);
    tail_release(&tail);
    return error;
}

TEST(test_record_store__gets_or_says_why_not)
{
    struct memory_disk memory;
    struct record record;
    memory_disk_init(&memory);
    struct store store = memory_disk_reader(&memory);
    store_record(&memory, KEYSPACE, SLOT, "k", "value");
    store_damage(&memory, "bad");
    assert_int_equal(get(&store, KEYSPACE, SLOT, slice_of_text("k"), &record), ERR_OK);
    assert_true(slice_equal(record.value, slice_of_text("value")));
    assert_int_equal(get(&store, KEYSPACE, SLOT, slice_of_text("none"), &record), ERR_NOT_FOUND);
    assert_int_equal(get(&store, KEYSPACE, SLOT + 1, slice_of_text("k"), &record), ERR_NOT_FOUND);
    assert_int_equal(get(&store, KEYSPACE + 1, SLOT, slice_of_text("k"), &record), ERR_NOT_FOUND);
    assert_int_equal(get(&store, KEYSPACE, SLOT, slice_of_text("bad"), &record), ERR_CORRUPT);
    memory_disk_release(&memory);
}

struct visits {
    char keys[8]; // their first letters
    unsigned count;
    unsigned most;
};

static bool visit(void *context, struct slice name, const struct record *record)
{
    struct visits *visits = context;
    assert_true(slice_equal(record->value, slice_of_text("v")));
    visits->keys[visits->count++] = (char)store_key_name(name).bytes[0];
    return visits->count < visits->most;
}

TEST(test_record_store__scans_one_slot_in_order)
{
    struct memory_disk memory;
    struct visits visits = {.most = 8};
    memory_disk_init(&memory);
    struct store store = memory_disk_reader(&memory);
    store_record(&memory, KEYSPACE, SLOT, "c", "v");
    store_record(&memory, KEYSPACE, SLOT, "a", "v");
    store_record(&memory, KEYSPACE, SLOT, "b", "v");
    store_record(&memory, KEYSPACE, SLOT - 1, "x", "v");
    store_record(&memory, KEYSPACE, SLOT + 1, "y", "v");
    store_record(&memory, KEYSPACE + 1, SLOT, "z", "v");
    enum err error = scan(&store, KEYSPACE, SLOT, slice_of_text(""), visit, &visits);
    assert_int_equal(error, ERR_OK);
    assert_string_equal(visits.keys, "abc");
    visits = (struct visits){.most = 1};
    assert_int_equal(scan(&store, KEYSPACE, SLOT, slice_of_text("b"), visit, &visits), ERR_OK);
    assert_string_equal(visits.keys, "b");
    memory_disk_release(&memory);
}

TEST(test_record_store__scan_stops_at_damage_and_reports_it)
{
    struct memory_disk memory;
    struct visits visits = {.most = 8};
    memory_disk_init(&memory);
    struct store store = memory_disk_reader(&memory);
    store_record(&memory, KEYSPACE, SLOT, "a", "v");
    store_damage(&memory, "b");
    store_record(&memory, KEYSPACE, SLOT, "c", "v");
    enum err error = scan(&store, KEYSPACE, SLOT, slice_of_text(""), visit, &visits);
    assert_int_equal(error, ERR_CORRUPT);
    assert_string_equal(visits.keys, "a");
    assert_int_equal(damage_reports, 1);
    memory_disk_release(&memory);
}
