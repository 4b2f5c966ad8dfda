// Memory for what is large and read here and there. From LARGE_PAGE_BYTES on it stands in pages of
// that size, if the system has some: with the usual ones a processor takes as long to learn where
// the memory is as to read it.
#ifndef BRUSIO_ADAPTER_OS_LARGE_H
#define BRUSIO_ADAPTER_OS_LARGE_H

#include <stddef.h>

#define LARGE_PAGE_BYTES ((size_t)2 << 20)

// Gives zeros, to be given to large_free with the same length. Out of memory ends the process, as
// in base/check.h.
void *large_new(size_t length);

// NULL is fine.
void large_free(void *memory, size_t length);

#endif
