#include "adapter/os/heap.h"

#include "adapter/os/huge_pages.h"
#include "base/block_pool.h"

#include <malloc.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
    SMALL_HEAP_BYTES = 4 << 20, // has ordinary pages, so that an idle node stays small
    // The heap grows in steps of this size, so most of a step is advised before it is touched.
    GROWTH_BYTES = 16 << 20,
    // With less memory than this, a node cannot afford to keep what it has freed.
    AMPLE_BYTES = 768 << 20,
    CHANGE_BYTES = 8 << 20, // smaller changes of the memory use are ignored
    CALM_MS = 6000,         // long enough for an idle store to flush its memtables
    IDLE_MEASURE_MS = 1000
};

// Like the heap, these exist once in a process.
static uintptr_t huge_start;
static uintptr_t known_end;
static struct {
    uint64_t limit_bytes;
    uint64_t bytes;       // resident, as of the last change
    size_t request_bytes; // as of the last change
    uint64_t measured_ms;
    uint64_t trim_ms; // 0 if nothing has changed since the last trim
} review;

void heap_init(uint64_t limit_bytes, size_t pool_bytes)
{
    review.limit_bytes = limit_bytes;
#ifdef __SANITIZE_ADDRESS__
    pool_bytes = 0; // the sanitizer finds a use after free only until the block is reused
#endif
    block_pool_set_limit(pool_bytes);
#ifdef __GLIBC__
    if (limit_bytes < AMPLE_BYTES) {
        mallopt(M_MMAP_THRESHOLD, (int)(limit_bytes / 256));
        mallopt(M_TRIM_THRESHOLD, (int)(limit_bytes / 64));
        return;
    }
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

// Returns the resident memory without the mapped files, or 0 if it is unknown.
static uint64_t private_bytes(void)
{
    unsigned long long resident = 0;
    unsigned long long shared = 0;
    FILE *file = fopen("/proc/self/statm", "re");
    if (file == NULL)
        return 0;
    bool is_known = fscanf(file, "%*u %llu %llu", &resident, &shared) == 2;
    fclose(file);
    return is_known ? (resident - shared) * (uint64_t)sysconf(_SC_PAGESIZE) : 0;
}

static bool has_changed(uint64_t bytes, uint64_t former)
{
    return bytes > former + CHANGE_BYTES || bytes + CHANGE_BYTES < former;
}

// Trimming splits huge pages, and memory that is used again costs page faults. A node under a
// steady load is therefore left alone.
void heap_review(uint64_t now_ms, size_t request_bytes)
{
    if (has_changed(request_bytes, review.request_bytes)) {
        review.request_bytes = request_bytes;
        review.trim_ms = now_ms + CALM_MS;
    }
    if (review.trim_ms == 0 && now_ms < review.measured_ms + IDLE_MEASURE_MS)
        return;
    uint64_t bytes = private_bytes();
    bool is_urgent = bytes > review.limit_bytes / 4 * 3 && bytes > review.bytes + CHANGE_BYTES;
    review.measured_ms = now_ms;
    if (has_changed(bytes, review.bytes)) {
        review.bytes = bytes;
        review.trim_ms = now_ms + CALM_MS;
    }
    bool is_calm = review.trim_ms != 0 && now_ms >= review.trim_ms;
    if (!is_urgent && !is_calm)
        return;
    block_pool_drain();
#ifdef __GLIBC__
    (void)malloc_trim(0);
#endif
    review.bytes = private_bytes();
    if (is_calm)
        review.trim_ms = 0;
}
