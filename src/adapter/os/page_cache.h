// Asks the kernel about the pages of a mapped file. An address need not be aligned: a file that was
// written on another machine can have smaller pages than this kernel.
//
// The functions can be called on any thread.
#ifndef BRUSIO_ADAPTER_OS_PAGE_CACHE_H
#define BRUSIO_ADAPTER_OS_PAGE_CACHE_H

#include <stdbool.h>
#include <stddef.h>

// Returns whether reading the byte at `address` would not wait for the disk. If the kernel refuses
// to tell, logs that once and returns true.
bool page_cache_has(const void *address);

// Starts to read a range in the background.
void page_cache_request(const void *address, size_t bytes);

#endif
