#include "base/block_pool.h"

#include "base/check.h"
#include "base/prefetch.h"

#include <sanitizer/asan_interface.h>
#include <stdlib.h>
#include <string.h>

enum { CLASS_STEP_BYTES = 32, CLASS_COUNT = BLOCK_POOL_BLOCK_BYTES_MAX / CLASS_STEP_BYTES };

struct free_block {
    struct free_block *next;
};

struct size_class {
    struct free_block *first;
    size_t bytes;
};

static _Thread_local struct {
    size_t class_bytes_max;
    struct size_class classes[CLASS_COUNT];
} pool;

static size_t rounded_size(size_t size)
{
    return (size + CLASS_STEP_BYTES - 1) / CLASS_STEP_BYTES * CLASS_STEP_BYTES;
}

static struct size_class *class_of_size(size_t size)
{
    CHECK(size > 0);
    return &pool.classes[(size - 1) / CLASS_STEP_BYTES];
}

void block_pool_set_limit(size_t bytes)
{
    block_pool_drain();
    pool.class_bytes_max = bytes / CLASS_COUNT;
}

void block_pool_drain(void)
{
    for (struct size_class *sized = pool.classes; sized < pool.classes + CLASS_COUNT; sized++) {
        while (sized->first != NULL) {
            struct free_block *block = sized->first;
            sized->first = block->next;
            free(block);
        }
        sized->bytes = 0;
    }
}

void *block_pool_take(size_t size)
{
    if (size > BLOCK_POOL_BLOCK_BYTES_MAX)
        return memory_new(size);
    struct size_class *sized = class_of_size(size);
    size_t rounded = rounded_size(size);
    struct free_block *block = sized->first;
    if (block == NULL) {
        block = memory_new(rounded);
    } else {
        sized->first = block->next;
        sized->bytes -= rounded;
        // The next block was freed long ago, and its taker will fill all of it.
        if (sized->first != NULL)
            prefetch(sized->first, rounded);
    }
    ASAN_POISON_MEMORY_REGION(block, rounded);
    ASAN_UNPOISON_MEMORY_REGION(block, size);
    return block;
}

void block_pool_return(void *block, size_t size)
{
    struct size_class *sized = size <= BLOCK_POOL_BLOCK_BYTES_MAX ? class_of_size(size) : NULL;
    size_t rounded = rounded_size(size);
    if (sized == NULL || sized->bytes + rounded > pool.class_bytes_max) {
        free(block);
        return;
    }
    struct free_block *freed = block;
    ASAN_POISON_MEMORY_REGION(freed, rounded);
    ASAN_UNPOISON_MEMORY_REGION(freed, sizeof *freed);
    freed->next = sized->first;
    sized->first = freed;
    sized->bytes += rounded;
}

void *block_pool_resize(void *block, size_t old_size, size_t size)
{
    if (old_size > BLOCK_POOL_BLOCK_BYTES_MAX && size > BLOCK_POOL_BLOCK_BYTES_MAX)
        return memory_resize(block, size);
    void *resized = memcpy(block_pool_take(size), block, size < old_size ? size : old_size);
    block_pool_return(block, old_size);
    return resized;
}
