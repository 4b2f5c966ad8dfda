#include "model/store_key.h"
#include "host/snapshots.h"
#include "memory_disk.h"
#include "model/snapshot_entry.h"
#include "spill_disk.h"
#include "testing.h"
#include "snapshot_source.h"

#include <stdio.h>

enum { KEYSPACE = 7, KEYS = 20000, MANY_BYTES = 1 << 20 };

static const struct snapshot_config in_memory = {.bytes_max = SIZE_MAX};

static bool has_all(void *context, uint32_t keyspace, uint16_t slot)
{
    (void)context;
    (void)keyspace;
    (void)slot;
    return true;
}

static bool has_even_slots(void *context, uint32_t keyspace, uint16_t slot)
{
    return has_all(context, keyspace, slot) && slot % 2 == 0;
}

static struct store_key name_of(unsigned number)
{
    char text[16];
    struct store_key name;
    snprintf(text, sizeof text, "key-%u", number);
    store_key_make(&name, KEYSPACE, slot_of_key(slice_of_text(text)), slice_of_text(text));
    return name;
}

static void write_key(struct memory_disk *disk, unsigned number, const char *value)
{
    struct store_key name = name_of(number);
    struct record record = {.stamp = {.counter = 1}, .value = slice_of_text(value)};
    struct buf bytes;
    buf_init(&bytes, RECORD_OVERHEAD_MAX + 100);
    record_encode(&bytes, &record);
    memory_disk_put(disk, STORE_RECORDS, store_key_slice(&name), buf_slice(&bytes));
    buf_release(&bytes);
}

static void fill(struct memory_disk *disk)
{
    memory_disk_init(disk);
    for (unsigned i = 0; i < KEYS; i++)
        write_key(disk, i, "old");
}

// Reads a page; counts its entries, each of which must have the old value.
static unsigned read_page(struct snapshot *snapshot, const struct store *store, uint64_t number,
                          bool *over)
{
    struct snapshot_entry entry;
    struct buf out;
    unsigned count = 0;
    buf_init(&out, SNAPSHOT_ANSWER_BYTES_MAX);
    assert_int_equal(snapshot_read(snapshot, SOURCE_OF(store), number, &out, over), ERR_OK);
    struct cursor in = cursor_of(buf_slice(&out));
    for (; snapshot_entry_next(&in, &entry); count++) {
        assert_int_equal(entry.keyspace, KEYSPACE);
        assert_true(slice_equal(entry.value, slice_of_text("old")));
    }
    assert_false(in.failed);
    buf_release(&out);
    return count;
}

static void change(struct snapshot *snapshot, const struct store *store, struct memory_disk *disk,
                   unsigned number)
{
    struct store_key name = name_of(number);
    bool is_removal = number % 3 == 0 && number < KEYS;
    snapshot_keep(snapshot, store, store_key_slice(&name), is_removal);
    if (is_removal)
        memory_disk_remove(disk, STORE_RECORDS, store_key_slice(&name));
    else
        write_key(disk, number, "new");
}

static void read_during_writes(const struct snapshot_config *config)
{
    static const uint32_t keyspaces[] = {KEYSPACE};
    struct memory_disk disk;
    fill(&disk);
    struct store store = memory_disk_reader(&disk);
    struct snapshot *snapshot = snapshot_new(keyspaces, 1, has_all, NULL, config);
    unsigned count = 0;
    unsigned changed = 0;
    bool over = false;
    for (uint64_t page = 1; !over; page++) {
        unsigned in_page = read_page(snapshot, &store, page, &over);
        // Some are changed, some removed, some new, before and behind the page; and some again.
        for (unsigned i = 0; i < 3000; i++, changed += 7)
            change(snapshot, &store, &disk, changed % (KEYS + 5000));
        assert_int_equal(read_page(snapshot, &store, page, &over), in_page);
        count += in_page;
    }
    assert_int_equal(count, KEYS);
    snapshot_free(snapshot);
    memory_disk_release(&disk);
}

TEST(test_snapshot__gives_what_was_there_at_the_beginning)
{
    read_during_writes(&in_memory);
}

TEST(test_snapshot__spills_old_versions_to_disk)
{
    for (size_t bytes_max = 0; bytes_max <= 50000; bytes_max += 50000) {
        read_during_writes(
            &(struct snapshot_config){.bytes_max = bytes_max, .spill = spill_disk_open()});
        spill_disk_close();
    }
}

static uint64_t spare_bytes;

static uint64_t get_spare_bytes(void *self)
{
    (void)self;
    return spare_bytes;
}

// Returns the result of a read after the space has shrunk to the given sizes.
static enum err read_with_space(uint64_t disk_mib, uint64_t store_mib)
{
    static const uint32_t keyspaces[] = {KEYSPACE};
    const struct snapshot_config config = {.spill = spill_disk_open()};
    struct memory_disk disk;
    struct buf out;
    bool over;
    memory_disk_init(&disk);
    write_key(&disk, 1, "old");
    struct store store = memory_disk_reader(&disk);
    struct store_ops ops = *store.ops;
    ops.spare = get_spare_bytes;
    store.ops = &ops;
    struct snapshot *snapshot = snapshot_new(keyspaces, 1, has_all, NULL, &config);
    change(snapshot, &store, &disk, 1);
    spill_disk_free_bytes = disk_mib << 20;
    spare_bytes = store_mib << 20;
    snapshot_check_disk(snapshot, &store);
    buf_init(&out, SNAPSHOT_ANSWER_BYTES_MAX);
    enum err error = snapshot_read(snapshot, SOURCE_OF(&store), 1, &out, &over);
    buf_release(&out);
    snapshot_free(snapshot);
    memory_disk_release(&disk);
    spill_disk_close();
    return error;
}

TEST(test_snapshot__checks_the_disk_only_at_intervals)
{
    enum { TURNS = 5 * SNAPSHOT_DISK_CHECK_MS };
    static const uint32_t keyspaces[] = {KEYSPACE};
    const struct snapshot_config config = {.spill = spill_disk_open()};
    struct snapshots snapshots = {.begun = 0};
    struct memory_disk disk;
    uint64_t id;
    memory_disk_init(&disk);
    struct store store = memory_disk_reader(&disk);
    struct snapshot *snapshot = snapshot_new(keyspaces, 1, has_all, NULL, &config);
    assert_int_equal(snapshots_add(&snapshots, snapshot, 0, 0, &id), ERR_OK);
    for (unsigned ms = 0; ms < TURNS; ms++) {
        change(snapshot, &store, &disk, ms);
        snapshots_reclaim(&snapshots, &store, ms * UINT64_C(1000));
    }
    assert_in_range(spill_disk_checks, 5, 6);
    snapshots_end_all(&snapshots);
    memory_disk_release(&disk);
    spill_disk_close();
}

TEST(test_snapshot__leaves_the_last_disk_space_to_the_store)
{
    assert_int_equal(read_with_space(500, 400), ERR_OK);
    assert_int_equal(read_with_space(200, 400), ERR_FULL);
    assert_int_equal(read_with_space(500, 200), ERR_FULL);
    assert_int_equal(read_with_space(50000, 0), ERR_OK);
}

TEST(test_snapshot__gives_the_slots_that_it_was_made_for)
{
    static const uint32_t keyspaces[] = {KEYSPACE - 1, KEYSPACE};
    struct memory_disk disk;
    fill(&disk);
    struct store store = memory_disk_reader(&disk);
    struct snapshot *snapshot = snapshot_new(keyspaces, 2, has_even_slots, NULL, &in_memory);
    unsigned expected = 0;
    unsigned count = 0;
    bool over = false;
    for (unsigned i = 0; i < KEYS; i++)
        expected += name_of(i).bytes[5] % 2 == 0;
    for (uint64_t page = 1; !over; page++)
        count += read_page(snapshot, &store, page, &over);
    assert_int_equal(count, expected);
    assert_true(snapshot_covers(snapshot, 1, 2));
    assert_false(snapshot_covers(snapshot, 1, 3));
    snapshot_free(snapshot);
    memory_disk_release(&disk);
}

TEST(test_snapshot__reads_pages_in_turn)
{
    static const uint32_t keyspaces[] = {KEYSPACE};
    struct memory_disk disk;
    struct buf out;
    bool over;
    fill(&disk);
    struct store store = memory_disk_reader(&disk);
    struct snapshot *snapshot = snapshot_new(keyspaces, 1, has_all, NULL, &in_memory);
    buf_init(&out, SNAPSHOT_ANSWER_BYTES_MAX);
    assert_int_equal(snapshot_read(snapshot, SOURCE_OF(&store), 0, &out, &over), ERR_INVALID);
    assert_int_equal(snapshot_read(snapshot, SOURCE_OF(&store), 2, &out, &over), ERR_INVALID);
    read_page(snapshot, &store, 1, &over);
    read_page(snapshot, &store, 2, &over);
    assert_int_equal(snapshot_read(snapshot, SOURCE_OF(&store), 1, &out, &over), ERR_INVALID);
    buf_release(&out);
    snapshot_free(snapshot);
    memory_disk_release(&disk);
}

TEST(test_snapshot__ends_when_it_would_keep_too_much)
{
    static const uint32_t keyspaces[] = {KEYSPACE};
    struct memory_disk disk;
    struct buf out;
    bool over;
    fill(&disk);
    struct store store = memory_disk_reader(&disk);
    struct snapshot *snapshot = snapshot_new(keyspaces, 1, has_all, NULL,
                                             &(struct snapshot_config){.bytes_max = MANY_BYTES});
    for (unsigned i = 0; i < KEYS; i++)
        change(snapshot, &store, &disk, i);
    buf_init(&out, SNAPSHOT_ANSWER_BYTES_MAX);
    assert_int_equal(snapshot_read(snapshot, SOURCE_OF(&store), 1, &out, &over), ERR_FULL);
    buf_release(&out);
    snapshot_free(snapshot);
    memory_disk_release(&disk);
}
