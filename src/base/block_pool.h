// Keeps freed small blocks for the next allocation of their size. A batch of writes, or a cycle of
// Lua's garbage collector, frees thousands of blocks at once. That is far more than malloc keeps
// ready, so it would merge them and split them again.
//
// Invariants
//  1. Each thread has its own pool, which keeps nothing until that thread gives it a limit.
//  2. A pool keeps at most its limit, divided equally among the sizes. Blocks of a size that is no
//     longer needed therefore never displace others.
//
// Any thread may return a block, whichever thread has taken it.
#ifndef BRUSIO_BASE_BLOCK_POOL_H
#define BRUSIO_BASE_BLOCK_POOL_H

#include <stddef.h>

// Longer blocks come from malloc. A page of a collection fits, with its name and its header.
#define BLOCK_POOL_BLOCK_BYTES_MAX 1536u

void block_pool_set_limit(size_t bytes);
// Frees the blocks in this thread's pool. A thread that has set a limit calls it before it exits.
void block_pool_drain(void);

// Returns an uninitialized block, which the caller owns. `size` is not 0.
void *block_pool_take(size_t size);
// `size` is the one with which the block was taken or last resized.
void block_pool_return(void *block, size_t size);
// Like realloc, for a block that is not NULL and a size that is not 0.
void *block_pool_resize(void *block, size_t old_size, size_t size);

#endif
