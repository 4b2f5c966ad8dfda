#include "core/tree/head_search.h"

#include "core/tree/owners.h"
#include "model/value_type.h"

static void save_search(struct txn *txn, struct slice name, const struct extent *extent,
                        const struct store_key *next, uint64_t delay_ms)
{
    struct buf value;
    buf_init(&value, VALUE_BYTES_MAX);
    extent_encode(&value, extent);
    buf_append_slice(&value, store_key_slice(next));
    struct record record = {.value = buf_slice(&value),
                            .expiry_ms = txn->setting.now_ms + delay_ms};
    txn_put(txn, name, &record);
    buf_release(&value);
}

static void begin_walk(struct txn *txn, struct slice name, const struct extent *extent)
{
    struct store_key first;
    store_key_make(&first, txn->setting.keyspace, 0, slice_of(NULL, 0));
    save_search(txn, name, extent, &first, 0);
}

void head_search_begin(struct txn *txn, struct slice name)
{
    begin_walk(txn, name, &(struct extent){.end = 0});
}

// The record's name consists of a tag and the ID.
static void begin_second_walk(struct txn *txn, struct slice name)
{
    struct extent extent = {.end = EXTENT_NUMBER_MAX};
    struct slice tag_and_id = store_key_name(name);
    if (tag_and_id.length != 1 + EXTENT_ID_BYTES) {
        txn_fail(txn, ERR_CORRUPT);
        return;
    }
    memcpy(extent.id, tag_and_id.bytes + 1, EXTENT_ID_BYTES);
    begin_walk(txn, name, &extent);
}

// Schedules a search for orphans in each slot that has pages of the extent. A seek skips the slots
// that have no pages at all.
static void search_slots_with_pages(struct txn *txn, const struct extent *extent)
{
    struct store_key first;
    struct store_key end;
    store_key_of(&end, txn->setting.keyspace, RECORD_PAGE, SLOTS, slice_of(NULL, 0));
    for (uint16_t slot = 0; slot < SLOTS;) {
        struct store_key found = {.length = 0};
        extent_page_name_in(&first, txn->setting.keyspace, extent, slot, 0);
        txn_scan(txn, store_key_slice(&first), store_key_slice(&end), txn_copy_first_name, &found);
        struct slice page = store_key_slice(&found);
        if (page.length == 0)
            return;
        if (store_key_slot(page) > slot) {
            slot = store_key_slot(page);
            continue;
        }
        if (slice_begins(store_key_name(page), slice_of(extent->id, EXTENT_ID_BYTES)))
            extent_search_orphans(txn, slot);
        slot++;
    }
}

struct head_match {
    struct slice relocation;
    struct extent extent;
    struct store_key head;
};

static void compare_head(void *context, struct slice name, const struct extent *extent)
{
    struct head_match *match = context;
    struct store_key relocation;
    extent_relocation_name(&relocation, store_key_keyspace(name), extent);
    if (!slice_equal(store_key_slice(&relocation), match->relocation))
        return;
    match->extent = *extent;
    store_key_copy(&match->head, name);
}

static bool is_lost_key(struct txn *txn, struct slice name)
{
    struct record record;
    return store_key_is_valid(name) && txn_stat(txn, name, &record) && record.type == VALUE_LOST;
}

enum head_search_result head_search_step(struct txn *txn, struct slice name,
                                         const struct extent *extent, const struct store_key *next)
{
    struct head_match match = {.relocation = name};
    struct owner_scan scan = {.visit = compare_head, .context = &match};
    bool is_second_walk = extent->end != 0;
    if (is_second_walk && is_lost_key(txn, store_key_slice(next))) {
        save_search(txn, name, extent, next, OWNERS_LOST_RETRY_MS);
        return HEAD_SEARCH_BLOCKED;
    }
    owners_walk(txn, next, &scan);
    struct slice head = store_key_slice(&match.head);
    txn_remove(txn, name, slice_of(NULL, 0));
    if (head.length > 0)
        extent_follow_head(txn, &match.extent, head, head);
    else if (is_second_walk && scan.lost.length > 0)
        save_search(txn, name, extent, &scan.lost, 0);
    else if (scan.next.length > 0)
        save_search(txn, name, extent, &scan.next, 0);
    else if (is_second_walk)
        search_slots_with_pages(txn, extent);
    else
        begin_second_walk(txn, name);
    return HEAD_SEARCH_ADVANCED;
}
