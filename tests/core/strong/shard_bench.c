#include "shard_bench.h"

struct strong_bench *shard_bench_new(void)
{
    struct strong_bench *bench = bench_new(4);
    bench->together = true;
    group_next_map(bench, EVERYONE, ALL, P);
    bench_run(bench);
    return bench;
}

void shard_join_map(struct strong_bench *bench, node_set live, node_set in_sync, node_id primary,
                    uint64_t join_epoch)
{
    struct replica_set set = bench_set(in_sync, node_bit(J), join_epoch, primary);
    bench_make_whole_map(bench, live, &set);
    for (node_id id = node_set_first(live); id != NODE_NONE; id = node_set_after(live, id))
        bench_tell(bench, id);
}

struct request shard_numbered(struct strong_bench *bench, struct request request)
{
    request.identity.number = ++bench->last_number;
    request.identity.gateway = (struct gateway){BENCH_STORE_ID(J), bench->nodes[J]->incarnation};
    return request;
}

struct request shard_pop(struct strong_bench *bench, const char *key, uint32_t wait_ms)
{
    return shard_numbered(bench, (struct request){.kind = REQUEST_RUN,
                                                  .value = slice_of_text(key),
                                                  .slot = slot_of_key(slice_of_text(key)),
                                                  .run.for_primary = true,
                                                  .run.wait_ms = wait_ms});
}

bool shard_reads(struct strong_bench *bench, node_id id, const char *key, const char *value)
{
    uint64_t read = bench_read(bench, id, key);
    bench_run(bench);
    return value != NULL ? bench_gave(bench, read, value)
                         : bench_error(bench, read) == ERR_NOT_FOUND;
}

void shard_acknowledge(struct strong_bench *bench, node_id id, node_id to)
{
    bench_durable(bench, id);
    bench_deliver(bench, id, to);
}
