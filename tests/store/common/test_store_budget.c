#include "store/common/store_budget.h"
#include "testing.h"

enum { PAGE_BYTES = 4096 };

static const uint64_t mebibyte = UINT64_C(1) << 20;

// A 64 MiB store with a 16 MiB reserve for both the size limit and the disk. The disk has plenty of
// space.
static struct store_budget budget_with(uint64_t used_bytes)
{
    return (struct store_budget){.size_bytes_max = 64 * mebibyte,
                                 .page_bytes = PAGE_BYTES,
                                 .used_bytes = used_bytes,
                                 .file_bytes_max = store_budget_file_max(64 * mebibyte, 0),
                                 .disk_bytes = 1024 * mebibyte,
                                 .disk_reserve_bytes = 16 * mebibyte};
}

static enum store_room room_with(uint64_t used_bytes, uint64_t disk_bytes)
{
    struct store_load nothing = {0};
    struct store_budget budget = budget_with(used_bytes);
    budget.disk_bytes = disk_bytes;
    return store_budget_room(&budget, &nothing);
}

TEST(test_store_budget__keeps_a_reserve_of_the_limit)
{
    uint64_t disk = 1024 * mebibyte;
    assert_int_equal(room_with(0, disk), STORE_ROOM_PLENTY);
    assert_int_equal(room_with(48 * mebibyte, disk), STORE_ROOM_PLENTY);
    assert_int_equal(room_with(48 * mebibyte + 1, disk), STORE_ROOM_LOW);
    // Writes that were already accepted may exceed the limit by a few maximum-size values.
    assert_int_equal(room_with(64 * mebibyte + 4 * STORE_VALUE_BYTES_MAX, disk), STORE_ROOM_LOW);
}

TEST(test_store_budget__keeps_a_reserve_of_the_disk)
{
    assert_int_equal(room_with(0, 16 * mebibyte), STORE_ROOM_PLENTY);
    assert_int_equal(room_with(0, 16 * mebibyte - 1), STORE_ROOM_LOW);
    assert_int_equal(room_with(0, 0), STORE_ROOM_LOW);
}

TEST(test_store_budget__headroom_leaves_space_for_deletes)
{
    struct store_load load = {0};
    struct store_budget budget = budget_with(0);
    budget.disk_bytes = 14 * mebibyte;
    uint64_t headroom = store_budget_headroom(&budget, &load);
    assert_true(headroom > mebibyte);
    for (uint64_t bytes = 0; bytes < headroom; bytes += 2020) {
        struct store_load one = store_load_of(20, 2000);
        store_load_join(&load, &one);
    }
    assert_true(store_budget_need(&budget, &load) <= 10 * mebibyte);
    assert_true(store_budget_headroom(&budget, &load) < headroom);
    budget.used_bytes = 10 * mebibyte;
    assert_int_equal(store_budget_headroom(&budget, &(struct store_load){0}), 0);
    budget = budget_with(store_budget_file_max(64 * mebibyte, 0));
    assert_int_equal(store_budget_headroom(&budget, &(struct store_load){0}), 0);
}

// Free pages inside the file count like free space on the disk.
TEST(test_store_budget__counts_free_pages_of_the_file_on_a_full_disk)
{
    uint64_t file = 40 * mebibyte;
    assert_int_equal(room_with(file, file), STORE_ROOM_LOW);
    assert_int_equal(room_with(file - 15 * mebibyte, file), STORE_ROOM_LOW);
    assert_int_equal(room_with(file - 16 * mebibyte, file), STORE_ROOM_PLENTY);
}

TEST(test_store_budget__names_what_is_short)
{
    struct store_load nothing = {0};
    struct store_budget budget = budget_with(48 * mebibyte);
    assert_int_equal(store_budget_lack(&budget, &nothing).of, STORE_LACK_NOTHING);
    budget.used_bytes += 1000;
    struct store_lack lack = store_budget_lack(&budget, &nothing);
    assert_int_equal(lack.of, STORE_LACK_LIMIT);
    assert_int_equal(lack.bytes, 1000);
    budget.disk_bytes = budget.used_bytes + mebibyte; // even less disk space
    lack = store_budget_lack(&budget, &nothing);
    assert_int_equal(lack.of, STORE_LACK_DISK);
    assert_int_equal(lack.bytes, 15 * mebibyte);
}

// The spare space reaches zero exactly when user writes start to be refused.
TEST(test_store_budget__says_what_is_to_spare)
{
    struct store_budget budget = budget_with(40 * mebibyte);
    assert_int_equal(store_budget_spare(&budget), 8 * mebibyte);
    budget.disk_bytes = 57 * mebibyte;
    assert_int_equal(store_budget_spare(&budget), mebibyte);
    budget.disk_bytes = budget.used_bytes;
    assert_int_equal(store_budget_spare(&budget), 0);
}

TEST(test_store_budget__takes_off_what_waits)
{
    struct store_budget budget = budget_with(40 * mebibyte);
    struct store_load load = {0};
    assert_int_equal(store_budget_need(&budget, &load), 0);
    uint64_t before = 0;
    while (store_budget_room(&budget, &load) == STORE_ROOM_PLENTY) {
        struct store_load one = store_load_of(20, 100);
        store_load_join(&load, &one);
        assert_true(store_budget_need(&budget, &load) > before);
        before = store_budget_need(&budget, &load);
    }
    assert_true(before > 8 * mebibyte);
    assert_true(before < 9 * mebibyte);
    assert_true(load.ops * 120 * 2 <= before); // split leaves are half empty
}

TEST(test_store_budget__counts_large_values_by_their_pages)
{
    struct store_budget budget = budget_with(mebibyte);
    struct store_load load = store_load_of(20, 8 * mebibyte);
    uint64_t need = store_budget_need(&budget, &load);
    assert_true(need > 8 * mebibyte && need < 9 * mebibyte);
    struct store_load same = store_load_of(20, 8 * mebibyte);
    store_load_part(&load, &same);
    assert_int_equal(store_budget_need(&budget, &load), 0);
}
