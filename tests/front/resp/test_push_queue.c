#include "base/random.h"
#include "front/resp/connection/push_queue.h"
#include "testing.h"

enum { STEPS = 20000, MESSAGE_BYTES = 40, SCRATCH_BYTES = 32 };

TEST(test_push_queue__keeps_the_order_and_returns_its_memory)
{
    struct push_queue ahead = {0};
    struct push_queue behind = {0};
    struct rng rng;
    size_t counter = 0;
    uint8_t written = 0;
    uint8_t read = 0;
    uint8_t bytes[MESSAGE_BYTES];
    rng_init(&rng, 1);
    for (unsigned step = 0; step < STEPS; step++) {
        size_t length = 1 + rng_below(&rng, MESSAGE_BYTES);
        for (size_t i = 0; i < length; i++)
            bytes[i] = written++;
        struct push *push = push_new(slice_of(bytes, length), &counter);
        push_queue_add(&behind, push);
        push_release(push);
        if (rng_below(&rng, 4) == 0)
            push_queue_move(&ahead, &behind);
        while (ahead.bytes > 0 && rng_below(&rng, 3) != 0) {
            struct slice next = push_queue_peek(&ahead, bytes, SCRATCH_BYTES);
            size_t sent = rng_below(&rng, next.length + 1);
            for (size_t i = 0; i < sent; i++)
                assert_int_equal(next.bytes[i], read++);
            push_queue_consume(&ahead, sent);
        }
    }
    assert_int_equal((uint8_t)(read + ahead.bytes + behind.bytes), written);
    push_queue_clear(&ahead);
    push_queue_clear(&behind);
    assert_int_equal(counter, 0);
}
