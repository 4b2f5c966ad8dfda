#include "group_bench.h"

void group_next_map(struct strong_bench *bench, node_set live, node_set in_sync, node_id primary)
{
    struct replica_set set = bench_set(in_sync, 0, 0, primary);
    set.target = ALL;
    bench_make_whole_map(bench, live, &set);
    for (node_id id = node_set_first(live); id != NODE_NONE; id = node_set_after(live, id))
        bench_tell(bench, id);
}

struct strong_bench *group_bench_new(void)
{
    struct strong_bench *bench = bench_new(3);
    bench->together = true;
    group_next_map(bench, ALL, ALL, P);
    bench_run(bench);
    return bench;
}

void group_add_part(struct buf *parts, enum group_part_kind kind, const struct request *request)
{
    struct group_part part = {.kind = kind, .request = *request};
    part.request.keyspace = BENCH_KEYSPACE;
    group_part_append(parts, &part);
}

void group_add_put(struct buf *parts, const char *key, enum edit edit, const char *value)
{
    group_add_part(parts, GROUP_REQUEST,
                   &(struct request){.kind = REQUEST_PUT,
                                     .key = slice_of_text(key),
                                     .edit = edit,
                                     .value = slice_of_text(value)});
}

uint64_t group_send(struct strong_bench *bench, node_id id, struct buf *parts,
                    const struct request *like)
{
    struct request request = *like;
    request.kind = REQUEST_GROUP;
    request.key = slice_of_text(ONE);
    request.value = buf_slice(parts);
    uint64_t handle = bench_request(bench, id, &request);
    buf_release(parts);
    return handle;
}

uint64_t group_put_both(struct strong_bench *bench, const char *value)
{
    struct buf parts;
    buf_init(&parts, PARTS_BYTES_MAX);
    group_add_put(&parts, ONE, EDIT_NONE, value);
    group_add_put(&parts, TWO, EDIT_NONE, value);
    return group_send(bench, P, &parts, &(struct request){.operation = {1, 1}});
}
