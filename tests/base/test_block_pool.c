#include "base/block_pool.h"

#include "base/random.h"
#include "testing.h"

#include <string.h>

enum { LIMIT_BYTES = 48 << 10, BLOCKS = 200, STEPS = 20000 };

TEST(test_block_pool__reuses_a_block_for_a_similar_size)
{
    block_pool_set_limit(LIMIT_BYTES);
    void *block = block_pool_take(100);
    block_pool_return(block, 100);
    void *larger = block_pool_take(200);
    void *similar = block_pool_take(110);
    assert_ptr_not_equal(larger, block);
    assert_ptr_equal(similar, block);
    block_pool_return(larger, 200);
    block_pool_return(similar, 110);
    block_pool_set_limit(0);
}

// The share of one size is 1 KiB, so the third block is freed, and the second is taken first.
TEST(test_block_pool__keeps_no_more_than_the_share_of_a_size)
{
    void *blocks[3];
    block_pool_set_limit(LIMIT_BYTES);
    for (size_t i = 0; i < 3; i++)
        blocks[i] = block_pool_take(512);
    for (size_t i = 0; i < 3; i++)
        block_pool_return(blocks[i], 512);
    void *taken = block_pool_take(512);
    assert_ptr_equal(taken, blocks[1]);
    block_pool_return(taken, 512);
    block_pool_set_limit(0);
}

struct filled_block {
    uint8_t *bytes;
    size_t size;
};

static void assert_filled(const uint8_t *bytes, size_t size, uint8_t value)
{
    assert_int_equal(bytes[0], value);
    assert_memory_equal(bytes, bytes + 1, size - 1);
}

TEST(test_block_pool__blocks_keep_their_bytes_and_never_overlap)
{
    struct filled_block blocks[BLOCKS] = {{0}};
    struct rng rng;
    rng_init(&rng, 1);
    block_pool_set_limit((size_t)LIMIT_BYTES * 8);
    for (unsigned step = 0; step < STEPS; step++) {
        uint8_t index = (uint8_t)rng_below(&rng, BLOCKS);
        struct filled_block *block = &blocks[index];
        size_t size = 1 + rng_below(&rng, (uint64_t)2 * BLOCK_POOL_BLOCK_BYTES_MAX);
        if (block->bytes != NULL && rng_below(&rng, 2) == 0) {
            block->bytes = block_pool_resize(block->bytes, block->size, size);
            assert_filled(block->bytes, size < block->size ? size : block->size, index);
        } else {
            if (block->bytes != NULL) {
                assert_filled(block->bytes, block->size, index);
                block_pool_return(block->bytes, block->size);
            }
            block->bytes = block_pool_take(size);
        }
        block->size = size;
        memset(block->bytes, index, size);
    }
    for (size_t i = 0; i < BLOCKS; i++)
        block_pool_return(blocks[i].bytes, blocks[i].size);
    block_pool_set_limit(0);
}
