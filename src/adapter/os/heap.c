#include "adapter/os/heap.h"

#include "adapter/os/huge_pages.h"

#include <malloc.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
    SMALL_HEAP_BYTES = 4 << 20, // has ordinary pages, so that an idle node stays small
    // The heap grows in steps of this size, so most of a step is advised before it is touched.
    GROWTH_BYTES = 16 << 20
};

// Like the heap, these exist once in a process.
static uintptr_t huge_start;
static uintptr_t known_end;

void heap_init(void)
{
#ifdef __GLIBC__
    // Every batch of writes allocates and frees buffers as large as its values. By default, glibc
    // returns such memory to the kernel at once, and each later batch then pays for page faults.
    mallopt(M_MMAP_THRESHOLD, 17 << 20);
    mallopt(M_TRIM_THRESHOLD, 48 << 20);
    mallopt(M_TOP_PAD, GROWTH_BYTES);
    huge_start = ((uintptr_t)sbrk(0) + SMALL_HEAP_BYTES) / HUGE_PAGE_BYTES * HUGE_PAGE_BYTES;
#endif
}

void heap_follow_growth(void)
{
    if (huge_start == 0)
        return;
    uintptr_t end = (uintptr_t)sbrk(0);
    if (end != known_end && end > huge_start)
        (void)madvise((void *)huge_start, end - huge_start, MADV_HUGEPAGE);
    known_end = end;
}
