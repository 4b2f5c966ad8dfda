#include "base/level.h"
#include "core/txn/flush.h"
#include "fixture.h"
#include "testing.h"

enum { ELEMENTS = 40 };

static struct memory_source source;

static int set_up(void **state)
{
    (void)state;
    memory_source_init(&source, 1);
    source.txn.page_entries_max = 3;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    memory_source_release(&source);
    return 0;
}

#define ORPHANS_TEST(name) TEST_WITH(name, set_up, tear_down)

static void create(const char *key)
{
    struct collection list;
    collection_open_new(&source.txn, slice_of_text(key), VALUE_LIST, &list);
    for (unsigned i = 0; i < ELEMENTS; i++)
        tree_insert(&list.trees[0], i, slice_of_text(key));
    (void)collection_close(&list);
    fixture_commit(&source);
}

// Replaces a key's record as a repair does, without regard to its pages.
static void replace(const char *key, uint8_t type, struct slice value)
{
    struct store_key name;
    store_key_of_key(&name, 0, slice_of_text(key));
    txn_put(&source.txn, store_key_slice(&name), &(struct record){.type = type, .value = value});
    fixture_commit(&source);
}

static void lose(const char *key)
{
    replace(key, VALUE_LOST, slice_of(NULL, 0));
}

static void overwrite(const char *text)
{
    struct key key;
    (void)key_open_target(&source.txn, slice_of_text(text), &key);
    key_put(&source.txn, &key, 0, slice_of_text("new value"), 0);
    fixture_commit(&source);
}

static void move(const char *from, const char *to, bool has_relocation)
{
    struct key old_key;
    struct key new_key;
    assert_true(key_open(&source.txn, slice_of_text(from), &old_key));
    struct extent extent = extent_of_value(VALUE_LIST, old_key.head);
    (void)key_open_target(&source.txn, slice_of_text(to), &new_key);
    key_put(&source.txn, &new_key, VALUE_LIST, old_key.head, 0);
    assert_true(key_detach(&source.txn, &old_key));
    if (has_relocation)
        extent_follow_head(&source.txn, &extent, store_key_slice(&old_key.name),
                           store_key_slice(&new_key.name));
    fixture_commit(&source);
}

ORPHANS_TEST(test_orphans__only_the_pages_of_a_lost_head_are_freed)
{
    create("{a}lost");
    create("{a}kept");
    create("{a}moved");
    move("{a}moved", "{b}moved", true);
    lose("{a}lost");
    overwrite("{a}lost");
    fixture_run_due(&source);
    fixture_verify(&source);
    assert_false(fixture_step(&source, SYSTEM_ORPHANS));
}

static void lose_first_system_record(void)
{
    struct store_key name;
    store_key_of(&name, 0, RECORD_SYSTEM, 0, slice_of(NULL, 0));
    store_key_copy(&name, ordered_seek(&source.records, store_key_slice(&name))->key);
    txn_put(&source.txn, store_key_slice(&name),
            &(struct record){.type = VALUE_LOST, .expiry_ms = 1});
    fixture_commit(&source);
}

ORPHANS_TEST(test_orphans__a_lost_garbage_record_is_rebuilt)
{
    create("deleted");
    overwrite("deleted");
    lose_first_system_record();
    fixture_run_due(&source);
    fixture_verify(&source);
}

ORPHANS_TEST(test_orphans__a_lost_relocation_record_is_rebuilt)
{
    create("{b}1");
    create("{b}2");
    create("{b}3");
    create("{b}moved");
    move("{b}moved", "{a}moved", true);
    lose_first_system_record();
    fixture_run_due(&source);
    fixture_verify(&source);
}

ORPHANS_TEST(test_orphans__flushdb_frees_them)
{
    create("lost");
    lose("lost");
    flush_keyspace(&source.txn);
    fixture_commit(&source);
    fixture_run_due(&source);
    fixture_verify(&source);
}

ORPHANS_TEST(test_orphans__a_lost_key_that_may_return_keeps_its_pages)
{
    struct key key;
    struct buf head;
    create("{a}lost");
    create("{a}returns");
    buf_init(&head, VALUE_BYTES_MAX);
    assert_true(key_open(&source.txn, slice_of_text("{a}returns"), &key));
    buf_append_slice(&head, key.head);
    lose("{a}returns");
    lose("{a}lost");
    overwrite("{a}lost");
    fixture_run_due(&source);
    replace("{a}returns", VALUE_LIST, buf_slice(&head));
    assert_true(fixture_step(&source, SYSTEM_ORPHANS));
    fixture_run_due(&source);
    fixture_verify(&source);
    buf_release(&head);
}

ORPHANS_TEST(test_orphans__a_head_without_its_relocation_record_keeps_its_pages)
{
    create("{a}lost");
    create("{a}moved");
    move("{a}moved", "{b}moved", false);
    lose("{a}lost");
    overwrite("{a}lost");
    fixture_run_due(&source);
    move("{b}moved", "{a}moved", false);
    fixture_verify(&source);
}

// The slot of {b} comes before that of {c}, and that of {a} is the last.
ORPHANS_TEST(test_orphans__a_head_that_is_renamed_behind_the_walk_keeps_its_pages)
{
    create("{c}lost");
    create("{c}moved");
    overwrite("{c}1");
    overwrite("{c}2");
    overwrite("{c}3");
    move("{c}moved", "{a}moved", false);
    lose("{c}lost");
    overwrite("{c}lost");
    assert_true(fixture_step(&source, SYSTEM_ORPHANS));
    move("{a}moved", "{b}moved", true);
    assert_true(fixture_step(&source, SYSTEM_ORPHANS));
    fixture_run_due(&source);
    fixture_verify(&source);
}

ORPHANS_TEST(test_orphans__a_relocation_spares_the_value_that_replaced_its_lost_head)
{
    struct key key;
    create("{a}lost");
    move("{a}lost", "{b}lost", true);
    lose("{b}lost");
    overwrite("{b}lost");
    assert_true(fixture_step(&source, SYSTEM_RELOCATION));
    assert_true(key_open(&source.txn, slice_of_text("{b}lost"), &key));
    assert_true(slice_equal(key.value, slice_of_text("new value")));
    fixture_run_due(&source);
    fixture_verify(&source);
}

ORPHANS_TEST(test_orphans__the_pages_of_a_renamed_lost_head_are_freed)
{
    create("{a}lost");
    move("{a}lost", "{b}lost", true);
    lose("{b}lost");
    overwrite("{b}lost");
    fixture_run_due(&source);
    fixture_verify(&source);
    assert_false(fixture_step(&source, SYSTEM_RELOCATION));
}

// Loses the head of a renamed collection and its relocation record. `head` receives the head.
static void lose_renamed_head_and_relocation(struct buf *head)
{
    struct key key;
    create("{a}kept");
    create("{a}lost");
    move("{a}lost", "{b}lost", true);
    assert_true(key_open(&source.txn, slice_of_text("{b}lost"), &key));
    buf_init(head, VALUE_BYTES_MAX);
    buf_append_slice(head, key.head);
    lose("{b}lost");
    lose_first_system_record();
    fixture_run_due(&source);
}

ORPHANS_TEST(test_orphans__pages_without_a_head_and_a_relocation_record_are_freed)
{
    struct buf head;
    lose_renamed_head_and_relocation(&head);
    overwrite("{b}lost");
    fixture_run_due(&source);
    assert_true(fixture_step(&source, SYSTEM_RELOCATION));
    fixture_run_due(&source);
    fixture_verify(&source);
    assert_false(fixture_step(&source, SYSTEM_RELOCATION));
    buf_release(&head);
}

ORPHANS_TEST(test_orphans__a_head_that_returns_regains_its_lost_relocation_record)
{
    struct buf head;
    lose_renamed_head_and_relocation(&head);
    overwrite("{a}other");
    lose("{a}other");
    overwrite("{a}other"); // searches the slot of the pages
    fixture_run_due(&source);
    fixture_verify(&source);
    replace("{b}lost", VALUE_LIST, buf_slice(&head));
    assert_true(fixture_step(&source, SYSTEM_RELOCATION));
    fixture_verify(&source);
    buf_release(&head);
}

ORPHANS_TEST(test_orphans__another_lost_key_does_not_delay_the_search_for_an_intact_head)
{
    create("{c}moved");
    move("{c}moved", "{a}moved", true);
    lose("{b}lost");
    for (const char *const *key = (const char *[]){"{b}1", "{b}2", "{b}3", NULL}; *key; key++)
        overwrite(*key);
    lose_first_system_record();
    fixture_run_due(&source);
    fixture_verify(&source);
}
