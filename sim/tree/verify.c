#include "sim/tree/verify.h"

#include "core/tree/garbage.h"
#include "core/tree/hash.h"
#include "core/tree/head_search.h"
#include "core/tree/search.h"
#include "core/tree/sorted_set.h"
#include "core/tree/staging.h"

#include <stdlib.h>

enum { PAGE_NAME_BYTES = STORE_KEY_PREFIX_BYTES + EXTENT_ID_BYTES + 8 };

struct check {
    struct txn *txn;
    const char *violation;
    struct buf owners;      // length-prefixed store keys of all records that own pages
    struct buf stored;      // the store keys of all pages, in order
    struct buf reached;     // the store keys of the pages that are reachable from `owners`
    int64_t unowned_timers; // the timers of hashes that no head has accounted for
};

static void require(struct check *check, bool holds, const char *violation)
{
    if (!holds && check->violation == NULL && check->txn->error == ERR_OK)
        check->violation = violation;
}

static bool has_stopped(const struct check *check)
{
    return check->violation != NULL || check->txn->error != ERR_OK;
}

static bool has_tag(struct slice name, enum system_tag tag)
{
    return store_key_kind(name) == RECORD_SYSTEM && store_key_name(name).bytes[0] == tag;
}

static bool list_record(void *context, struct slice name, const struct record *record)
{
    struct check *check = context;
    enum store_kind kind = store_key_kind(name);
    check->unowned_timers += has_tag(name, SYSTEM_FIELD_TIMER);
    if (kind == RECORD_PAGE) {
        require(check, name.length == PAGE_NAME_BYTES, "a page has a malformed name");
        buf_append_slice(&check->stored, name);
    } else if (kind == RECORD_KEY
                   ? value_type_has_pages(record->type)
                   : has_tag(name, SYSTEM_GARBAGE) || has_tag(name, SYSTEM_STAGING) ||
                         (has_tag(name, SYSTEM_RELOCATION) && record->type != VALUE_LOST)) {
        buf_append_counted(&check->owners, name);
    }
    return true;
}

static bool reach_record(void *context, struct slice name, const struct record *record)
{
    (void)record;
    buf_append_slice(&((struct check *)context)->reached, name);
    return true;
}

static void check_weights(struct check *check, struct tree *tree, const struct page *page)
{
    struct page child;
    for (unsigned i = 0; page->level > 0 && i < page->count; i++) {
        struct entry entry = pager_entry(tree->pager, page, i);
        if (!pager_read_page(tree->pager, entry.child, page->level - 1, &child))
            return;
        uint64_t total = page_weight_before(&child, child.count);
        require(check, tree->order == TREE_HASHED ? entry.weight >= total : entry.weight == total,
                "a weight does not match its subtree");
        require(check, (entry.key.length == 0) == (i == 0 || tree->order == TREE_LIST),
                "a separator is missing or superfluous");
    }
}

// Walks the subtrees whose page numbers are in `stack`, and adds their pages to `check->reached`.
// `tree` is NULL for subtrees that are waiting to be deleted.
static void reach(struct check *check, struct pager *pager, struct tree *tree, struct buf *stack)
{
    struct store_key name;
    struct page page;
    while (stack->length > 0 && !has_stopped(check)) {
        uint64_t number = garbage_pop(pager, stack);
        extent_page_name(&name, check->txn->setting.keyspace, &pager->extent, number);
        buf_append_slice(&check->reached, store_key_slice(&name));
        require(check, check->reached.length <= check->stored.length,
                "there are more references than pages");
        if (tree != NULL && !extent_is_blob(number) &&
            page_decode(pager_read(pager, number), &page))
            check_weights(check, tree, &page);
    }
}

// Returns whether a search for the cursor's key ends at the cursor.
static bool is_findable(struct tree_cursor *cursor)
{
    struct tree_cursor found;
    return tree_find(cursor->tree, tree_key(cursor), &found) &&
           search_leaf(&found)->number == search_leaf(cursor)->number &&
           search_leaf(&found)->index == search_leaf(cursor)->index;
}

static void check_entries(struct check *check, struct tree *tree)
{
    struct tree_cursor cursor;
    struct slice previous = slice_of(NULL, 0);
    uint64_t count = 0;
    for (bool has_more = tree_first(tree, &cursor); has_more && !has_stopped(check); count++) {
        struct entry entry = search_entry(&cursor);
        struct slice key = pager_read_cell(tree->pager, &entry.key);
        (void)tree_value(&cursor);
        require(check, slice_begins(key, entry.key.bytes), "a key does not start with its prefix");
        if (tree->order != TREE_LIST) {
            require(check, count == 0 || tree->is_small || slice_compare(previous, key) < 0,
                    "keys are out of order");
            require(check, is_findable(&cursor), "a search misses an entry");
        }
        previous = key;
        has_more = tree_next(&cursor);
    }
    require(check, count == tree->count, "a tree's count is wrong");
}

static void check_tree(struct check *check, struct tree *tree)
{
    struct buf stack;
    buf_init(&stack, VALUE_BYTES_MAX);
    require(check, page_list_references(&tree->root, 0, tree->root.count, &stack),
            "a root is malformed");
    check_weights(check, tree, &tree->root);
    reach(check, tree->pager, tree, &stack);
    buf_release(&stack);
    check_entries(check, tree);
}

static void check_index(struct check *check, struct collection *set)
{
    struct tree *tree = sorted_set_tree(set);
    struct tree_cursor cursor;
    uint64_t indexed = set->trees[1].count;
    uint64_t score;
    require(check, indexed == tree->count || (indexed == 0 && tree->root.level == 0),
            "the index of a sorted set has the wrong size");
    for (bool has_more = tree_first(tree, &cursor); has_more && !has_stopped(check);
         has_more = tree_next(&cursor))
        require(check,
                sorted_set_find(set, sorted_set_member(&cursor), &score) &&
                    score == sorted_set_score(&cursor),
                "the trees of a sorted set disagree");
}

// Checks that a background task exists to move the pages of the record `owner`, if any of them are
// in a different slot than that record (extent.h, invariant 3).
static void check_relocation(struct check *check, const struct extent *extent, struct slice owner)
{
    struct store_key name;
    struct record record;
    if (extent->end == 0 ||
        (!extent_is_relocating(extent) && extent->slot == store_key_slot(owner)))
        return;
    extent_relocation_name(&name, check->txn->setting.keyspace, extent);
    require(check, txn_get(check->txn, store_key_slice(&name), &record),
            "pages in another slot have no relocation record");
    struct cursor in = cursor_of(record.value);
    require(check, extent_decode(&in).slot == extent->slot, "a relocation has the wrong slot");
    require(check,
            store_key_kind(owner) != RECORD_KEY ||
                slice_equal(cursor_bytes(&in, cursor_left(&in)), owner),
            "a relocation names the wrong key");
}

static void check_collection(struct check *check, struct slice owner, enum value_type type,
                             struct slice head)
{
    struct collection collection;
    collection_open_head(check->txn, type, head, &collection);
    require(check,
            collection.trees[0].count > 0 || type == VALUE_STREAM || has_tag(owner, SYSTEM_STAGING),
            "an empty collection exists");
    for (unsigned i = 0; i < collection.tree_count && !has_stopped(check); i++)
        check_tree(check, &collection.trees[i]);
    if (type == VALUE_SORTED_SET)
        check_index(check, &collection);
    require(check, hash_is_consistent(&collection), "the trees of a hash disagree");
    check_relocation(check, &collection.pager.extent, owner);
    (void)collection_close(&collection);
}

static void reach_range(struct check *check, const struct extent *extent, uint16_t slot,
                        uint64_t first, uint64_t end)
{
    struct store_key from;
    struct store_key to;
    extent_page_name_in(&from, check->txn->setting.keyspace, extent, slot, first);
    extent_page_name_in(&to, check->txn->setting.keyspace, extent, slot, end);
    txn_scan(check->txn, store_key_slice(&from), store_key_slice(&to), reach_record, check);
}

static void check_string(struct check *check, struct slice owner, struct slice head)
{
    struct paged_string string;
    require(check, paged_string_decode(head, &string), "a paged string is malformed");
    if (has_stopped(check))
        return;
    const struct extent *extent = &string.extent;
    reach_range(check, extent, extent->slot, EXTENT_NUMBER_FIRST, extent->end);
    if (extent_is_relocating(extent))
        reach_range(check, extent, extent->old_slot, extent->old_first, extent->old_end);
    check_relocation(check, extent, owner);
}

static void check_timer(struct check *check, struct slice head, struct field_times times)
{
    struct store_key name;
    struct record timer;
    uint64_t due_ms = field_times_due_ms(times);
    if (due_ms == 0)
        return;
    field_timer_name(&name, head);
    check->unowned_timers--;
    require(check, txn_get(check->txn, store_key_slice(&name), &timer), "a hash has no timer");
    require(check,
            timer.expiry_ms <= due_ms ||
                timer.expiry_ms <= check->txn->setting.now_ms + FIELD_TIMER_RETRY_MS,
            "the timer of a hash is late");
}

static void check_head(struct check *check, struct slice name, const struct record *record)
{
    struct slice key;
    struct slice head = slice_of(NULL, 0);
    require(check, store_key_unpack(name, record, &key, &head), "a long key is malformed");
    check_timer(check, name, field_times_of(record->type, head));
    if (record->type == VALUE_PAGED_STRING)
        check_string(check, name, head);
    else
        check_collection(check, name, record->type, head);
}

static void check_staging(struct check *check, struct slice name, const struct record *record)
{
    struct staging staging;
    require(check, staging_decode(record->value, &staging), "a staging record is malformed");
    if (has_stopped(check) || staging.head.length == 0)
        return;
    if (staging.type == VALUE_PAGED_STRING)
        check_string(check, name, staging.head);
    else
        check_collection(check, name, staging.type, staging.head);
}

static void check_garbage(struct check *check, struct slice name, const struct record *record)
{
    struct garbage garbage;
    require(check, garbage_decode(record->value, &garbage), "a garbage record is malformed");
    require(check, record->expiry_ms != 0, "a garbage record is never due");
    if (has_stopped(check))
        return;
    check_relocation(check, &garbage.extent, name);
    if (garbage.kind == GARBAGE_EXTENT) {
        struct cursor in = cursor_of(garbage.numbers);
        reach_range(check, &garbage.extent, garbage.extent.slot, cursor_u64_be(&in), UINT64_MAX);
        if (extent_is_relocating(&garbage.extent))
            reach_range(check, &garbage.extent, garbage.extent.old_slot, garbage.extent.old_first,
                        UINT64_MAX);
        return;
    }
    struct pager pager = {.txn = check->txn, .extent = garbage.extent};
    struct buf stack;
    buf_init(&stack, VALUE_BYTES_MAX);
    buf_append_slice(&stack, garbage.numbers);
    reach(check, &pager, NULL, &stack);
    buf_release(&stack);
}

// The pages of a renamed key stay while its head is lost, because a copy may restore the head.
static void reach_pages_of_lost_key(struct check *check, const struct record *relocation)
{
    struct cursor in = cursor_of(relocation->value);
    struct extent extent = extent_decode(&in);
    struct slice key = cursor_bytes(&in, cursor_left(&in));
    struct record head;
    if (!store_key_is_valid(key) || !txn_stat(check->txn, key, &head) || head.type != VALUE_LOST)
        return;
    if (head_search_is_running(&extent)) { // the record does not know the slots of the pages
        for (uint16_t slot = 0; slot < SLOTS; slot++)
            reach_range(check, &extent, slot, EXTENT_NUMBER_FIRST, UINT64_MAX);
        return;
    }
    reach_range(check, &extent, extent.slot, EXTENT_NUMBER_FIRST, UINT64_MAX);
    if (extent_is_relocating(&extent))
        reach_range(check, &extent, extent.old_slot, EXTENT_NUMBER_FIRST, UINT64_MAX);
}

static int compare_names(const void *left, const void *right)
{
    return memcmp(left, right, PAGE_NAME_BYTES);
}

const char *verify_collections(struct txn *txn)
{
    struct check check = {.txn = txn};
    struct store_key first;
    struct store_key end;
    struct record record;
    buf_init(&check.owners, TXN_READ_BYTES_MAX);
    buf_init(&check.stored, TXN_READ_BYTES_MAX);
    buf_init(&check.reached, TXN_READ_BYTES_MAX);
    for (enum store_kind kind = RECORD_KEY; kind < RECORD_KIND_COUNT; kind++) {
        store_key_of(&first, txn->setting.keyspace, kind, 0, slice_of(NULL, 0));
        store_key_of(&end, txn->setting.keyspace, kind, SLOTS, slice_of(NULL, 0));
        txn_scan(txn, store_key_slice(&first), store_key_slice(&end), list_record, &check);
    }
    struct cursor owners = cursor_of(buf_slice(&check.owners));
    while (cursor_left(&owners) > 0 && !has_stopped(&check)) {
        struct slice name = cursor_counted(&owners);
        if (!txn_get(txn, name, &record))
            break;
        if (has_tag(name, SYSTEM_GARBAGE))
            check_garbage(&check, name, &record);
        else if (has_tag(name, SYSTEM_STAGING))
            check_staging(&check, name, &record);
        else if (has_tag(name, SYSTEM_RELOCATION))
            reach_pages_of_lost_key(&check, &record);
        else
            check_head(&check, name, &record);
    }
    if (check.reached.length > 0)
        qsort(check.reached.bytes, check.reached.length / PAGE_NAME_BYTES, PAGE_NAME_BYTES,
              compare_names);
    require(&check, slice_equal(buf_slice(&check.reached), buf_slice(&check.stored)),
            "a page is not reachable exactly once");
    require(&check, check.unowned_timers == 0, "a timer belongs to no hash");
    buf_release(&check.owners);
    buf_release(&check.stored);
    buf_release(&check.reached);
    return check.violation != NULL || txn->error == ERR_OK ? check.violation
                                                           : err_sentence(txn->error);
}
