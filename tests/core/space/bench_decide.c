#include "bench_decide.h"

#include "core/space/decision_batch.h"
#include "testing.h"

enum { BATCH_BYTES_MAX = 4 << 20 };

void bench_decide(struct space_bench *bench, unsigned replica)
{
    struct space *space = bench_space(bench, replica);
    struct decision_batches batches = {.is_in_round = false};
    struct knowledge settled = {0};
    struct buf batch;
    buf_init(&batch, BATCH_BYTES_MAX);
    do {
        buf_clear(&batch);
        assert_int_equal(decision_batch_expire(&batches, space, slice_of(NULL, 0), 0, &batch),
                         ERR_OK);
        if (batch.length == 0)
            assert_int_equal(decision_batch_make(&batches, space, &settled, &batch), ERR_OK);
        for (struct cursor in = cursor_of(buf_slice(&batch)); cursor_left(&in) > 0;) {
            struct operation operation;
            enum operation_form form;
            operation_decode(&in, BENCH_SPACE, &operation, &form);
            assert_int_equal(bench_apply(bench, replica, &operation, form, SPACE_FROM_SESSION),
                             SPACE_NEWS);
        }
        bench_sync(bench, replica);
    } while (batch.length > 0 || batches.is_in_round);
    buf_release(&batch);
    knowledge_release(&settled);
    decision_batches_release(&batches);
}
