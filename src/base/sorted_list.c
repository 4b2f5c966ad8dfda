#include "base/sorted_list.h"

#include "base/check.h"

#include <stdlib.h>
#include <string.h>

enum { SORTED_BLOCK_ITEMS_MAX = 256 };

// A block's memory grows and shrinks in steps of this many items.
enum { SORTED_BLOCK_STEP = 16 };

struct sorted_block {
    size_t count;
    void *items[];
};

// A list of a few items, such as the notes with a rare tag, gets a block of its exact size.
static size_t sorted_block_capacity(size_t count)
{
    size_t steps = (count + SORTED_BLOCK_STEP - 1) / SORTED_BLOCK_STEP;
    return count < SORTED_BLOCK_STEP ? count : steps * SORTED_BLOCK_STEP;
}

// Sets the block's number of items, which must be positive. `block` is NULL for a new block.
static struct sorted_block *sorted_block_resize(struct sorted_block *block, size_t count)
{
    size_t capacity = sorted_block_capacity(count);
    if (block == NULL || capacity != sorted_block_capacity(block->count))
        block = memory_resize(block, sizeof *block + capacity * sizeof *block->items);
    block->count = count;
    return block;
}

static void insert_sorted_block(struct sorted_list *list, size_t at, void *const *items,
                                size_t count)
{
    struct sorted_block *block = sorted_block_resize(NULL, count);
    memcpy(block->items, items, count * sizeof *items);
    list->blocks =
        memory_resize(list->blocks, (list->block_count + 1) * sizeof(struct sorted_block *));
    memmove(list->blocks + at + 1, list->blocks + at,
            (list->block_count - at) * sizeof(struct sorted_block *));
    list->blocks[at] = block;
    list->block_count++;
}

static void remove_sorted_block(struct sorted_list *list, size_t at)
{
    free(list->blocks[at]);
    list->block_count--;
    memmove(list->blocks + at, list->blocks + at + 1,
            (list->block_count - at) * sizeof(struct sorted_block *));
    if (list->block_count == 0)
        sorted_list_release(list);
}

void sorted_list_release(struct sorted_list *list)
{
    for (size_t i = 0; i < list->block_count; i++)
        free(list->blocks[i]);
    free(list->blocks);
    *list = (struct sorted_list){0};
}

struct sorted_cursor sorted_list_start(const struct sorted_list *list)
{
    return (struct sorted_cursor){.list = list};
}

void *sorted_list_last(const struct sorted_list *list)
{
    if (list->block_count == 0)
        return NULL;
    const struct sorted_block *block = list->blocks[list->block_count - 1];
    return block->items[block->count - 1];
}

// The result is at the end of a block only if that is the last block.
struct sorted_cursor sorted_list_seek(const struct sorted_list *list, const void *probe,
                                      sorted_compare *compare)
{
    struct sorted_cursor cursor = sorted_list_start(list);
    if (list->block_count == 0)
        return cursor;
    for (size_t high = list->block_count - 1; cursor.block < high;) {
        size_t middle = (cursor.block + high) / 2;
        const struct sorted_block *block = list->blocks[middle];
        if (compare(block->items[block->count - 1], probe) < 0)
            cursor.block = middle + 1;
        else
            high = middle;
    }
    const struct sorted_block *found = list->blocks[cursor.block];
    for (size_t high = found->count; cursor.offset < high;) {
        size_t middle = (cursor.offset + high) / 2;
        if (compare(found->items[middle], probe) < 0)
            cursor.offset = middle + 1;
        else
            high = middle;
    }
    return cursor;
}

void *sorted_cursor_next(struct sorted_cursor *cursor)
{
    const struct sorted_list *list = cursor->list;
    if (list->block_count == 0)
        return NULL;
    if (cursor->offset == list->blocks[cursor->block]->count) {
        if (cursor->block + 1 == list->block_count)
            return NULL;
        cursor->block++;
        cursor->offset = 0;
    }
    return list->blocks[cursor->block]->items[cursor->offset++];
}

void *sorted_cursor_previous(struct sorted_cursor *cursor)
{
    if (cursor->offset == 0) {
        if (cursor->block == 0)
            return NULL;
        cursor->offset = cursor->list->blocks[--cursor->block]->count;
    }
    return cursor->list->blocks[cursor->block]->items[--cursor->offset];
}

void *sorted_list_find(const struct sorted_list *list, const void *probe, sorted_compare *compare)
{
    struct sorted_cursor cursor = sorted_list_seek(list, probe, compare);
    void *item = sorted_cursor_next(&cursor);
    return item != NULL && compare(item, probe) == 0 ? item : NULL;
}

void sorted_list_add(struct sorted_list *list, void *item, sorted_compare *compare)
{
    struct sorted_cursor at = sorted_list_seek(list, item, compare);
    list->count++;
    if (list->block_count == 0) {
        insert_sorted_block(list, 0, &item, 1);
        return;
    }
    struct sorted_block *block = list->blocks[at.block];
    size_t after = block->count - at.offset;
    CHECK(after == 0 || compare(block->items[at.offset], item) > 0);
    block = list->blocks[at.block] = sorted_block_resize(block, block->count + 1);
    memmove(block->items + at.offset + 1, block->items + at.offset, after * sizeof item);
    block->items[at.offset] = item;
    if (block->count < SORTED_BLOCK_ITEMS_MAX)
        return;
    size_t half = SORTED_BLOCK_ITEMS_MAX / 2;
    insert_sorted_block(list, at.block + 1, block->items + half, half);
    list->blocks[at.block] = sorted_block_resize(block, half);
}

void sorted_list_remove(struct sorted_list *list, const void *item, sorted_compare *compare)
{
    CHECK(list->count > 0);
    struct sorted_cursor at = sorted_list_seek(list, item, compare);
    struct sorted_block *block = list->blocks[at.block];
    CHECK(at.offset < block->count && block->items[at.offset] == item);
    list->count--;
    if (block->count == 1) {
        remove_sorted_block(list, at.block);
        return;
    }
    memmove(block->items + at.offset, block->items + at.offset + 1,
            (block->count - at.offset - 1) * sizeof item);
    list->blocks[at.block] = sorted_block_resize(block, block->count - 1);
}
