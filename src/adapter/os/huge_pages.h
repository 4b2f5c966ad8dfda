// An allocator for large blocks that are accessed at random. Blocks of at least HUGE_PAGE_BYTES use
// transparent huge pages if the kernel provides them, which avoids most TLB misses.
#ifndef BRUSIO_ADAPTER_OS_HUGE_PAGES_H
#define BRUSIO_ADAPTER_OS_HUGE_PAGES_H

#include <stddef.h>

#define HUGE_PAGE_BYTES ((size_t)2 << 20)

// Returns zeroed memory. Free it with huge_pages_free and the same length. Aborts the process if
// memory is exhausted, like the allocators in base/check.h.
void *huge_pages_new(size_t length);

// `memory` may be NULL.
void huge_pages_free(void *memory, size_t length);

#endif
