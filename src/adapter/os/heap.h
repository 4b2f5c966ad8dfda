// Tunes glibc's allocator for a node. With another C library, only the block pool has an effect.
#ifndef BRUSIO_ADAPTER_OS_HEAP_H
#define BRUSIO_ADAPTER_OS_HEAP_H

#include <stddef.h>
#include <stdint.h>

// `limit_bytes` is how much the process expects to allocate at most. The calling thread may keep
// `pool_bytes` of freed blocks (base/block_pool.h), and must be the one that calls heap_review.
void heap_init(uint64_t limit_bytes, size_t pool_bytes);

// Requests transparent huge pages for the part by which the heap has grown. The cache of
// collections is read at random, so most of its lookups would otherwise miss the TLB. This makes a
// system call only if the heap's size has changed.
void heap_follow_growth(void);

#define HEAP_REVIEW_MS 50

// Returns free memory to the system after a burst, and near the limit. `request_bytes` is the
// memory that requests use now. Call it at most once per HEAP_REVIEW_MS.
void heap_review(uint64_t now_ms, size_t request_bytes);

#endif
