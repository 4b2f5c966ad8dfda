#include "core/tree/relocation.h"

#include "core/tree/garbage.h"
#include "core/tree/head_search.h"
#include "core/txn/keys.h"

static void move_pages(struct txn *txn, struct extent *extent)
{
    struct extent_batch batch;
    struct store_key from;
    struct store_key to;
    struct record record;
    uint32_t keyspace = txn->setting.keyspace;
    extent_list(txn, extent, extent->old_slot, extent->old_first, &batch);
    for (unsigned i = 0; i < batch.count; i++) {
        extent_page_name_in(&from, keyspace, extent, extent->old_slot, batch.numbers[i]);
        extent_page_name_in(&to, keyspace, extent, extent->slot, batch.numbers[i]);
        if (txn_get(txn, store_key_slice(&from), &record))
            txn_put(txn, store_key_slice(&to), &(struct record){.value = record.value});
        txn_remove(txn, store_key_slice(&from), slice_of(NULL, 0));
    }
    extent->old_first = batch.has_more ? batch.next : extent->old_end;
}

// Moves some pages of the collection at `key` to the key's slot, and records the progress in the
// key's value.
static void advance(struct txn *txn, struct key *key, struct slice relocation)
{
    struct slice name = store_key_slice(&key->name);
    struct cursor in = cursor_of(key->head);
    struct extent extent = extent_decode(&in);
    struct buf head;
    if (!extent_is_relocating(&extent) && extent.slot != store_key_slot(name)) {
        extent.old_slot = extent.slot;
        extent.old_first = 0;
        extent.old_end = extent.end;
        extent.slot = store_key_slot(name);
    }
    if (extent_is_relocating(&extent))
        move_pages(txn, &extent);
    buf_init(&head, VALUE_BYTES_MAX);
    extent_encode(&head, &extent);
    buf_append_slice(&head, cursor_bytes(&in, cursor_left(&in)));
    key_put(txn, key, key_stored_type(key), buf_slice(&head), key->expiry_ms);
    key_notify(txn, key, KEY_EVENT_SILENT);
    buf_release(&head);
    txn_remove(txn, relocation, slice_of(NULL, 0));
    extent_follow_head(txn, &extent, name, name);
}

// `head` is empty if the collection was deleted. While a lost record is rebuilt (head_search.h), it
// is the key at which the search continues.
static bool read_relocation(struct txn *txn, struct slice name, struct record *record,
                            struct extent *extent, struct store_key *head)
{
    if (!txn_get(txn, name, record))
        return false;
    struct cursor in = cursor_of(record->value);
    *extent = extent_decode(&in);
    if (in.failed || cursor_left(&in) >= sizeof head->bytes ||
        (extent->end == 0 && cursor_left(&in) < STORE_KEY_PREFIX_BYTES)) {
        txn_fail(txn, ERR_CORRUPT);
        return false;
    }
    store_key_copy(head, cursor_bytes(&in, cursor_left(&in)));
    return true;
}

// A write that replaces a lost head cannot read its extent, so it leaves the relocation record.
static bool was_replaced(struct txn *txn, struct slice head, const struct extent *extent)
{
    struct record record;
    struct slice key;
    struct slice value;
    if (!txn_stat(txn, head, &record) || !value_type_has_pages(record.type))
        return record.dead || record.type != VALUE_LOST;
    if (!txn_get(txn, head, &record) || !store_key_unpack(head, &record, &key, &value))
        return false;
    struct extent current = extent_of_value(record.type, value);
    return !extent_is_same(&current, extent);
}

static bool end_if_replaced(struct txn *txn, struct slice name, struct slice head,
                            const struct extent *extent)
{
    if (head.length == 0 || head_search_is_running(extent) || !was_replaced(txn, head, extent))
        return false;
    txn_remove(txn, name, slice_of(NULL, 0));
    extent_search_orphans(txn, extent->slot);
    if (extent_is_relocating(extent))
        extent_search_orphans(txn, extent->old_slot);
    return true;
}

struct relocation_listing {
    struct buf names; // length-prefixed store keys
    unsigned left;
};

static bool list_name(void *context, struct slice name, const struct record *record)
{
    struct relocation_listing *listing = context;
    (void)record;
    buf_append_counted(&listing->names, name);
    return --listing->left > 0;
}

void relocation_end_replaced(struct txn *txn, uint16_t slot, unsigned count_max)
{
    static const uint8_t tags[] = {SYSTEM_RELOCATION, SYSTEM_RELOCATION + 1};
    struct relocation_listing listing = {.left = count_max};
    struct store_key first;
    struct store_key end;
    buf_init(&listing.names, TXN_READ_BYTES_MAX);
    store_key_of(&first, txn->setting.keyspace, RECORD_SYSTEM, 0, slice_of(&tags[0], 1));
    store_key_of(&end, txn->setting.keyspace, RECORD_SYSTEM, 0, slice_of(&tags[1], 1));
    txn_scan(txn, store_key_slice(&first), store_key_slice(&end), list_name, &listing);
    for (struct cursor in = cursor_of(buf_slice(&listing.names)); cursor_left(&in) > 0;) {
        struct slice name = cursor_counted(&in);
        struct record record;
        struct extent extent;
        struct store_key head;
        if (read_relocation(txn, name, &record, &extent, &head) && head.length > 0 &&
            store_key_slot(store_key_slice(&head)) == slot)
            (void)end_if_replaced(txn, name, store_key_slice(&head), &extent);
    }
    buf_release(&listing.names);
}

void relocation_step(struct txn *txn, struct slice name)
{
    struct record record;
    struct extent extent;
    struct store_key garbage;
    struct store_key head;
    struct key key;
    struct buf text;
    if (!read_relocation(txn, name, &record, &extent, &head))
        return;
    // The keyspace may be switching to one primary per slot. The switch waits for this task, so all
    // keys are still on this primary and the task may use all slots.
    bool is_awaited = txn->setting.reach == TXN_PARTING;
    if (is_awaited)
        txn->setting.reach = TXN_ALL_SLOTS;
    if (head_search_is_running(&extent)) {
        // The switch repeats a successful step at once, so a step that cannot advance must fail.
        if (head_search_step(txn, name, &extent, &head) == HEAD_SEARCH_BLOCKED && is_awaited)
            txn_fail_lost(txn, store_key_slice(&head));
        return;
    }
    // Every step of a background task must rewrite or remove the task's record (struct executor).
    txn_put(txn, name, &record);
    if (end_if_replaced(txn, name, store_key_slice(&head), &extent))
        return;
    buf_init(&text, LONG_KEY_BYTES_MAX);
    bool exists = key_open_stored(txn, store_key_slice(&head), &text, &key);
    // Finish any pending deletion of the collection's pages first. That task has its own copy of
    // the pages' location, which would become wrong if pages moved.
    extent_garbage_name(&garbage, txn->setting.keyspace, &extent);
    if (!garbage_collect(txn, store_key_slice(&garbage))) {
        if (exists)
            advance(txn, &key, name);
        else
            txn_remove(txn, name, slice_of(NULL, 0));
    }
    buf_release(&text);
}
