#include "core/tree/chunk_reader.h"
#include "core/tree/sorted_set.h"
#include "core/tree/staging.h"
#include "base/score.h"
#include "fixture.h"
#include "model/snapshot_entry.h"
#include "testing.h"

enum { ELEMENTS = 40, CHUNKS_MAX = 64, LONG_BYTES = 300 };

static struct memory_source source;
static struct buf chunks[CHUNKS_MAX];

static int set_up(void **state)
{
    (void)state;
    memory_source_init(&source, 1);
    source.txn.page_entries_max = 3;
    for (unsigned i = 0; i < CHUNKS_MAX; i++)
        buf_init(&chunks[i], CHUNK_BYTES_MAX);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (unsigned i = 0; i < CHUNKS_MAX; i++)
        buf_release(&chunks[i]);
    memory_source_release(&source);
    return 0;
}

#define STAGING_TEST(name) TEST_WITH(name, set_up, tear_down)

static void create(const char *key, enum value_type type, bool is_reversed)
{
    struct collection collection;
    uint8_t bytes[LONG_BYTES];
    collection_open_new(&source.txn, slice_of_text(key), type, &collection);
    for (unsigned n = 0; n < ELEMENTS; n++) {
        unsigned i = is_reversed ? ELEMENTS - 1 - n : n;
        struct slice text = slice_of(memset(bytes, (int)i, sizeof bytes), i % 5 ? 3 : LONG_BYTES);
        if (type == VALUE_LIST)
            tree_insert(&collection.trees[0], n, text);
        else if (type == VALUE_SORTED_SET)
            sorted_set_add(&collection, text, SCORE_ONE + i % 7);
        else
            (void)tree_put(&collection.trees[i % collection.tree_count], text,
                           type == VALUE_SET ? slice_of(NULL, 0) : text);
    }
    if (type == VALUE_STREAM)
        collection_set_metadata(&collection, slice_of_text("metadata"));
    (void)collection_close(&collection);
    fixture_commit(&source);
}

// Reads a collection into `chunks`, and returns their number and a digest.
static unsigned read_chunks(const char *text, uint64_t *digest)
{
    struct chunk_reader reader = {.position = 0};
    struct key key;
    unsigned count = 0;
    *digest = 0;
    for (bool is_last = false; !is_last; count++) {
        assert_true(key_open(&source.txn, slice_of_text(text), &key));
        buf_clear(&chunks[count]);
        is_last = chunk_reader_next(&reader, &source.txn, key.type, key.value, &chunks[count]);
        struct snapshot_entry entry = {.type = key.type, .value = buf_slice(&chunks[count])};
        *digest += snapshot_entry_summand(&entry).low;
        fixture_commit(&source);
    }
    return count;
}

static enum err add(enum value_type type, unsigned chunk)
{
    staging_add(&source.txn, slice_of_text("copy"), type, 0, buf_slice(&chunks[chunk]));
    return txn_commit(&source.txn);
}

static bool has_type(enum value_type type)
{
    struct key key;
    return key_open(&source.txn, slice_of_text("copy"), &key) && key.type == type;
}

static void expire_staging(void)
{
    source.txn.setting.now_ms += STAGING_PATIENCE_MS;
    fixture_run_due(&source);
    assert_int_equal(source.counts[RECORD_SYSTEM], 0);
    fixture_verify(&source);
}

STAGING_TEST(test_staging__rebuilds_every_type_from_repeated_chunks)
{
    uint64_t digest;
    uint64_t copied;
    for (enum value_type type = VALUE_LIST; type < VALUE_TYPE_COUNT; type++) {
        create("original", type, false);
        unsigned count = read_chunks("original", &digest);
        assert_in_range(count, 5, CHUNKS_MAX);
        for (unsigned i = 0; i < count; i++) {
            assert_false(has_type(type));
            assert_int_equal(add(type, i), ERR_OK);
            assert_int_equal(add(type, i), ERR_OK);
            fixture_verify(&source);
        }
        expire_staging();
        source.txn.page_entries_max = 0;
        assert_int_equal(read_chunks("copy", &copied), 1);
        assert_int_equal(copied, digest);
        source.txn.page_entries_max = 3;
    }
}

static bool is_skipped(unsigned chunk)
{
    bool skips = staging_skip_if_exists(&source.txn, slice_of_text("copy"), VALUE_LIST,
                                        buf_slice(&chunks[chunk]));
    fixture_commit(&source);
    return skips;
}

STAGING_TEST(test_staging__a_key_that_appears_between_chunks_cancels_the_rest)
{
    uint64_t digest;
    struct key key;
    create("original", VALUE_LIST, false);
    (void)read_chunks("original", &digest);
    for (unsigned i = 0; i < 2; i++) {
        assert_false(is_skipped(i));
        assert_int_equal(add(VALUE_LIST, i), ERR_OK);
    }
    create("copy", VALUE_SET, false);
    assert_true(is_skipped(2));
    assert_true(key_open(&source.txn, slice_of_text("copy"), &key));
    key_remove(&source.txn, &key);
    fixture_commit(&source);
    assert_true(is_skipped(3));
    expire_staging();
}

STAGING_TEST(test_staging__a_chunk_is_not_skipped_because_earlier_ones_have_expired)
{
    uint64_t digest;
    create("original", VALUE_LIST, false);
    (void)read_chunks("original", &digest);
    assert_int_equal(add(VALUE_LIST, 0), ERR_OK);
    expire_staging();
    assert_false(is_skipped(1));
    assert_int_equal(add(VALUE_LIST, 1), ERR_MISMATCH);
}

STAGING_TEST(test_staging__a_digest_depends_on_the_order_only_in_a_list)
{
    uint64_t forward;
    uint64_t backward;
    for (enum value_type type = VALUE_LIST; type < VALUE_TYPE_COUNT; type++) {
        create("forward", type, false);
        create("backward", type, true);
        (void)read_chunks("forward", &forward);
        (void)read_chunks("backward", &backward);
        assert_int_equal(forward == backward, type != VALUE_LIST);
    }
}

STAGING_TEST(test_staging__an_unfinished_collection_is_deleted)
{
    uint64_t digest;
    create("original", VALUE_HASH, false);
    size_t pages = source.counts[RECORD_PAGE];
    (void)read_chunks("original", &digest);
    assert_int_equal(add(VALUE_HASH, 1), ERR_MISMATCH);
    for (unsigned round = 0; round < 2; round++)
        for (unsigned i = 0; i < 4; i++)
            assert_int_equal(add(VALUE_HASH, i), ERR_OK);
    assert_int_equal(add(VALUE_HASH, 5), ERR_MISMATCH);
    expire_staging();
    assert_int_equal(source.counts[RECORD_PAGE], pages);
    assert_int_equal(add(VALUE_HASH, 4), ERR_MISMATCH);
    assert_false(has_type(VALUE_HASH));
}

STAGING_TEST(test_staging__refuses_items_of_another_type)
{
    uint64_t digest;
    create("original", VALUE_HASH, false);
    (void)read_chunks("original", &digest);
    assert_int_equal(add(VALUE_LIST, 0), ERR_INVALID);
    assert_int_equal(add(VALUE_SET, 0), ERR_INVALID);
    assert_int_equal(add(VALUE_SORTED_SET, 0), ERR_INVALID);
    chunks[0].length--;
    assert_int_equal(add(VALUE_HASH, 0), ERR_INVALID);
}
