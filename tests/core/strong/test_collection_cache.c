// The cache of collections, alone and within a node.

#include "base/hash.h"
#include "broken_rule.h"
#include "page_bench.h"
#include "testing.h"

enum { CACHE_BYTES = 256 << 10, HOT_PAGES = 150, SCANNED_PAGES = 3000 };

static struct collection_cache cache;

static int open_cache(void **state)
{
    (void)state;
    collection_cache_init(&cache);
    cache.bytes_max = CACHE_BYTES;
    return 0;
}

static int close_cache(void **state)
{
    (void)state;
    collection_cache_release(&cache);
    return 0;
}

static void put(uint64_t number, uint8_t last_byte, size_t length)
{
    uint8_t encoded[2 * PAGE_BYTES] = {0};
    struct slice name = slice_of(&number, sizeof number);
    encoded[length - 1] = last_byte;
    collection_cache_put(&cache, name, hash64(name, 0), slice_of(encoded, length));
    assert_true(cache.bytes <= CACHE_BYTES);
}

static bool lend(uint64_t number, struct txn_loan *out)
{
    struct slice name = slice_of(&number, sizeof number);
    return collection_cache_lend(&cache, name, hash64(name, 0), out);
}

static uint8_t last_byte_of(const struct txn_loan *loan)
{
    return loan->record->value.bytes[loan->record->value.length - 1];
}

// Reads each page `repeats` times in a row, and returns the number of misses.
static unsigned read_pages(unsigned first, unsigned count, unsigned repeats)
{
    struct txn_loan loan;
    unsigned misses = 0;
    for (unsigned i = 0; i < count * repeats; i++) {
        if (lend(first + i / repeats, &loan))
            continue;
        put(first + i / repeats, 0, PAGE_BYTES);
        misses++;
    }
    return misses;
}

TEST_WITH(test_collection_cache__keeps_hot_pages_during_a_scan, open_cache, close_cache)
{
    assert_int_equal(read_pages(0, HOT_PAGES, 3), HOT_PAGES);
    assert_true(read_pages(HOT_PAGES, SCANNED_PAGES, 2) >= SCANNED_PAGES);
    assert_int_equal(read_pages(0, HOT_PAGES, 1), 0);
}

TEST_WITH(test_collection_cache__adapts_to_a_new_working_set, open_cache, close_cache)
{
    (void)read_pages(HOT_PAGES, SCANNED_PAGES, 3);
    for (unsigned round = 0; round < 8; round++)
        (void)read_pages(0, HOT_PAGES, 1);
    assert_true(read_pages(0, HOT_PAGES, 1) < HOT_PAGES / 4);
}

TEST_WITH(test_collection_cache__returns_the_last_record_or_nothing, open_cache, close_cache)
{
    uint8_t expected[3 * HOT_PAGES] = {0};
    struct txn_loan loan;
    struct rng rng;
    rng_init(&rng, 1);
    for (unsigned step = 0; step < 20000; step++) {
        uint64_t number = rng_below(&rng, sizeof expected);
        if (rng_one_in(&rng, 3))
            put(number, ++expected[number], 10 + rng_below(&rng, 2 * PAGE_BYTES - 10));
        else if (lend(number, &loan))
            assert_int_equal(last_byte_of(&loan), expected[number]);
    }
    assert_true(cache.hits > 1000);
}

TEST_WITH(test_collection_cache__a_borrowed_record_does_not_change, open_cache, close_cache)
{
    struct txn_loan old;
    struct txn_loan current;
    put(0, 1, PAGE_BYTES);
    assert_true(lend(0, &old));
    (void)shared_retain(old.owner);
    put(0, 2, PAGE_BYTES);
    assert_true(lend(0, &current));
    assert_int_equal(last_byte_of(&old), 1);
    assert_int_equal(last_byte_of(&current), 2);
    shared_release(old.owner);
}

static bool reads_a_replaced_page(void)
{
    struct strong_bench *bench = page_bench_new();
    assert_true(page_reads(bench, B, ""));
    page_append(bench, 'a');
    uint64_t gets = bench->nodes[B]->memory.gets;
    bool is_stale = !page_reads(bench, B, "a");
    assert_int_equal(bench->nodes[B]->memory.gets, gets);
    bench_free(bench);
    return is_stale;
}

TEST_WITH(test_collection_cache__follows_writes, NULL, broken_rule_mend)
{
    assert_false(reads_a_replaced_page());
    broken_rule_goes_wrong(RULE_UPDATE_CACHE, reads_a_replaced_page);
}

TEST(test_collection_cache__hides_no_damage_from_the_scrub)
{
    struct strong_bench *bench = page_bench_new();
    page_append(bench, 'a');
    damage_corrupt(bench, P, KEY);
    assert_true(page_reads(bench, P, "a"));
    assert_int_equal(damage_of(bench, P)->counts[INTEGRITY_DAMAGED], 0);
    damage_start_scrub(bench, P);
    damage_settle(bench);
    assert_int_equal(damage_of(bench, P)->counts[INTEGRITY_REPAIRED], 1);
    assert_true(page_is_stored(bench, P, "a"));
    bench_free(bench);
}

// B misses a delete, but its disk loses the record too, so the catch-up has nothing to write.
static bool reads_a_page_that_no_store_has(void)
{
    struct strong_bench *bench = page_bench_new();
    page_append(bench, 'a');
    assert_true(page_reads(bench, B, "a"));
    damage_map(bench, ALL, WITHOUT(B), 0, P);
    damage_drop(bench, B, KEY);
    (void)scenario_delete(bench, KEY);
    journal_release(&bench->nodes[P]->strong.replication.journal);
    damage_map(bench, ALL, WITHOUT(B), node_bit(B), P);
    damage_settle(bench);
    damage_map(bench, ALL, ALL, 0, P);
    damage_settle(bench);
    bool is_stale = !page_reads(bench, B, "");
    bench_free(bench);
    return is_stale;
}

TEST_WITH(test_collection_cache__does_not_outlast_a_catch_up, NULL, broken_rule_mend)
{
    assert_false(reads_a_page_that_no_store_has());
    broken_rule_goes_wrong(RULE_CLEAR_CACHE, reads_a_page_that_no_store_has);
}

TEST_WITH(test_collection_cache__wants_a_long_value_at_its_second_read, open_cache, close_cache)
{
    const uint64_t hash = hash64(slice_of_text("long"), 0);
    assert_false(collection_cache_is_reread(&cache, hash));
    collection_cache_forget_read(&cache, hash);
    assert_false(collection_cache_is_reread(&cache, hash));
    assert_true(collection_cache_is_reread(&cache, hash));
}
