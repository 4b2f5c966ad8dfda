#include "core/tree/chunk_loader.h"

#include "base/check.h"
#include "base/score.h"
#include "core/tree/bulk.h"
#include "core/tree/hash.h"
#include "core/tree/sorted_set.h"
#include "model/chunk.h"

#include <stdlib.h>

// Bounds the memory of the decoded items, which can be ten times that of the encoded ones.
enum { DECODED_ITEMS_MAX = 1 << 18 };

// The decoded items of one tree, in the order of the chunk.
struct part {
    struct chunk_item *items;
    size_t count;
    size_t capacity;
};

static void append_to_part(struct part *part, const struct chunk_item *item)
{
    enum { CAPACITY_FIRST = 16 };
    if (part->count == part->capacity) {
        part->capacity = part->capacity > 0 ? 2 * part->capacity : CAPACITY_FIRST;
        part->items = memory_resize(part->items, part->capacity * sizeof *part->items);
    }
    part->items[part->count++] = *item;
}

static struct slice item_key_at(void *items, size_t index)
{
    return ((const struct chunk_item *)items)[index].key;
}

static struct slice item_value_at(void *items, size_t index)
{
    return ((const struct chunk_item *)items)[index].value;
}

static bool suits_type(enum value_type type, const struct chunk_item *item)
{
    switch (type) {
    case VALUE_LIST:
        return item->part == 0 && item->key.length == 0;
    case VALUE_HASH:
        return item->part == HASH_VALUES || item->part == CHUNK_FIELD_EXPIRY;
    case VALUE_STREAM:
        return item->part == CHUNK_METADATA ? item->value.length <= COLLECTION_METADATA_BYTES_MAX
                                            : item->part < COLLECTION_TREES_MAX;
    default:
        return item->part == 0 && item->value.length == 0;
    }
}

static bool add_scored_members(struct collection *set, const struct part *part)
{
    struct scored_member *members = memory_new(part->count * sizeof *members);
    bool are_valid = true;
    for (size_t i = 0; i < part->count && are_valid; i++) {
        struct cursor in = cursor_of(part->items[i].key);
        members[i].score = cursor_u64_be(&in);
        members[i].member = cursor_bytes(&in, cursor_left(&in));
        are_valid = !in.failed && score_is_valid(members[i].score);
    }
    are_valid = are_valid && sorted_set_add_all(set, members, part->count);
    free(members);
    return are_valid;
}

static bool add_field_expiries(struct collection *hash, const struct part *part)
{
    _Static_assert(CHUNK_FIELD_EXPIRY == HASH_EXPIRIES, "a part is the index of a tree");
    for (size_t i = 0; i < part->count; i++) {
        const struct chunk_item *item = &part->items[i];
        struct cursor in = cursor_of(item->value);
        uint64_t at_ms = cursor_u64_be(&in);
        struct tree_cursor at;
        if (cursor_finish(&in) != ERR_OK || at_ms == 0 || at_ms > FIELD_EXPIRY_MS_MAX ||
            !hash_find(hash, item->key, &at))
            return false;
        hash_set_expiry(hash, item->key, at_ms);
    }
    return true;
}

static bool add_part(struct collection *collection, unsigned number, const struct part *part)
{
    const struct bulk entries = {part->count, item_key_at, item_value_at, part->items};
    if (collection->type == VALUE_SORTED_SET)
        return add_scored_members(collection, part);
    if (collection->type == VALUE_HASH && number == CHUNK_FIELD_EXPIRY)
        return add_field_expiries(collection, part);
    if (collection->type != VALUE_LIST)
        return bulk_add(&collection->trees[number], &entries);
    bulk_push(&collection->trees[0], &entries, false);
    return true;
}

// Adds up to DECODED_ITEMS_MAX items, one tree after the other, and returns their number.
static uint64_t add_next_items(struct collection *collection, struct cursor *items)
{
    struct txn *txn = collection->pager.txn;
    struct part parts[COLLECTION_TREES_MAX] = {{0}};
    struct chunk_item item;
    uint64_t count = 0;
    for (; count < DECODED_ITEMS_MAX && txn_work(txn) && chunk_next_item(items, &item); count++) {
        if (!suits_type(collection->type, &item))
            txn_fail(txn, ERR_INVALID);
        else if (item.part == CHUNK_METADATA)
            collection_set_metadata(collection, item.value);
        else
            append_to_part(&parts[item.part], &item);
    }
    for (unsigned i = 0; i < COLLECTION_TREES_MAX; i++) {
        if (parts[i].count > 0 && txn->error == ERR_OK && !add_part(collection, i, &parts[i]))
            txn_fail(txn, ERR_INVALID);
        free(parts[i].items);
    }
    return count;
}

uint64_t chunk_loader_add(struct collection *collection, struct cursor items)
{
    uint64_t count = 0;
    while (cursor_left(&items) > 0 && !pager_has_failed(&collection->pager))
        count += add_next_items(collection, &items);
    if (items.failed)
        txn_fail(collection->pager.txn, ERR_INVALID);
    return count;
}
