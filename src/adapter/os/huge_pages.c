#include "adapter/os/huge_pages.h"

#include "base/check.h"

#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>

static size_t whole_pages(size_t length)
{
    return (length + HUGE_PAGE_BYTES - 1) / HUGE_PAGE_BYTES * HUGE_PAGE_BYTES;
}

static void unmap(uint8_t *from, size_t length)
{
    CHECK(length == 0 || munmap(from, length) == 0);
}

void *huge_pages_new(size_t length)
{
    if (length < HUGE_PAGE_BYTES)
        return memory_zeroed(1, length);
    size_t room = whole_pages(length);
    uint8_t *mapped = mmap(NULL, room + HUGE_PAGE_BYTES, PROT_READ | PROT_WRITE,
                           MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    CHECK(mapped != MAP_FAILED);
    size_t before = whole_pages((uintptr_t)mapped) - (uintptr_t)mapped;
    unmap(mapped, before);
    unmap(mapped + before + room, HUGE_PAGE_BYTES - before);
    (void)madvise(mapped + before, room, MADV_HUGEPAGE); // only a performance hint
    return mapped + before;
}

void huge_pages_free(void *memory, size_t length)
{
    if (length < HUGE_PAGE_BYTES)
        free(memory);
    else if (memory != NULL)
        unmap(memory, whole_pages(length));
}
