#include "core/tree/orphans.h"

#include "core/tree/owners.h"
#include "core/tree/relocation.h"

#include <stdlib.h>

// --- sets of extent IDs, which are sorted arrays

static int compare_ids(const void *left, const void *right)
{
    return memcmp(left, right, EXTENT_ID_BYTES);
}

static uint8_t *find_id(const struct buf *ids, const uint8_t *id)
{
    size_t count = ids->length / EXTENT_ID_BYTES;
    return count > 0 ? bsearch(id, ids->bytes, count, EXTENT_ID_BYTES, compare_ids) : NULL;
}

static void remove_id(void *context, struct slice owner, const struct extent *extent)
{
    struct buf *ids = context;
    uint8_t *found = find_id(ids, extent->id);
    (void)owner;
    if (found == NULL)
        return;
    ids->length -= EXTENT_ID_BYTES;
    memmove(found, found + EXTENT_ID_BYTES, ids->length - (size_t)(found - ids->bytes));
}

// --- eliminating the extents that have owners

static bool note_first_extent(void *context, struct slice name, const struct record *record)
{
    struct extent *extent = context;
    (void)record;
    extent->end = store_key_name(name).length > EXTENT_ID_BYTES ? EXTENT_NUMBER_MAX : 0;
    if (extent->end != 0)
        memcpy(extent->id, store_key_name(name).bytes, EXTENT_ID_BYTES);
    return extent->end == 0;
}

// Lists the extents that have pages in the slot and no relocation record.
static void list_extents(struct txn *txn, uint16_t slot, struct buf *ids)
{
    uint32_t keyspace = txn->setting.keyspace;
    struct store_key first;
    struct store_key end;
    struct store_key relocation;
    struct record record;
    store_key_of(&first, keyspace, RECORD_PAGE, slot, slice_of(NULL, 0));
    store_key_of(&end, keyspace, RECORD_PAGE, slot + 1u, slice_of(NULL, 0));
    for (unsigned count = 0; count < 2 * ORPHANS_SLOT_KEYS_MAX; count++) {
        struct extent extent = {.end = 0};
        txn_scan(txn, store_key_slice(&first), store_key_slice(&end), note_first_extent, &extent);
        if (extent.end == 0)
            return;
        extent_relocation_name(&relocation, keyspace, &extent);
        if (txn->setting.reach != TXN_ALL_SLOTS ||
            !txn_stat(txn, store_key_slice(&relocation), &record))
            buf_append(ids, extent.id, EXTENT_ID_BYTES);
        extent_page_name_in(&first, keyspace, &extent, slot, UINT64_MAX);
    }
}

// Lists the extents that satisfy invariant 1. Returns false if a lost key may own one of them.
static bool list_unowned(struct txn *txn, uint16_t slot, struct buf *ids)
{
    static const uint8_t tags[] = {SYSTEM_STAGING, SYSTEM_STAGING + 1};
    uint32_t keyspace = txn->setting.keyspace;
    struct owner_scan owners = {remove_id, ids, .records_left = ORPHANS_SLOT_KEYS_MAX};
    struct store_key first;
    struct store_key end;
    list_extents(txn, slot, ids);
    store_key_of(&first, keyspace, RECORD_SYSTEM, slot, slice_of(&tags[0], 1));
    store_key_of(&end, keyspace, RECORD_SYSTEM, slot, slice_of(&tags[1], 1));
    owners_scan(txn, &first, &end, &owners);
    store_key_of(&first, keyspace, RECORD_KEY, slot, slice_of(NULL, 0));
    store_key_of(&end, keyspace, RECORD_KEY, slot + 1u, slice_of(NULL, 0));
    if (ids->length > 0)
        owners_scan(txn, &first, &end, &owners);
    if (owners.next.length > 0)
        buf_clear(ids);
    return ids->length == 0 || owners.lost.length == 0;
}

// --- the task

// Compares the candidates with the next keys of the keyspace. A head that a rename moves behind
// `next` is in its pages' slot or gets a relocation record, so the last step finds it.
static void walk_keys(struct txn *txn, struct store_key *next, struct buf *candidates)
{
    struct owner_scan owners = {.visit = remove_id, .context = candidates};
    if (txn->setting.reach == TXN_ALL_SLOTS && candidates->length > 0)
        owners_walk(txn, next, &owners);
    *next = owners.next;
}

static bool discard_unowned(struct txn *txn, uint16_t slot, const struct buf *candidates)
{
    struct buf ids;
    buf_init(&ids, VALUE_BYTES_MAX);
    bool is_certain = candidates->length == 0 || list_unowned(txn, slot, &ids);
    for (size_t at = 0; is_certain && at < ids.length; at += EXTENT_ID_BYTES) {
        struct extent extent = {.end = EXTENT_NUMBER_MAX, .slot = slot};
        memcpy(extent.id, ids.bytes + at, EXTENT_ID_BYTES);
        if (find_id(candidates, extent.id) != NULL)
            extent_discard(txn, &extent);
    }
    buf_release(&ids);
    return is_certain;
}

static void save_progress(struct txn *txn, struct slice name, const struct buf *candidates,
                          const struct store_key *next)
{
    struct buf value;
    buf_init(&value, VALUE_BYTES_MAX);
    buf_append_counted(&value, buf_slice(candidates));
    buf_append_slice(&value, store_key_slice(next));
    txn_put(txn, name,
            &(struct record){.value = buf_slice(&value), .expiry_ms = txn->setting.now_ms});
    buf_release(&value);
}

// Returns false if the search must start over later.
static bool continue_search(struct txn *txn, struct slice name, struct slice progress,
                            struct buf *candidates)
{
    struct cursor in = cursor_of(progress);
    struct store_key next;
    buf_append_slice(candidates, cursor_counted(&in));
    struct slice position = cursor_bytes(&in, cursor_left(&in));
    if (store_key_is_valid(position)) {
        store_key_copy(&next, position);
    } else {
        store_key_make(&next, txn->setting.keyspace, 0, slice_of(NULL, 0));
        buf_clear(candidates);
        if (txn->setting.reach == TXN_ALL_SLOTS)
            relocation_end_replaced(txn, store_key_slot(name), ORPHANS_SLOT_KEYS_MAX);
        if (!list_unowned(txn, store_key_slot(name), candidates))
            return false;
    }
    walk_keys(txn, &next, candidates);
    if (next.length > 0) {
        save_progress(txn, name, candidates, &next);
        return true;
    }
    txn_remove(txn, name, slice_of(NULL, 0));
    return discard_unowned(txn, store_key_slot(name), candidates);
}

void orphans_step(struct txn *txn, struct slice name)
{
    struct record record;
    struct buf candidates;
    if (!txn_get(txn, name, &record))
        return;
    buf_init(&candidates, VALUE_BYTES_MAX);
    // Pages move between the slots while the keyspace changes to several primaries.
    if (txn->setting.reach == TXN_PARTING || !continue_search(txn, name, record.value, &candidates))
        txn_put(txn, name,
                &(struct record){.expiry_ms = txn->setting.now_ms + OWNERS_LOST_RETRY_MS});
    buf_release(&candidates);
}
