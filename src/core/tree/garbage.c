#include "core/tree/garbage.h"

enum {
    NUMBER_BYTES = 8,
    // A writer deletes up to 1/AT_ONCE_SHARE of a background step's pages itself. Trimming a capped
    // list or stream frees only a page or two, which is not worth a background task.
    AT_ONCE_SHARE = 8,
    // If the list of pages to delete in the background exceeds this size, writers help to delete
    // them.
    BACKLOG_BYTES_MAX = 256 << 10
};

bool garbage_decode(struct slice value, struct garbage *out)
{
    struct cursor in = cursor_of(value);
    out->kind = (enum garbage_kind)cursor_varint_max(&in, GARBAGE_SUBTREES);
    out->extent = extent_decode(&in);
    out->numbers = cursor_bytes(&in, cursor_left(&in));
    return out->extent.end != 0 && out->numbers.length % NUMBER_BYTES == 0 &&
           (out->kind == GARBAGE_SUBTREES || out->numbers.length == NUMBER_BYTES);
}

uint64_t garbage_pop(struct pager *pager, struct buf *stack)
{
    struct page page;
    stack->length -= NUMBER_BYTES;
    struct cursor in = cursor_of(slice_of(stack->bytes + stack->length, NUMBER_BYTES));
    uint64_t number = cursor_u64_be(&in);
    if (extent_is_blob(number))
        return number;
    if (!page_decode(pager_read(pager, number), &page) ||
        !page_list_references(&page, 0, page.count, stack) || stack->overflown)
        txn_fail(pager->txn, ERR_CORRUPT);
    return number;
}

// Deletes up to `count` pages and blobs, depth first, which keeps the stack short.
static void delete_some(struct pager *pager, struct buf *stack, unsigned count)
{
    for (; count > 0 && stack->length > 0 && !pager_has_failed(pager); count--)
        pager_free(pager, garbage_pop(pager, stack));
}

// Saves `stack`, the subtrees that remain to be deleted, in the collection's garbage record. If the
// stack is empty, removes the record and returns false.
static bool store_subtrees(struct pager *pager, const struct buf *stack)
{
    struct txn *txn = pager->txn;
    struct store_key name;
    struct buf value;
    extent_garbage_name(&name, txn->setting.keyspace, &pager->extent);
    if (stack->length == 0) {
        txn_remove(txn, store_key_slice(&name), slice_of(NULL, 0));
        return false;
    }
    buf_init(&value, VALUE_BYTES_MAX);
    buf_append_u8(&value, GARBAGE_SUBTREES);
    extent_encode(&value, &pager->extent);
    buf_append_slice(&value, buf_slice(stack));
    if (value.overflown)
        txn_fail(txn, ERR_TOO_LARGE);
    txn_put(txn, store_key_slice(&name),
            &(struct record){.value = buf_slice(&value), .expiry_ms = txn->setting.now_ms});
    buf_release(&value);
    return true;
}

static bool read_garbage(struct txn *txn, struct slice name, struct garbage *out)
{
    struct record record;
    if (!txn_get(txn, name, &record))
        return false;
    if (!garbage_decode(record.value, out))
        txn_fail(txn, ERR_CORRUPT);
    return txn->error == ERR_OK;
}

void garbage_add(struct pager *pager, struct buf *subtrees)
{
    struct txn *txn = pager->txn;
    struct store_key name;
    struct garbage earlier;
    delete_some(pager, subtrees, extent_batch_limit(txn) / AT_ONCE_SHARE);
    if (subtrees->length == 0)
        return;
    extent_garbage_name(&name, txn->setting.keyspace, &pager->extent);
    if (read_garbage(txn, store_key_slice(&name), &earlier))
        buf_append_slice(subtrees, earlier.numbers);
    if (subtrees->overflown)
        txn_fail(txn, ERR_TOO_LARGE);
    if (subtrees->length > BACKLOG_BYTES_MAX)
        delete_some(pager, subtrees, EXTENT_BATCH_PAGES_MAX * AT_ONCE_SHARE);
    (void)store_subtrees(pager, subtrees);
}

static bool collect_subtrees(struct txn *txn, const struct garbage *garbage)
{
    struct pager pager = {.txn = txn, .extent = garbage->extent};
    struct buf stack;
    buf_init(&stack, VALUE_BYTES_MAX);
    buf_append_slice(&stack, garbage->numbers);
    delete_some(&pager, &stack, extent_batch_limit(txn));
    bool remains = store_subtrees(&pager, &stack);
    buf_release(&stack);
    return remains;
}

static void remove_listed(struct txn *txn, const struct extent *extent, uint16_t slot,
                          const struct extent_batch *batch)
{
    struct store_key pages[TXN_EXPECTED_MAX];
    struct slice names[TXN_EXPECTED_MAX];
    for (unsigned listed = 0; listed < batch->count;) {
        size_t count = 0;
        for (; count < TXN_EXPECTED_MAX && listed < batch->count; count++) {
            extent_page_name_in(&pages[count], txn->setting.keyspace, extent, slot,
                                batch->numbers[listed++]);
            names[count] = store_key_slice(&pages[count]);
        }
        txn_expect_records(txn, names, count);
        for (size_t i = 0; i < count; i++)
            txn_remove(txn, names[i], slice_of(NULL, 0));
    }
}

// Deletes the next pages of a deleted collection, and returns whether any remain. If the pages were
// being moved to another slot, those in the old slot are deleted first.
static bool collect_extent(struct txn *txn, struct slice name, const struct garbage *garbage)
{
    struct extent extent = garbage->extent;
    struct cursor in = cursor_of(garbage->numbers);
    struct extent_batch batch;
    bool is_old = extent_is_relocating(&extent);
    uint16_t slot = is_old ? extent.old_slot : extent.slot;
    extent_list(txn, &extent, slot, is_old ? extent.old_first : cursor_u64_be(&in), &batch);
    remove_listed(txn, &extent, slot, &batch);
    if (!is_old && !batch.has_more) {
        txn_remove(txn, name, slice_of(NULL, 0));
        return false;
    }
    if (is_old)
        extent.old_first = batch.has_more ? batch.next : extent.old_end;
    extent_put_garbage(txn, &extent, is_old ? 0 : batch.next, txn->setting.now_ms);
    return true;
}

bool garbage_collect(struct txn *txn, struct slice name)
{
    struct garbage garbage;
    if (!read_garbage(txn, name, &garbage))
        return false;
    return garbage.kind == GARBAGE_EXTENT ? collect_extent(txn, name, &garbage)
                                          : collect_subtrees(txn, &garbage);
}
