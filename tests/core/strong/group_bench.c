#include "group_bench.h"

void group_next_map(struct strong_bench *bench, node_set live, node_set in_sync, node_id primary)
{
    struct replica_set set = bench_set(in_sync, 0, 0, primary);
    set.target = ALL;
    bench_make_whole_map(bench, live, &set);
    for (node_id id = node_set_first(live); id != NODE_NONE; id = node_set_after(live, id))
        bench_tell(bench, id);
}

uint64_t group_put_both(struct strong_bench *bench, const char *value)
{
    const struct request request = {.kind = REQUEST_CONDITIONAL,
                                    .slot = slot_of_key(slice_of_text(ONE)),
                                    .value = slice_of_text(value),
                                    .run.for_primary = true};
    return bench_request(bench, P, &request);
}
