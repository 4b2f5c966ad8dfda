// Idempotency keys of deleted keys survive a change of replicas.

#include "join_bench.h"
#include "testing.h"

TEST(test_repeats__reach_a_joiner)
{
    const struct request put = {.kind = REQUEST_PUT,
                                .key = slice_of_text(KEY),
                                .value = slice_of_text("once"),
                                .operation = {.high = 1, .low = 2},
                                .repeatable = true};
    struct strong_bench *bench = join_with_old(LIST);
    bench_request(bench, A, &put);
    bench_run(bench);
    bench_delete(bench, A, KEY);
    bench_run(bench);
    join_map(bench, LIST, node_bit(J));
    bench_live(bench, 5, 100 * 1000);
    assert_true(bench_wants_promotion(bench, J));
    struct replica_set set = bench_set(ALL, 0, 0, J);
    bench_map(bench, ALL, &set);
    uint64_t retry = bench_request(bench, J, &put);
    bench_run(bench);
    assert_int_equal(bench_error(bench, retry), ERR_OK);
    assert_int_equal(bench_error(bench, bench_read(bench, J, KEY)), ERR_NOT_FOUND);
    bench_free(bench);
}
