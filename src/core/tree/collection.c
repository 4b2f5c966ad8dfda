// The value of a collection's key (its head) consists of these fields:
//
//   extent
//   seed:u64                                 only if the type has a TREE_HASHED tree
//   2*count+is_small:varint  root:counted    for each tree
//   metadata
//   trailer                                  only in a hash with TTLs (core/txn/field_timer.h)
#include "core/tree/collection.h"

#include "base/check.h"
#include "core/tree/balance.h"

#define COUNT_MAX (UINT64_C(1) << 60)

static const struct layout {
    unsigned tree_count;
    enum tree_order first;
    enum tree_order others;
} layouts[VALUE_TYPE_COUNT] = {
    [VALUE_LIST] = {1, TREE_LIST, TREE_LIST},
    [VALUE_SET] = {1, TREE_HASHED, TREE_HASHED},
    [VALUE_SORTED_SET] = {2, TREE_SORTED, TREE_HASHED},
    [VALUE_HASH] = {1, TREE_HASHED, TREE_HASHED},
    [VALUE_STREAM] = {COLLECTION_TREES_MAX, TREE_SORTED, TREE_SORTED},
};

static bool has_seed(const struct collection *collection)
{
    return layouts[collection->type].others == TREE_HASHED;
}

static void add_tree(struct collection *collection, enum tree_order order)
{
    struct tree *tree = &collection->trees[collection->tree_count];
    *tree = (struct tree){.pager = &collection->pager, .order = order};
    tree->has_large_leaves = collection->tree_count == 0 &&
                             (collection->type == VALUE_LIST || collection->type == VALUE_STREAM);
    tree->is_small = collection->tree_count++ == 0 && order == TREE_HASHED;
    buf_init(&tree->root_bytes, PAGE_BYTES_MAX);
}

void collection_add_expiry_trees(struct collection *hash)
{
    CHECK(hash->type == VALUE_HASH);
    if (hash->tree_count > 1)
        return;
    add_tree(hash, TREE_HASHED);
    add_tree(hash, TREE_SORTED);
}

static void init_empty(struct txn *txn, enum value_type type, struct collection *out)
{
    CHECK(value_type_is_collection((uint8_t)type));
    out->type = type;
    out->replaces = false;
    out->expiry_ms = 0;
    out->pager = (struct pager){.txn = txn, .opened = txn_mark(txn)};
    out->field_times = (struct field_times){0};
    out->tree_count = 0;
    for (unsigned i = 0; i < layouts[type].tree_count; i++)
        add_tree(out, i == 0 ? layouts[type].first : layouts[type].others);
    buf_init(&out->metadata, COLLECTION_METADATA_BYTES_MAX);
}

static bool decode_tree(struct cursor *in, struct tree *tree)
{
    uint64_t tag = cursor_varint_max(in, 2 * COUNT_MAX);
    tree->count = tag / 2;
    tree->is_small = tag % 2 == 1;
    if (!balance_set_root(tree, cursor_counted(in)))
        return false;
    if (tree->is_small && (tree->order != TREE_HASHED || tree->root.level > 0))
        return false;
    return tree->root.level == 0 ? tree->count == tree->root.count : tree->count > 0;
}

void collection_decode(struct collection *collection, struct slice head)
{
    collection->field_times = field_times_of((uint8_t)collection->type, head);
    if (field_times_due_ms(collection->field_times) != 0) {
        collection_add_expiry_trees(collection);
        head.length -= FIELD_TIMES_BYTES;
    }
    struct cursor in = cursor_of(head);
    collection->pager.extent = extent_decode(&in);
    collection->pager.seed = has_seed(collection) ? cursor_u64_be(&in) : 0;
    for (unsigned i = 0; i < collection->tree_count; i++)
        if (!decode_tree(&in, &collection->trees[i]))
            in.failed = true;
    buf_append_slice(&collection->metadata, cursor_bytes(&in, cursor_left(&in)));
    if (in.failed || collection->metadata.overflown)
        txn_fail(collection->pager.txn, ERR_CORRUPT);
}

void collection_open_head(struct txn *txn, enum value_type type, struct slice head,
                          struct collection *out)
{
    init_empty(txn, type, out);
    collection_decode(out, head);
}

static void init_new(struct txn *txn, enum value_type type, struct collection *out)
{
    init_empty(txn, type, out);
    out->pager.seed = has_seed(out) ? rng_u64(txn->setting.rng) : 0;
}

bool collection_open(struct txn *txn, struct slice text, enum value_type type,
                     struct collection *out)
{
    bool exists = key_stat(txn, text, &out->key);
    if (exists && out->key.type == type)
        collection_open_head(txn, type, out->key.value, out);
    else
        init_new(txn, type, out);
    out->pager.key_slot = store_key_slot(store_key_slice(&out->key.name));
    out->expiry_ms = out->key.expiry_ms;
    return !exists || out->key.type == type;
}

void collection_open_new(struct txn *txn, struct slice text, enum value_type type,
                         struct collection *out)
{
    (void)key_open_target(txn, text, &out->key);
    init_new(txn, type, out);
    out->replaces = true;
    out->pager.key_slot = store_key_slot(store_key_slice(&out->key.name));
}

void collection_set_metadata(struct collection *collection, struct slice metadata)
{
    buf_clear(&collection->metadata);
    buf_append_slice(&collection->metadata, metadata);
    CHECK(!collection->metadata.overflown);
    collection->pager.is_changed = true;
}

void collection_encode(const struct collection *collection, struct buf *out)
{
    bool has_ttls = field_times_due_ms(collection->field_times) != 0;
    unsigned tree_count = has_ttls ? collection->tree_count : layouts[collection->type].tree_count;
    extent_encode(out, &collection->pager.extent);
    if (has_seed(collection))
        buf_append_u64_be(out, collection->pager.seed);
    for (unsigned i = 0; i < tree_count; i++) {
        const struct tree *tree = &collection->trees[i];
        buf_append_varint(out, 2 * tree->count + tree->is_small);
        buf_append_counted(out, buf_slice(&tree->root_bytes));
    }
    buf_append_slice(out, buf_slice(&collection->metadata));
    if (has_ttls)
        field_times_encode(out, collection->field_times);
}

static void write_head(struct collection *collection)
{
    struct buf *head = &collection->pager.txn->scratch;
    buf_clear(head);
    collection_encode(collection, head);
    key_put(collection->pager.txn, &collection->key, (uint8_t)collection->type, buf_slice(head),
            collection->expiry_ms);
}

// Writes the collection's key, or deletes it if the collection is empty. Returns true if an
// existing key was deleted.
static bool save(struct collection *collection)
{
    struct txn *txn = collection->pager.txn;
    struct key *key = &collection->key;
    if (collection->trees[0].count > 0 || collection->type == VALUE_STREAM) {
        write_head(collection);
        return false;
    }
    if (collection->replaces || !key->exists)
        return key_remove(txn, key);
    // Delete only the key. Removing the last entries has already deleted the pages, or has
    // scheduled a background task that deletes them.
    struct extent extent = extent_of_value(key->type, key->value);
    extent_follow_head(txn, &extent, store_key_slice(&key->name), slice_of(NULL, 0));
    return key_detach(txn, key);
}

void collection_abandon(struct collection *collection)
{
    for (unsigned i = 0; i < collection->tree_count; i++)
        buf_release(&collection->trees[i].root_bytes);
    buf_release(&collection->metadata);
}

bool collection_close(struct collection *collection)
{
    bool must_save = collection->pager.is_changed || collection->replaces;
    bool is_deleted = must_save && !pager_has_failed(&collection->pager) && save(collection);
    collection_abandon(collection);
    return is_deleted;
}
