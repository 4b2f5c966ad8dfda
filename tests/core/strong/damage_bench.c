#include "damage_bench.h"

#include "testing.h"

struct strong_bench *damage_bench_new(void)
{
    struct strong_bench *bench = shard_bench_new();
    (void)scenario_put(bench, ONE, "first");
    (void)scenario_put(bench, KEY, "1");
    (void)scenario_put(bench, OTHER, "2");
    damage_settle(bench);
    return bench;
}

void damage_corrupt(struct strong_bench *bench, node_id id, const char *key)
{
    struct store_key name;
    store_key_of_key(&name, BENCH_KEYSPACE, slice_of_text(key));
    memory_disk_find(&bench->nodes[id]->memory, STORE_RECORDS, store_key_slice(&name))->is_corrupt =
        true;
}

void damage_drop(struct strong_bench *bench, node_id id, const char *key)
{
    struct store_key name;
    store_key_of_key(&name, BENCH_KEYSPACE, slice_of_text(key));
    memory_disk_remove(&bench->nodes[id]->memory, STORE_RECORDS, store_key_slice(&name));
}

void damage_revert(struct strong_bench *bench, node_id id, const char *key)
{
    scenario_alter_record(
        bench, id, key,
        &(struct record){.stamp = stamp_make(1, 0, P), .value = slice_of_text("old")});
}

void damage_drop_notes(struct strong_bench *bench, node_id id, const char *prefix)
{
    struct memory_disk *disk = &bench->nodes[id]->memory;
    struct store_key name;
    for (size_t i = disk->pair_count; i-- > 0;) {
        store_key_copy(&name, disk_pair_key(&disk->pairs[i]));
        if (slice_begins(store_key_slice(&name), slice_of_text(prefix)))
            memory_disk_remove(disk, STORE_META, store_key_slice(&name));
    }
}

void damage_forget_digests(struct strong_bench *bench, node_id id)
{
    damage_drop_notes(bench, id, NOTE_DIGESTS);
    bench_restart(bench, id);
}

void damage_settle(struct strong_bench *bench)
{
    bench_live(bench, 30, PROBE_US);
}

void damage_start_scrub(struct strong_bench *bench, node_id id)
{
    struct bench_node *node = bench->nodes[id];
    assert_int_equal(strong_scrub(&node->strong, effects_at(&node->effects, bench->now_us)),
                     ERR_OK);
    bench_pass(bench, 1);
    bench_pass(bench, 1);
}

const struct integrity *damage_of(const struct strong_bench *bench, node_id id)
{
    return strong_integrity(&bench->nodes[id]->strong);
}

void damage_map(struct strong_bench *bench, node_set live, node_set in_sync, node_set learners,
                node_id primary)
{
    struct replica_set set =
        bench_set(in_sync, learners, learners != 0 ? bench->map.epoch + 1 : 0, primary);
    set.target = ALL;
    scenario_map(bench, live | node_bit(J), set);
}
