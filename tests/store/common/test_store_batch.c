// The size limit of a batch (docs/internals/format-limits.md).
#include "store/common/store_batch.h"
#include "testing.h"

#include <sys/mman.h>

enum { OP_BYTES = 8 << 20, HEAD_BYTES = 9, OPS = STORE_BATCH_BYTES_MAX / OP_BYTES };

// The values are shared while writing and untouched while reading, so the test needs little memory.
TEST(test_store_batch__the_largest_batch_is_written_and_read)
{
    struct store_batch written;
    struct store_batch read;
    struct shared *value = shared_new(OP_BYTES - HEAD_BYTES);
    const size_t longer = STORE_BATCH_BYTES_MAX + OP_BYTES;
    uint8_t *bytes = mmap(NULL, longer, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    assert_true(bytes != MAP_FAILED);
    store_batch_init(&written);
    store_batch_init(&read);
    for (size_t i = 0; i < OPS; i++)
        store_batch_put_shared(
            &written, STORE_RECORDS, slice_of_text("k"),
            (struct shared_slice){slice_of(value->bytes, OP_BYTES - HEAD_BYTES), value});
    assert_int_equal(rope_length(&written.ops), STORE_BATCH_BYTES_MAX);
    for (size_t i = 0; i <= OPS; i++)
        memcpy(bytes + i * OP_BYTES, written.ops.own.bytes, HEAD_BYTES);
    assert_int_equal(store_batch_load(&read, slice_of(bytes, longer)), ERR_CORRUPT);
    assert_int_equal(store_batch_load(&read, slice_of(bytes, STORE_BATCH_BYTES_MAX)), ERR_OK);
    assert_int_equal(read.load.ops, OPS);
    store_batch_release(&read);
    store_batch_release(&written);
    shared_release(value);
    munmap(bytes, longer);
}
