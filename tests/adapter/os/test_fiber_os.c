#include "adapter/os/fiber_os.h"
#include "testing.h"

enum { FIBERS = 3, DEPTH = 500 };

struct counter {
    struct fiber *fiber;
    unsigned pauses;
    unsigned runs;
};

static unsigned descend(struct counter *counter, unsigned depth)
{
    volatile unsigned own = depth;
    counter->pauses++;
    fiber_os_ops.suspend(counter->fiber);
    return depth == 0 ? 0 : descend(counter, depth - 1) + (own == depth);
}

static void count(void *context)
{
    struct counter *counter = context;
    counter->runs += descend(counter, DEPTH) == DEPTH;
}

TEST(test_fiber_os__interleaved_fibers_keep_their_stacks_and_can_run_again)
{
    struct counter counters[FIBERS] = {0};
    for (unsigned i = 0; i < FIBERS; i++)
        counters[i].fiber = fiber_os_ops.create(count, &counters[i]);
    for (unsigned step = 0; step < 2 * (DEPTH + 2); step++)
        for (unsigned i = 0; i < FIBERS; i++) {
            assert_int_equal(counters[i].runs, step / (DEPTH + 2));
            fiber_os_ops.resume(counters[i].fiber);
        }
    for (unsigned i = 0; i < FIBERS; i++) {
        assert_int_equal(counters[i].runs, 2);
        assert_int_equal(counters[i].pauses, 2 * (DEPTH + 1));
        fiber_os_ops.destroy(counters[i].fiber);
    }
}
