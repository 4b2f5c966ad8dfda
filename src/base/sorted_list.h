// A sorted sequence of pointers, stored in blocks of a few hundred.
//
// It needs about 12 bytes per item, a quarter of base/ordered.h, and one item can be in many lists.
// Searching takes O(log n) comparisons. Adding and removing also move the pointers of one block.
// The caller owns the items, and must not change an item's order while it is in a list.
//
// Invariants
//  1. The items rise strictly under the comparison, which must be the same in all calls.
//  2. No block is empty.
#ifndef BRUSIO_BASE_SORTED_LIST_H
#define BRUSIO_BASE_SORTED_LIST_H

#include <stddef.h>

// A zeroed list is empty. An empty list owns no memory.
struct sorted_list {
    struct sorted_block **blocks; // owned
    size_t block_count;
    size_t count;
};

// A position between two items. Any change of the list invalidates it.
struct sorted_cursor {
    const struct sorted_list *list; // borrowed
    size_t block;
    size_t offset;
};

// Compares two items, like strcmp.
typedef int sorted_compare(const void *left, const void *right);

// Empties the list. It does not free the items.
void sorted_list_release(struct sorted_list *list);

// The list must not have an equal item.
void sorted_list_add(struct sorted_list *list, void *item, sorted_compare *compare);
// The list must have the item.
void sorted_list_remove(struct sorted_list *list, const void *item, sorted_compare *compare);

// Returns the item that equals `probe`, or NULL.
void *sorted_list_find(const struct sorted_list *list, const void *probe, sorted_compare *compare);

// Returns the position before the first item that is not less than `probe`.
struct sorted_cursor sorted_list_seek(const struct sorted_list *list, const void *probe,
                                      sorted_compare *compare);
struct sorted_cursor sorted_list_start(const struct sorted_list *list);

// Returns the greatest item, or NULL if the list is empty.
void *sorted_list_last(const struct sorted_list *list);

// These two move the cursor over one item and return it, or return NULL at the end of the list.
void *sorted_cursor_next(struct sorted_cursor *cursor);
void *sorted_cursor_previous(struct sorted_cursor *cursor);

#endif
