// Tunes glibc's allocator for a node. With another C library, these functions do nothing.
#ifndef BRUSIO_ADAPTER_OS_HEAP_H
#define BRUSIO_ADAPTER_OS_HEAP_H

void heap_init(void);

// Requests transparent huge pages for the part by which the heap has grown. The cache of
// collections is read at random, so most of its lookups would otherwise miss the TLB. This makes a
// system call only if the heap's size has changed.
void heap_follow_growth(void);

#endif
