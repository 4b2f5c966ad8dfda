// Takes snapshots of collections, long keys and flushed keys while transactions change them.
#include "cold_store.h"
#include "core/tree/collection.h"
#include "core/txn/flush.h"
#include "host/snapshot.h"
#include "memory_disk.h"
#include "model/snapshot_entry.h"
#include "spill_disk.h"
#include "testing.h"
#include "snapshot_source.h"

enum { KEYSPACE = 7, ELEMENT_BYTES = 250, ELEMENTS = 10000, BATCH = 100 };
// This many elements need more pages than one range of host/snapshot_fetch.c has.
enum { LARGE_TREE_ELEMENTS = 2 * ELEMENTS };

static struct memory_disk disk;
static struct store store;
static struct snapshot *snapshot;
static struct txn txn;
static struct rng rng;
static struct progress_hook *progress;
static struct background background;

static enum err get(void *self, struct slice name, struct record *out)
{
    struct slice value;
    (void)self;
    enum err error = store.ops->get(store.self, STORE_RECORDS, name, &value, STORE_PLAIN);
    return error == ERR_OK ? record_decode(value, out) : error;
}

static void write_record(void *self, const struct txn_write *write)
{
    struct buf bytes;
    (void)self;
    if (snapshot != NULL)
        snapshot_keep(snapshot, &store, write->name, write->record.dead);
    buf_init(&bytes, VALUE_BYTES_MAX);
    record_encode(&bytes, &write->record);
    if (write->record.dead)
        memory_disk_remove(&disk, STORE_RECORDS, write->name);
    else
        memory_disk_put(&disk, STORE_RECORDS, write->name, buf_slice(&bytes));
    buf_release(&bytes);
}

static struct stamp flushed(void *self)
{
    struct store_key name;
    struct record record;
    flush_name(&name, KEYSPACE);
    return get(self, store_key_slice(&name), &record) == ERR_OK ? flush_decode(&record)
                                                                : (struct stamp){0};
}

static int set_up(void **state)
{
    static const struct txn_source_ops ops = {
        .get = get, .write = write_record, .flushed = flushed};
    (void)state;
    memory_disk_init(&disk);
    store = memory_disk_reader(&disk);
    background = (struct background){.store = &store};
    snapshot = NULL;
    progress = NULL;
    rng_init(&rng, 1);
    txn_init(&txn);
    txn_begin(&txn, &(struct txn_setting){.ops = &ops,
                                          .rng = &rng,
                                          .keyspace = KEYSPACE,
                                          .reach = TXN_ALL_SLOTS,
                                          .may_write = true,
                                          .now_ms = 1,
                                          .stamp = stamp_make(1, 1, 1)});
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    snapshot_free(snapshot);
    txn_release(&txn);
    memory_disk_release(&disk);
    return 0;
}

#define SNAPSHOT_TEST(name) TEST_WITH(name, set_up, tear_down)

static bool has_all(void *context, uint32_t keyspace, uint16_t slot)
{
    (void)context, (void)keyspace, (void)slot;
    return true;
}

static void begin_with(struct snapshot_config config)
{
    static const uint32_t keyspaces[] = {KEYSPACE + 1, KEYSPACE};
    snapshot = snapshot_new(keyspaces, 2, has_all, NULL, &config);
}

static void begin_snapshot(size_t bytes_max)
{
    begin_with((struct snapshot_config){.bytes_max = bytes_max});
}

// Appends elements that start with their number, and removes the first `popped` elements.
static void push(struct slice key, unsigned first, unsigned end, unsigned popped)
{
    struct collection list;
    uint8_t bytes[ELEMENT_BYTES] = {0};
    assert_true(collection_open(&txn, key, VALUE_LIST, &list));
    for (; first < end; first++) {
        memcpy(bytes, &first, sizeof first);
        tree_insert(&list.trees[0], list.trees[0].count, slice_of(bytes, sizeof bytes));
    }
    tree_remove_range(&list.trees[0], 0, popped);
    (void)collection_close(&list);
    assert_int_equal(txn_commit(&txn), ERR_OK);
}

struct tally {
    uint64_t pages;
    unsigned keys;
    unsigned chunks;
    unsigned elements;
    size_t key_bytes;
};

// Reads one page, whose lists must count up from 0. Returns false after the last page.
static bool read_page(struct tally *tally)
{
    struct snapshot_entry entry;
    struct chunk_item item;
    struct buf out;
    bool over;
    struct snapshot_source *source = SOURCE_OF(&store);
    source->background = &background;
    source->progress = progress;
    buf_init(&out, SNAPSHOT_ANSWER_BYTES_MAX);
    assert_int_equal(snapshot_read(snapshot, source, ++tally->pages, &out, &over), ERR_OK);
    struct cursor in = cursor_of(buf_slice(&out));
    while (snapshot_entry_next(&in, &entry)) {
        struct cursor chunk = cursor_of(entry.value);
        struct chunk_header header = chunk_read_header(&chunk);
        for (unsigned number = (unsigned)header.position; chunk_next_item(&chunk, &item);
             number++) {
            assert_memory_equal(item.value.bytes, &number, sizeof number);
            tally->elements++;
        }
        assert_false(chunk.failed);
        tally->chunks++;
        tally->keys += header.is_last;
        tally->key_bytes += header.is_last ? entry.key.length : 0;
    }
    assert_false(in.failed);
    buf_release(&out);
    return !over;
}

static void read_changing_list(struct snapshot_config config)
{
    struct slice key = slice_of_text("queue");
    struct tally tally = {0};
    push(key, 0, ELEMENTS, 0);
    begin_with(config);
    do
        for (unsigned i = 0; i < ELEMENTS / 2; i += BATCH)
            push(key, 0, BATCH, BATCH);
    while (read_page(&tally));
    assert_in_range(tally.pages, 3, 4);
    assert_int_equal(tally.keys, 1);
    assert_int_equal(tally.elements, ELEMENTS);
}

SNAPSHOT_TEST(test_snapshot_collections__a_list_is_read_as_it_was)
{
    read_changing_list((struct snapshot_config){.bytes_max = SIZE_MAX});
}

SNAPSHOT_TEST(test_snapshot_collections__a_list_is_read_from_the_spill_file)
{
    read_changing_list((struct snapshot_config){.bytes_max = 20000, .spill = spill_disk_open()});
    spill_disk_close();
}

static void on_fetched(void *context, uint64_t tag)
{
    (void)context;
    assert_true(tag == OPTIONAL_FETCH_TAG);
    background.fetches_finished++;
}

static struct tally read_uncached(void)
{
    struct tally tally = {0};
    begin_snapshot(SIZE_MAX);
    cold_store_attach(&store);
    while (read_page(&tally))
        (void)cold_store_finish_fetches(on_fetched, NULL);
    assert_int_equal(cold_counts.blocking_reads, 0);
    return tally;
}

SNAPSHOT_TEST(test_snapshot_collections__the_pages_of_a_large_tree_are_fetched_in_groups)
{
    push(slice_of_text("queue"), 0, LARGE_TREE_ELEMENTS, 0);
    assert_int_equal(read_uncached().elements, LARGE_TREE_ELEMENTS);
    assert_in_range(cold_counts.round_trips, 1, ELEMENTS / 100);
}

SNAPSHOT_TEST(test_snapshot_collections__small_collections_share_their_fetches)
{
    enum { LISTS = 200, LENGTH = 20 };
    for (unsigned i = 0; i < LISTS; i++)
        push(slice_of(&i, sizeof i), 0, LENGTH, 0);
    assert_int_equal(read_uncached().elements, LISTS * LENGTH);
    assert_in_range(cold_counts.round_trips, 1, LISTS / 20);
}

SNAPSHOT_TEST(test_snapshot_collections__a_chunk_soon_stops_fetching_pages_that_the_cache_loses)
{
    enum { FETCHES_FOR_KEY = 3, FETCHES_PER_CHUNK = 4 };
    struct tally tally = {0};
    push(slice_of_text("queue"), 0, LARGE_TREE_ELEMENTS, 0);
    begin_snapshot(SIZE_MAX);
    cold_store_attach(&store);
    while (read_page(&tally)) {
        (void)cold_store_finish_fetches(on_fetched, NULL);
        cold_store_evict_all();
    }
    assert_int_equal(tally.elements, LARGE_TREE_ELEMENTS);
    assert_in_range(cold_counts.round_trips, 1, FETCHES_FOR_KEY + FETCHES_PER_CHUNK * tally.chunks);
}

// The reader reports its progress after every eight records.
static void take_a_millisecond(struct progress_hook *hook)
{
    hook->work_us += 1000;
}

SNAPSHOT_TEST(test_snapshot_collections__a_slow_disk_ends_a_chunk_early)
{
    struct progress_hook slow_disk = {.report = take_a_millisecond};
    struct tally tally = {0};
    push(slice_of_text("queue"), 0, ELEMENTS, 0);
    begin_snapshot(SIZE_MAX);
    progress = &slow_disk;
    for (bool has_more = true; has_more;) {
        slow_disk.work_us = 0;
        has_more = read_page(&tally);
        assert_in_range(slow_disk.work_us, 1, 5000);
    }
    assert_int_equal(tally.keys, 1);
    assert_int_equal(tally.elements, ELEMENTS);
}

SNAPSHOT_TEST(test_snapshot_collections__a_busy_queue_needs_little_memory)
{
    struct slice key = slice_of_text("queue");
    struct tally tally = {0};
    push(key, 0, BATCH, 0);
    begin_snapshot((size_t)2 * BATCH * ELEMENT_BYTES);
    for (unsigned i = 0; i < ELEMENTS; i += BATCH)
        push(key, 0, BATCH, BATCH);
    assert_false(read_page(&tally));
    assert_int_equal(tally.elements, BATCH);
}

SNAPSHOT_TEST(test_snapshot_collections__pages_that_were_read_are_not_saved)
{
    struct slice early = slice_of_text("b"); // its slot is before that of "a"
    struct tally tally = {0};
    push(early, 0, ELEMENTS / 4, 0);
    push(slice_of_text("a"), 0, ELEMENTS, 0);
    begin_snapshot((size_t)2 * BATCH * ELEMENT_BYTES);
    assert_true(read_page(&tally));
    for (unsigned i = 0; i < ELEMENTS / 4; i += BATCH)
        push(early, 0, 0, BATCH);
    while (read_page(&tally))
        continue;
    assert_int_equal(tally.elements, ELEMENTS + ELEMENTS / 4);
}

SNAPSHOT_TEST(test_snapshot_collections__has_long_keys_and_lacks_flushed_keys)
{
    static const uint8_t zeros[LONG_KEY_BYTES_MAX];
    struct tally tally = {0};
    push(slice_of_text("flushed"), 0, BATCH, 0);
    flush_keyspace(&txn);
    assert_int_equal(txn_commit(&txn), ERR_OK);
    push(slice_of(zeros, sizeof zeros), 0, BATCH, 0);
    push(slice_of(zeros, 0), 0, 1, 0);
    begin_snapshot(SIZE_MAX);
    flush_keyspace(&txn);
    assert_int_equal(txn_commit(&txn), ERR_OK);
    assert_false(read_page(&tally));
    assert_int_equal(tally.keys, 2);
    assert_int_equal(tally.key_bytes, sizeof zeros);
}
