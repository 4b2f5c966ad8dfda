// Adds or removes many entries of a tree at once. These functions rewrite each leaf and its path to
// the root once, whereas those of tree.h do so for every entry.
#ifndef BRUSIO_CORE_TREE_BULK_H
#define BRUSIO_CORE_TREE_BULK_H

#include "core/tree/tree.h"

// Describes entries by their index. The slices must not point into the tree that is changed, and
// need to stay valid only until the next call of the same function.
struct bulk {
    size_t count;
    struct slice (*key)(void *context, size_t index);   // NULL for a list
    struct slice (*value)(void *context, size_t index); // NULL if all values are empty
    void *context;
};

// A `key` or `value` function whose context is an array of slices.
struct slice bulk_slice_at(void *slices, size_t index);

// TREE_LIST: adds each value in turn before the first element, or after the last.
void bulk_push(struct tree *tree, const struct bulk *values, bool is_at_start);

// TREE_SORTED, not empty: adds each entry in turn before the first. The keys must descend.
void bulk_prepend(struct tree *tree, const struct bulk *entries);

// TREE_SORTED and TREE_HASHED: adds entries. Returns false if a key occurs twice or already exists,
// and has then added only some. A TREE_SORTED tree takes any order, but ascending keys are fastest.
WARN_UNUSED bool bulk_add(struct tree *tree, const struct bulk *entries);

// Like bulk_add, for distinct keys and an empty tree. It fails before it writes if they are too
// large for the transaction.
void bulk_fill(struct tree *tree, const struct bulk *entries);

// TREE_HASHED: calls `apply` with the index of each key, in an order that visits each page of a
// large tree only once. `apply` may change the tree. Equal keys keep their order, and so do all
// keys while the tree is in insertion order. Returns how many calls returned true.
typedef bool bulk_action(struct tree *tree, const struct bulk *keys, size_t index);
uint64_t bulk_apply(struct tree *tree, const struct bulk *keys, bulk_action *apply);

// TREE_HASHED: removes distinct keys, which must all exist.
void bulk_remove_keys(struct tree *tree, const struct bulk *keys);

// Removes up to `limit` entries for which `is_unwanted` returns true, between a valid cursor and
// the end of its leaf. Returns their number. It invalidates the cursor, and evicts records like
// tree_stream.
typedef bool bulk_test(void *context, const struct tree_cursor *at);
uint64_t bulk_remove_in_leaf(struct tree_cursor *cursor, uint64_t limit, bulk_test *is_unwanted,
                             void *context);

#endif
