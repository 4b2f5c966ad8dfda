#include "core/tree/bulk.h"
#include "core/tree/sorted_set.h"
#include "fixture.h"
#include "testing.h"

#include <stdio.h>
#include <stdlib.h>

enum { TEXT_BYTES = 400, COUNT_MAX = 1500 };

static const size_t counts[] = {0, 1, 6, 7, 128, 129, COUNT_MAX};

static struct memory_source source;
static struct collection opened;
static char texts[COUNT_MAX][TEXT_BYTES];
static struct slice elements[COUNT_MAX];

static void close_and_verify(void)
{
    (void)collection_close(&opened);
    fixture_commit(&source);
    fixture_verify(&source);
}

// Runs `check` with real and tiny pages. Every seventh element is stored outside its page.
static void for_each_size(void (*check)(size_t count))
{
    for (size_t i = 0; i < COUNT_MAX; i++)
        elements[i] = slice_of(texts[i], (size_t)snprintf(texts[i], TEXT_BYTES, "%0*zu",
                                                          i % 7 == 3 ? TEXT_BYTES - 1 : 6, i));
    for (size_t i = 0; i < 2 * sizeof counts / sizeof *counts; i++) {
        memory_source_init(&source, i);
        source.txn.page_entries_max = i % 2 == 0 ? 0 : 3;
        check(counts[i / 2]);
        memory_source_release(&source);
    }
}

static bool is_odd(void *context, const struct tree_cursor *at)
{
    (void)context;
    return tree_value(at).bytes[tree_value_length(at) - 1] % 2 == 1;
}

static void check_list(size_t count)
{
    struct bulk values = {count, NULL, bulk_slice_at, elements};
    struct tree *list = fixture_open(&source, "k", VALUE_LIST, &opened);
    struct tree_cursor at;
    size_t even = (count + 1) / 2;
    bulk_push(list, &values, true);
    bulk_push(list, &values, false);
    close_and_verify();
    list = fixture_open(&source, "k", VALUE_LIST, &opened);
    assert_int_equal(bulk_remove_if(list, count, UINT64_MAX, is_odd, NULL), count / 2);
    assert_int_equal(tree_count(list), count + even);
    for (size_t i = 0; i < count + even; i++) {
        assert_true(tree_at(list, i, &at));
        assert_true(
            slice_equal(tree_value(&at), elements[i < count ? count - 1 - i : 2 * (i - count)]));
    }
    assert_int_equal(bulk_remove_if(list, 0, 2, is_odd, NULL), count < 4 ? count / 2 : 2);
    close_and_verify();
}

TEST(test_bulk__pushes_and_filters_a_list)
{
    for_each_size(check_list);
}

static void check_sorted_set(size_t count)
{
    static struct scored_member members[COUNT_MAX];
    uint64_t score;
    for (size_t i = 0; i < count; i++)
        members[i] = (struct scored_member){elements[i], (UINT64_C(1) << 63) + i};
    (void)fixture_open(&source, "k", VALUE_SORTED_SET, &opened);
    sorted_set_fill(&opened, members, count);
    close_and_verify();
    // The first removal edits the index, and the second rebuilds it.
    for (size_t removed = 0, step = count / 4; removed < count / 2; step = count / 2) {
        (void)fixture_open(&source, "k", VALUE_SORTED_SET, &opened);
        sorted_set_remove_range(&opened, count / 10, step);
        removed += step;
        for (size_t i = 0; i < count; i++) {
            bool is_kept = i < count / 10 || i >= count / 10 + removed;
            assert_int_equal(sorted_set_find(&opened, elements[i], &score), is_kept);
            assert_true(!is_kept || score == members[i].score);
        }
        close_and_verify();
    }
}

TEST(test_bulk__fills_a_sorted_set_and_removes_most_of_it)
{
    for_each_size(check_sorted_set);
}

static struct slice long_value_at(void *bytes, size_t index)
{
    *(size_t *)bytes = index;
    return slice_of(bytes, 4096);
}

static bool has_index(void *index, const struct tree_cursor *at)
{
    assert_true(source.txn.cached_bytes < 3 << 20);
    return memcmp(tree_value(at).bytes, index, sizeof(size_t)) == 0;
}

TEST(test_bulk__searches_a_long_list_in_constant_memory)
{
    static size_t bytes[4096 / sizeof(size_t)];
    struct tree_cursor at;
    size_t index = 2000;
    memory_source_init(&source, 1);
    bulk_push(fixture_open(&source, "k", VALUE_LIST, &opened),
              &(struct bulk){index, NULL, long_value_at, bytes}, false);
    close_and_verify();
    fixture_commit(&source);
    struct tree *list = fixture_open(&source, "k", VALUE_LIST, &opened);
    for (bool more = tree_last(list, &at); more; more = tree_stream(&at, true))
        assert_true(has_index(&(size_t){--index}, &at));
    assert_int_equal(index, 0);
    assert_int_equal(bulk_remove_if(list, 0, UINT64_MAX, has_index, &(size_t){1990}), 1);
    close_and_verify();
    memory_source_release(&source);
}

TEST(test_bulk__refuses_too_many_bytes_before_it_writes)
{
    static size_t bytes[4096 / sizeof(size_t)];
    memory_source_init(&source, 1);
    bulk_fill(fixture_open(&source, "k", VALUE_SET, &opened),
              &(struct bulk){TXN_WRITTEN_BYTES_MAX / sizeof bytes, long_value_at, NULL, bytes});
    assert_int_equal(source.txn.error, ERR_TOO_LARGE);
    assert_int_equal(source.txn.writes, 0);
    (void)collection_close(&opened);
    memory_source_release(&source);
}

static struct slice number_at(void *context, size_t index)
{
    *(uint32_t *)context = (uint32_t)index;
    return slice_of(context, sizeof(uint32_t));
}

// Among this many keys, about five pairs have the same hash.
TEST(test_bulk__orders_keys_with_the_same_hash)
{
    uint32_t number;
    struct bulk keys = {200000, number_at, NULL, &number};
    memory_source_init(&source, 1);
    bulk_fill(fixture_open(&source, "k", VALUE_SET, &opened), &keys);
    close_and_verify();
    struct tree *set = fixture_open(&source, "k", VALUE_SET, &opened);
    bulk_remove_keys(set, &keys);
    assert_int_equal(set->count, 0);
    close_and_verify();
    memory_source_release(&source);
}
