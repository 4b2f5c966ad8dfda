#include "core/tree/sorted_set.h"
#include "fixture.h"
#include "sim/tree/verify.h"
#include "testing.h"

#include <stdio.h>

enum { LARGE = 30000, BATCH = 500 };

static struct memory_source source;
static struct collection opened;

static int set_up(void **state)
{
    (void)state;
    memory_source_init(&source, 1);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    memory_source_release(&source);
    return 0;
}

#define TREE_TEST(name) TEST_WITH(name, set_up, tear_down)

static struct slice text_of(unsigned number)
{
    static char text[32];
    return slice_of(text, (size_t)snprintf(text, sizeof text, "element-%06u", number));
}

static unsigned number_of(struct slice text)
{
    unsigned number = 0;
    for (size_t i = sizeof "element"; i < text.length; i++)
        number = 10 * number + text.bytes[i] - '0';
    return number;
}

static void close_and_commit(void)
{
    (void)collection_close(&opened);
    fixture_commit(&source);
}

// Adds the elements with first <= number < end.
static void fill(const char *key, enum value_type type, unsigned first, unsigned end)
{
    while (first < end) {
        struct tree *tree = fixture_open(&source, key, type, &opened);
        for (unsigned i = 0; i < BATCH && first < end; i++, first++) {
            if (type == VALUE_LIST)
                tree_insert(tree, tree->count, text_of(first));
            else if (type == VALUE_SORTED_SET)
                sorted_set_add(&opened, text_of(first), first);
            else
                (void)tree_put(tree, text_of(first), slice_of(NULL, 0));
        }
        close_and_commit();
    }
}

static struct key open_key(const char *text)
{
    struct key key;
    (void)key_open(&source.txn, slice_of_text(text), &key);
    return key;
}

TREE_TEST(test_tree__a_small_collection_is_one_record_in_insertion_order)
{
    struct tree_cursor at;
    unsigned count = 0;
    fill("set", VALUE_SET, 0, TREE_SMALL_ENTRIES_MAX);
    assert_int_equal(source.counts[RECORD_PAGE], 0);
    struct tree *tree = fixture_open(&source, "set", VALUE_SET, &opened);
    for (bool has_more = tree_first(tree, &at); has_more; has_more = tree_next(&at))
        assert_int_equal(number_of(tree_key(&at)), count++);
    assert_int_equal(count, TREE_SMALL_ENTRIES_MAX);
    close_and_commit();
    assert_false(collection_open(&source.txn, slice_of_text("set"), VALUE_HASH, &opened));
}

TREE_TEST(test_tree__a_queue_fills_its_pages)
{
    fill("list", VALUE_LIST, 0, LARGE);
    assert_in_range(source.counts[RECORD_PAGE], 1, LARGE / LARGE_LEAF_ENTRIES_MAX * 21 / 20);
}

// A member of an older release splits every leaf at PAGE_SPLIT_BYTES, and can be the next primary.
TREE_TEST(test_tree__members_with_different_leaf_sizes_can_take_turns)
{
    enum { START = 3000, STEPS = 600, REMOVED_MAX = 30 };
    struct tree_cursor at;
    fill("list", VALUE_LIST, 0, START);
    uint64_t count = START;
    for (unsigned step = 0; step < STEPS; step++) {
        struct tree *list = fixture_open(&source, "list", VALUE_LIST, &opened);
        const uint64_t ranks[] = {0, count, rng_below(&source.rng, count)};
        uint64_t rank = ranks[rng_below(&source.rng, 3)];
        list->has_large_leaves = step % 2 == 0;
        tree_insert(list, rank, text_of(step));
        assert_true(tree_at(list, rank, &at));
        assert_int_equal(number_of(tree_value(&at)), step);
        uint64_t removed = count > REMOVED_MAX ? rng_below(&source.rng, REMOVED_MAX) : 0;
        tree_remove_range(list, rng_below(&source.rng, count - removed), removed);
        count += 1 - removed;
        assert_int_equal(tree_count(list), count);
        close_and_commit();
        if (step % 20 == 0)
            fixture_verify(&source);
    }
}

TREE_TEST(test_tree__most_writes_to_a_large_set_change_one_leaf_and_the_head)
{
    enum { WRITES = 1000 };
    fill("set", VALUE_SET, 0, LARGE);
    source.writes = 0;
    for (unsigned i = LARGE; i < LARGE + WRITES; i++)
        fill("set", VALUE_SET, i, i + 1);
    assert_in_range(source.writes, 2 * WRITES, 2 * WRITES + WRITES / 4);
}

TREE_TEST(test_tree__deleting_takes_constant_time_and_leaves_a_task)
{
    fill("set", VALUE_SORTED_SET, 0, LARGE);
    struct key key = open_key("set");
    source.writes = source.reads = 0;
    assert_true(key_remove(&source.txn, &key));
    fixture_commit(&source);
    assert_int_equal(source.writes, 2);
    assert_int_equal(source.reads, 1);
    source.writes = 0;
    assert_true(fixture_step(&source, SYSTEM_GARBAGE));
    assert_int_equal(source.writes, EXTENT_BATCH_PAGES_MAX + 1);
    fixture_run_due(&source);
    assert_int_equal(source.counts[RECORD_PAGE] + source.counts[RECORD_SYSTEM], 0);
}

TREE_TEST(test_tree__deleting_a_few_pages_needs_no_task)
{
    fill("list", VALUE_LIST, 0, 200);
    assert_int_not_equal(source.counts[RECORD_PAGE], 0);
    struct key key = open_key("list");
    key_put(&source.txn, &key, VALUE_STRING, slice_of_text("value"), 0);
    fixture_commit(&source);
    assert_int_equal(source.counts[RECORD_PAGE] + source.counts[RECORD_SYSTEM], 0);
}

TREE_TEST(test_tree__trimming_detaches_whole_subtrees)
{
    struct tree_cursor at;
    fill("list", VALUE_LIST, 0, LARGE);
    source.writes = 0;
    struct tree *tree = fixture_open(&source, "list", VALUE_LIST, &opened);
    tree_remove_range(tree, 10, LARGE - 20);
    assert_true(tree_at(tree, 10, &at));
    assert_int_equal(number_of(tree_value(&at)), LARGE - 10);
    close_and_commit();
    assert_in_range(source.writes, 1, 50);
    fixture_verify(&source);
    fixture_run_due(&source);
    assert_in_range(source.counts[RECORD_PAGE], 0, 4);
    fixture_verify(&source);
}

TREE_TEST(test_tree__sampling_is_uniform)
{
    enum { MEMBERS = 200, DRAWS = 200 * MEMBERS, CHI_SQUARE_MAX = 270 }; // exceeded with p < 0.001
    unsigned counts[MEMBERS] = {0};
    struct tree_cursor at;
    source.txn.page_entries_max = 4;
    fill("set", VALUE_SET, 0, 5 * MEMBERS);
    struct tree *tree = fixture_open(&source, "set", VALUE_SET, &opened);
    for (unsigned i = MEMBERS; i < 5 * MEMBERS; i++)
        assert_true(tree_remove(tree, text_of(i)));
    for (unsigned i = 0; i < DRAWS; i++) {
        assert_true(tree_random(tree, &at));
        counts[number_of(tree_key(&at))]++;
    }
    close_and_commit();
    int64_t squares = 0;
    for (unsigned i = 0; i < MEMBERS; i++)
        squares += ((int64_t)counts[i] - DRAWS / MEMBERS) * ((int64_t)counts[i] - DRAWS / MEMBERS);
    assert_in_range(squares / (DRAWS / MEMBERS), 0, CHI_SQUARE_MAX);
}

static void count_visit(void *context, const struct tree_cursor *at)
{
    ((unsigned *)context)[number_of(tree_key(at))]++;
}

TREE_TEST(test_tree__a_scan_visits_every_lasting_entry_once)
{
    enum { LASTING = 300, PASSING = 1000 };
    unsigned counts[LASTING + PASSING] = {0};
    uint64_t position = 0;
    source.txn.page_entries_max = 3;
    fill("set", VALUE_SET, 0, LASTING);
    do {
        struct tree *tree = fixture_open(&source, "set", VALUE_SET, &opened);
        position = tree_scan(tree, position, 5, count_visit, counts);
        for (unsigned i = 0; i < 20; i++) {
            struct slice text = text_of(LASTING + (unsigned)rng_below(&source.rng, PASSING));
            if (!tree_remove(tree, text))
                (void)tree_put(tree, text, slice_of(NULL, 0));
        }
        close_and_commit();
    } while (position != 0);
    for (unsigned i = 0; i < LASTING; i++)
        assert_int_equal(counts[i], 1);
}

static void rename_key(const char *from_text, const char *to_text)
{
    struct key from = open_key(from_text);
    struct key to = open_key(to_text);
    collection_rename(&source.txn, &from, &to);
    fixture_commit(&source);
}

TREE_TEST(test_tree__pages_follow_a_renamed_key_before_the_slots_part)
{
    source.txn.page_entries_max = 4;
    fill("old", VALUE_LIST, 0, 100);
    source.writes = 0;
    rename_key("old", "new");
    assert_int_equal(source.writes, 3);
    source.txn.setting.slot = slot_of_key(slice_of_text("new"));
    source.txn.setting.reach = TXN_PARTING;
    unsigned count = 100;
    for (; fixture_step(&source, SYSTEM_RELOCATION); count++) {
        fill("new", VALUE_LIST, count, count + 1);
        fixture_verify(&source);
    }
    source.txn.setting.reach = TXN_ONE_SLOT;
    struct tree *tree = fixture_open(&source, "new", VALUE_LIST, &opened);
    struct tree_cursor at;
    for (unsigned i = 0; i < count; i++)
        assert_true(tree_at(tree, i, &at) && number_of(tree_value(&at)) == i);
    close_and_commit();
}

TREE_TEST(test_tree__renaming_back_or_deleting_ends_a_relocation)
{
    fill("old", VALUE_LIST, 0, 200);
    rename_key("old", "new");
    assert_int_equal(source.counts[RECORD_SYSTEM], 1);
    rename_key("new", "old");
    assert_int_equal(source.counts[RECORD_SYSTEM], 0);
    rename_key("old", "new");
    tree_remove_range(fixture_open(&source, "new", VALUE_LIST, &opened), 0, 200);
    close_and_commit();
    assert_int_equal(source.counts[RECORD_SYSTEM] + source.counts[RECORD_PAGE], 0);
}

TREE_TEST(test_tree__a_copy_beyond_the_transaction_limit_changes_nothing)
{
    struct slice large = slice_of(test_calloc(1, VALUE_BYTES_MAX), VALUE_BYTES_MAX);
    for (unsigned i = 0; i < 2; i++) {
        tree_insert(fixture_open(&source, "list", VALUE_LIST, &opened), 0, large);
        close_and_commit();
    }
    test_free((void *)(uintptr_t)large.bytes);
    struct key from = open_key("list");
    struct key to = open_key("copy");
    source.txn.written_bytes = TXN_WRITTEN_BYTES_MAX - VALUE_BYTES_MAX;
    collection_copy(&source.txn, &from, &to);
    assert_int_equal(txn_commit(&source.txn), ERR_TOO_LARGE);
    assert_int_equal(source.counts[RECORD_KEY], 1);
}

TREE_TEST(test_tree__the_size_estimate_is_close)
{
    fill("set", VALUE_SET, 0, LARGE);
    struct key key = open_key("set");
    assert_in_range(collection_size(&source.txn, &key), LARGE * 14, LARGE * 28);
    assert_string_equal(collection_encoding(&source.txn, &key), "hashtable");
}

TREE_TEST(test_tree__the_checker_finds_lost_and_missing_pages)
{
    struct store_key name;
    fill("list", VALUE_LIST, 0, 200);
    struct key key = open_key("list");
    struct extent extent = extent_of_value(key.type, key.value);
    assert_true(key_detach(&source.txn, &key));
    assert_string_equal(verify_collections(&source.txn), "a page is not reachable exactly once");
    txn_abort(&source.txn);
    extent_page_name(&name, 0, &extent, EXTENT_NUMBER_FIRST);
    txn_remove(&source.txn, store_key_slice(&name), slice_of(NULL, 0));
    assert_string_equal(verify_collections(&source.txn), err_sentence(ERR_CORRUPT));
}

TEST(test_tree__a_page_with_any_wrong_offset_is_refused)
{
    struct page_draft draft;
    struct page page;
    for (unsigned count = 1; count <= 26; count++) {
        page_draft_init(&draft, 0);
        for (unsigned i = 0; i < count; i++)
            page_draft_add(&draft, &(struct entry){.weight = 1});
        struct slice bytes = page_draft_encode(&draft);
        assert_true(page_decode(bytes, &page));
        for (size_t i = 0; i < 2 * (size_t)count; i++) {
            draft.entries[draft.length + i] ^= 1;
            assert_false(page_decode(bytes, &page));
            draft.entries[draft.length + i] ^= 1;
        }
    }
}
