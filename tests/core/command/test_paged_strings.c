#include "base/hash.h"
#include "command_test.h"
#include "sim/tree/verify.h"

enum { STEPS = 3000 };

static size_t pages(void)
{
    return fixture.source.counts[RECORD_PAGE];
}

static void verify(void)
{
    assert_null(verify_collections(memory_source_begin(&fixture.source)));
}

static void expect_cheap(const char *line, const char *reply)
{
    size_t before = fixture.source.reads + fixture.source.writes;
    EXPECT(line, reply);
    assert_in_range(fixture.source.reads + fixture.source.writes - before, 1, 6);
    assert_true(fixture.source.txn.request_bytes < 5 * PAGED_STRING_PAGE_BYTES);
}

COMMAND_TEST(test_paged_strings__the_cost_of_a_part_does_not_depend_on_the_length)
{
    EXPECT("setbit zeros 7999999 0", ":0");
    assert_int_equal(pages(), 0);
    EXPECT("bitop not ones zeros", ":1000000");
    EXPECT("rename ones paged", "+OK");
    expect_cheap("rename paged k", "+OK");
    expect_cheap("setbit k 4000000 0", ":1");
    expect_cheap("getbit k 4000000", ":0");
    expect_cheap("bitfield k incrby u8 31996 1", "[:0]");
    expect_cheap("setrange k 3999 ab", ":1000000");
    expect_cheap("getrange k 3999 4000", "ab");
    expect_cheap("append k tail", ":1000004");
    expect_cheap("strlen k", ":1000004");
    expect_cheap("bitcount k 500000 500001", ":15");
    expect_cheap("expire k 100", ":1");
    expect_cheap("type k", "+string");
    EXPECT("bitpos k 0 4001", ":4000000");
    EXPECT("bitcount k 4001 999999", ":7967991");
    verify();
    fixture.source.txn.setting.now_ms += 100000;
    memory_source_run_due(&fixture.source, &fixture.executor);
    assert_int_equal(pages(), 0);
}

COMMAND_TEST(test_paged_strings__a_bitmap_grows_to_512_mib)
{
    expect_cheap("setbit k 4294967295 1", ":0");
    expect_cheap("rename k other", "+OK");
    expect_cheap("object encoding other", "raw");
    expect_cheap("bitpos other 1 -2", ":4294967295");
    expect_cheap("get other", "-ERR the command exceeds a size limit...");
    EXPECT("append other x", "-ERR string exceeds maximum allowed size...");
    verify();
}

COMMAND_TEST(test_paged_strings__an_inverse_that_cannot_fit_is_refused_before_it_is_computed)
{
    EXPECT("setbit k 4294967295 1", ":0");
    expect_cheap("bitop not inverse k", "-ERR the command exceeds a size limit...");
    EXPECT("exists inverse", ":0");
}

COMMAND_TEST(test_paged_strings__the_inverse_of_a_dense_bitmap_reserves_only_its_gaps)
{
    struct key key;
    EXPECT("setbit zeros 15999999 0", ":0");
    EXPECT("bitop not k zeros", ":2000000");
    EXPECT("setrange k 2400000 x", ":2400001");
    struct txn *txn = memory_source_begin(&fixture.source);
    assert_true(key_open_lazily(txn, slice_of_text("k"), &key));
    assert_int_equal(paged_string_omitted_bytes(txn, &key.paged), 400000);
}

COMMAND_TEST(test_paged_strings__bitop_and_copy_work_in_parts)
{
    EXPECT("setrange a 8388607 AB", ":8388609");
    EXPECT("setrange b 8388607 '   '", ":8388610");
    EXPECT("setrange b 16777215 z", ":16777216");
    EXPECT("bitop or a a b", ":16777216");
    EXPECT("copy a c", ":1");
    EXPECT("getrange c 8388607 8388609", "ab ");
    EXPECT("bitcount c", ":12");
    EXPECT("bitop and c c missing", ":16777216");
    EXPECT("bitcount c", ":0");
    verify();
}

COMMAND_TEST(test_paged_strings__a_long_whole_string_is_split_when_it_changes)
{
    fixture.source.txn.page_entries_max = 1000;
    EXPECT("setrange k 1000 x", ":1001");
    assert_int_equal(pages(), 0);
    fixture.source.txn.page_entries_max = 3;
    EXPECT("setrange k 0 y", ":1001");
    assert_int_equal(pages(), 2);
    EXPECT("getrange k -1 -1", "x");
}

static void set_long_string(const char *key, size_t length)
{
    static uint8_t bytes[VALUE_BYTES_MAX];
    memset(bytes, 'x', length);
    const struct slice words[] = {slice_of_text("set"), slice_of_text(key),
                                  slice_of(bytes, length)};
    assert_string_equal(run_arguments((struct arguments){words, 3}), "+OK");
}

COMMAND_TEST(test_paged_strings__a_renewed_ttl_pages_a_long_string)
{
    set_long_string("k", 100000);
    EXPECT("expire k 100", ":1");
    EXPECT("persist k", ":1");
    EXPECT("expire k 100", ":1");
    assert_int_equal(pages(), 0);
    EXPECT("expire k 200", ":1");
    assert_int_equal(pages(), 25);
    expect_cheap("expire k 300", ":1");
    expect_cheap("ttl k", ":300");
    expect_cheap("set k y ifeq x", "nil");
    expect_cheap("delifeq k x", ":0");
    EXPECT("bitcount k", ":400000");
    verify();
}

COMMAND_TEST(test_paged_strings__a_rename_pages_only_what_fits)
{
    set_long_string("longest", VALUE_BYTES_MAX);
    EXPECT("rename longest other", "+OK");
    set_long_string("k", 100000);
    fixture.source.txn.setting.is_full = true;
    EXPECT("rename k full", "+OK");
    assert_int_equal(pages(), 0);
    fixture.source.txn.setting.is_full = false;
    EXPECT("expire full 100", ":1");
    EXPECT("rename full k", "+OK");
    assert_int_equal(pages(), 25);
    EXPECT("ttl k", ":100");
    EXPECT("exists full", ":0");
    verify();
}

COMMAND_TEST(test_paged_strings__a_new_string_is_paged_only_if_that_saves_space)
{
    EXPECT("setbit sparse 799999 1", ":0");
    EXPECT("bitop not dense sparse", ":100000");
    assert_int_equal(pages(), 1);
    EXPECT("bitop not inverse dense", ":100000");
    EXPECT("copy sparse twin", ":1");
    assert_int_equal(pages(), 3);
    EXPECT("setbit dense 0 0", ":1");
    EXPECT("copy dense whole", ":1");
    assert_int_equal(pages(), 3 + 25);
    EXPECT("bitcount whole", ":799998");
    verify();
}

// Each format takes a key, two offsets and a small number, and may ignore the later ones.
static const char *const formats[] = {"setbit %s %u 1",
                                      "setbit %s %u 0",
                                      "getbit %s %u",
                                      "setrange %s %u v%u",
                                      "append %s %u",
                                      "getrange %s %u %u",
                                      "bitcount %s %u %u bit",
                                      "bitpos %s 1 %u %u bit",
                                      "bitpos %s 0 %u",
                                      "bitfield %s incrby i64 %u %u get u%u 3",
                                      "bitop xor a a %s",
                                      "copy %s b replace",
                                      "rename %s a",
                                      "expire %s 1%u",
                                      "persist %s",
                                      "getex %s ex 1%u",
                                      "set %s %u get",
                                      "strlen %s",
                                      "mget a %s b",
                                      "ttl %s",
                                      "dump %s",
                                      "getdel %s",
                                      "scan 0 match %s count 99 type string"};

// Returns the checksum of each reply to a fixed series of random commands.
static void run_series(bool is_paged, uint64_t *replies)
{
    struct rng rng;
    char long_key[KEY_BYTES_MAX + 2] = {0};
    memset(long_key, 'k', KEY_BYTES_MAX + 1);
    const char *const keys[] = {"a", "b", long_key};
    size_t most_pages = 0;
    rng_init(&rng, 1);
    fixture.source.txn.page_entries_max = is_paged ? 3 : 0;
    for (size_t i = 0; i < STEPS; i++) {
        const char *format = formats[rng_below(&rng, sizeof formats / sizeof *formats)];
        const char *key = keys[rng_below(&rng, 3)];
        unsigned first = (unsigned)rng_below(&rng, 200);
        unsigned second = (unsigned)rng_below(&rng, 400);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
        (void)run_line(format, key, first, second, 1 + first % 63);
#pragma GCC diagnostic pop
        replies[i] = hash64(buf_slice(&fixture.text), 0);
        most_pages = pages() > most_pages ? pages() : most_pages;
        if (i % 100 == 0)
            verify();
    }
    assert_int_equal(most_pages > 0, is_paged);
    (void)run_line("del a b %s", long_key);
    memory_source_run_due(&fixture.source, &fixture.executor);
    assert_int_equal(pages(), 0);
}

COMMAND_TEST(test_paged_strings__behave_like_whole_strings)
{
    static uint64_t whole[STEPS];
    static uint64_t paged[STEPS];
    run_series(false, whole);
    run_series(true, paged);
    assert_memory_equal(whole, paged, sizeof whole);
}
