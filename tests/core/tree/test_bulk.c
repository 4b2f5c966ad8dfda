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

// Filters each leaf of a list from the rank `first` on.
static uint64_t remove_if(struct tree *list, uint64_t first, uint64_t limit, bulk_test *is_unwanted,
                          void *context)
{
    struct tree_cursor at;
    uint64_t total = 0;
    while (total < limit && tree_at(list, first, &at)) {
        const struct tree_step *leaf = &at.path[at.height - 1];
        uint64_t examined = leaf->page.count - leaf->index;
        uint64_t removed = bulk_remove_in_leaf(&at, limit - total, is_unwanted, context);
        first += examined - removed;
        total += removed;
    }
    return total;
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
    assert_int_equal(remove_if(list, count, UINT64_MAX, is_odd, NULL), count / 2);
    assert_int_equal(tree_count(list), count + even);
    for (size_t i = 0; i < count + even; i++) {
        assert_true(tree_at(list, i, &at));
        assert_true(
            slice_equal(tree_value(&at), elements[i < count ? count - 1 - i : 2 * (i - count)]));
    }
    assert_int_equal(remove_if(list, 0, 2, is_odd, NULL), count < 4 ? count / 2 : 2);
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

// The orders in which the tests below pass the elements, in BATCHES parts.
enum arrangement { ASCENDING, DESCENDING, INTERLEAVED, SHUFFLED, ARRANGEMENT_COUNT };
enum { BATCHES = 4 };

static void arrange(enum arrangement arrangement, size_t count, size_t *out)
{
    struct rng *rng = source.txn.setting.rng;
    size_t filled = 0;
    size_t step = arrangement == INTERLEAVED ? BATCHES : 1;
    for (size_t first = step; first-- > 0;)
        for (size_t i = first; i < count; i += step)
            out[filled++] = arrangement == DESCENDING ? count - 1 - i : i;
    for (size_t i = count; arrangement == SHUFFLED && i > 1; i--) {
        size_t other = rng_u64(rng) % i;
        size_t moved = out[other];
        out[other] = out[i - 1];
        out[i - 1] = moved;
    }
}

static struct slice element_at(void *indexes, size_t index)
{
    return elements[((const size_t *)indexes)[index]];
}

static bool add_elements(enum value_type type, const size_t *indexes, size_t count)
{
    static struct scored_member members[COUNT_MAX];
    static size_t copy[COUNT_MAX];
    struct tree *tree = fixture_open(&source, "k", type, &opened);
    for (size_t i = 0; i < count; i++) {
        copy[i] = indexes[i];
        members[i] = (struct scored_member){elements[copy[i]], (UINT64_C(1) << 63) + copy[i]};
    }
    return type == VALUE_SORTED_SET
               ? sorted_set_add_all(&opened, members, count)
               : bulk_add(tree, &(struct bulk){count, element_at, element_at, copy});
}

static void expect_refusal(enum value_type type, const size_t *indexes, size_t count)
{
    assert_false(add_elements(type, indexes, count));
    collection_abandon(&opened);
    txn_abort(&source.txn);
}

static void expect_all_elements(enum value_type type, size_t count)
{
    struct tree *tree = fixture_open(&source, "k", type, &opened);
    struct tree_cursor at;
    assert_int_equal(tree_count(tree), count);
    for (size_t i = 0; i < count && type == VALUE_SORTED_SET; i++)
        assert_true(tree_at(tree, i, &at) && slice_equal(sorted_set_member(&at), elements[i]));
    for (size_t i = 0; i < count && type != VALUE_SORTED_SET; i++)
        assert_true(tree_find(tree, elements[i], &at) && slice_equal(tree_value(&at), elements[i]));
    collection_abandon(&opened);
}

// Before each batch is added, one of its elements is replaced with one that has come earlier.
static void add_in_batches(enum value_type type, enum arrangement arrangement, size_t count)
{
    static size_t indexes[COUNT_MAX];
    arrange(arrangement, count, indexes);
    for (size_t batch = 0; batch < BATCHES; batch++) {
        size_t first = count * batch / BATCHES;
        size_t length = count * (batch + 1) / BATCHES - first;
        size_t middle = first + length / 2;
        for (size_t back = 1; length > 0 && back <= middle; back *= 20) {
            size_t replaced = indexes[middle];
            indexes[middle] = indexes[middle - back];
            expect_refusal(type, indexes + first, length);
            indexes[middle] = replaced;
        }
        assert_true(add_elements(type, indexes + first, length));
        (void)collection_close(&opened);
        fixture_commit(&source);
    }
    expect_all_elements(type, count);
}

static void remove_collection(void)
{
    struct key key;
    (void)key_stat(&source.txn, slice_of_text("k"), &key);
    (void)key_remove(&source.txn, &key);
    fixture_commit(&source);
    fixture_run_due(&source);
    assert_int_equal(source.counts[RECORD_PAGE], 0);
}

static void check_additions(size_t count)
{
    static const enum value_type types[] = {VALUE_HASH, VALUE_SORTED_SET, VALUE_STREAM};
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        for (enum arrangement order = ASCENDING; order < ARRANGEMENT_COUNT; order++) {
            add_in_batches(types[i], order, count);
            fixture_verify(&source);
            remove_collection();
        }
    }
}

TEST(test_bulk__adds_batches_in_any_order_and_refuses_duplicates)
{
    for_each_size(check_additions);
}

static void compare_page_counts(size_t count)
{
    add_in_batches(VALUE_SORTED_SET, ASCENDING, count);
    size_t pages = source.counts[RECORD_PAGE];
    remove_collection();
    add_in_batches(VALUE_SORTED_SET, DESCENDING, count);
    if (count == COUNT_MAX)
        assert_true(source.counts[RECORD_PAGE] < pages + pages / 20);
}

TEST(test_bulk__descending_members_leave_full_pages)
{
    for_each_size(compare_page_counts);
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
    assert_int_equal(remove_if(list, 0, UINT64_MAX, has_index, &(size_t){1990}), 1);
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
