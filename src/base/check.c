#include "base/check.h"

#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

// From this size on a block stands on huge pages, if the system has some: with small ones, the
// first touch of each takes many times as long as to fill it.
enum { HUGE_PAGE_BYTES = 2 << 20 };

_Noreturn void check_failed(const char *condition, const char *file, int line)
{
    fprintf(stderr, "%s:%d: check failed: %s\n", file, line, condition);
    abort();
}

static void *not_null(void *memory)
{
    if (memory == NULL)
        check_failed("out of memory", __FILE__, __LINE__);
    return memory;
}

static void *new_large(size_t size)
{
    size_t rounded = (size + HUGE_PAGE_BYTES - 1) / HUGE_PAGE_BYTES * HUGE_PAGE_BYTES;
    void *memory = not_null(aligned_alloc(HUGE_PAGE_BYTES, rounded));
    (void)madvise(memory, rounded, MADV_HUGEPAGE); // without them it works as well
    return memory;
}

void *memory_new(size_t size)
{
    if (size >= HUGE_PAGE_BYTES)
        return new_large(size);
    return not_null(malloc(size > 0 ? size : 1));
}

void *memory_zeroed(size_t count, size_t size)
{
    return not_null(calloc(count > 0 ? count : 1, size > 0 ? size : 1));
}

void *memory_resize(void *memory, size_t size)
{
    if (size < HUGE_PAGE_BYTES)
        return not_null(realloc(memory, size > 0 ? size : 1));
    size_t present = memory != NULL ? malloc_usable_size(memory) : 0;
    void *larger = new_large(size);
    if (memory != NULL)
        memcpy(larger, memory, present < size ? present : size);
    free(memory);
    return larger;
}

void *memory_copy(const void *bytes, size_t size)
{
    void *copy = memory_new(size);
    if (size > 0)
        memcpy(copy, bytes, size);
    return copy;
}
