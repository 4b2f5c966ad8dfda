// Checks the faults after which a cluster may need an operator (rules 11, 27, 53, 80 and 81).
// Clients keep writing new keys, and the seed selects one of six faults:
//
//  1. With `min_in_sync` 2, one replica falls behind, a second one crashes, and the disk of the
//     last one is destroyed. The cluster must continue without an operator and lose no write.
//  2. The same with `min_in_sync` 1, followed by `recover-voters`. The plan must report any loss,
//     and the cluster must keep everything that the newest complete copy had.
//  3. Some nodes are rolled back, and all nodes return in any order. The cluster must either lose
//     no write, or halt. After a halt, it must keep all writes of the side that the operator
//     chooses.
//  4. The disks are replaced over slow links, each as soon as the previous node is ready. A ready
//     node must have all optimistic data, and first-wins decisions must continue.
//  5. Any one or two nodes of a cluster with optimistic data survive, and `recover-voters` follows.
//  6. Some disks fill up. Writes must continue if enough others have space.
//
// In the end, all replicas must be equal.

#include "sim/runs/scripted_run.h"
#include "base/check.h"
#include "core/map/recovery.h"
#include "core/node/rollback/rollback_halt.h"
#include "sim/faults/fault_parts.h"
#include "sim/runs/optimistic_data.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    SECOND_MS = 1000,
    RECOVERY_STEP_MS = 20,
    SETTLING_MS = 10 * SECOND_MS,
    RECOVERY_MS_MAX = 90 * SECOND_MS,
    // A node saves its watermarks once per second. The fault `old copy` covers shorter rollbacks.
    SAVING_MS = 1500,
    WRITES_MAX = 4096,
    KEY_BYTES = 16
};

// The only write of one key.
struct recovery_write {
    struct recovery_run *run;
    uint64_t sent_us;
    uint64_t acknowledged_us; // 0 if it was not acknowledged
    bool is_present;          // at the end of the run
};

struct recovery_run {
    struct scripted_run script;
    struct held_kinds held;
    struct recovery_write writes[WRITES_MAX];
    unsigned write_count;
    // The writes that were acknowledged in this interval may be lost.
    uint64_t lost_from_us;
    uint64_t lost_until_us;
    bool keeps_prefix; // the writes that remain must be a prefix of all writes
    const char *outcome;
    struct optimistic_data optimistic;
};

static void crash(struct sim_node *node)
{
    if (node->state != SIM_NODE_DEAD)
        sim_node_crash(node);
}

static void shuffle_nodes(struct recovery_run *run, struct sim_node **out)
{
    for (unsigned i = 0; i < run->script.cluster->node_count; i++) {
        uint64_t at = rng_below(&run->script.rng, i + 1);
        out[i] = &run->script.cluster->nodes[i];
        struct sim_node *other = out[at];
        out[at] = out[i];
        out[i] = other;
    }
}

// --- the clients

static struct slice key_of(unsigned number, char text[KEY_BYTES])
{
    snprintf(text, KEY_BYTES, "key-%u", number);
    return slice_of_text(text);
}

static void on_recovery_written(void *context, const struct reply *reply)
{
    struct recovery_write *write = context;
    if (reply->error == ERR_OK)
        write->acknowledged_us = scripted_run_now_us(&write->run->script);
}

static void send_recovery_write(struct recovery_run *run, struct sim_node *node)
{
    char text[KEY_BYTES];
    struct slice key = key_of(run->write_count, text);
    struct request request = {.kind = REQUEST_PUT, .key = key};
    CHECK(run->write_count < WRITES_MAX);
    struct recovery_write *write = &run->writes[run->write_count++];
    *write = (struct recovery_write){.run = run, .sent_us = scripted_run_now_us(&run->script)};
    cluster_sim_request(node, &request, on_recovery_written, write);
}

static void write_for(struct recovery_run *run, uint64_t least_ms, uint64_t most_ms)
{
    uint64_t duration_ms = least_ms + rng_below(&run->script.rng, most_ms - least_ms + 1);
    for (uint64_t done_ms = 0; done_ms < duration_ms; done_ms += RECOVERY_STEP_MS) {
        send_recovery_write(run, scripted_run_any_node(&run->script));
        scripted_run_wait(&run->script, RECOVERY_STEP_MS, RECOVERY_STEP_MS);
    }
}

// Leaves writes in flight.
static void crash_during_writes(struct recovery_run *run, struct sim_node *node)
{
    for (unsigned i = 0; i < run->script.cluster->node_count; i++)
        send_recovery_write(run, &run->script.cluster->nodes[i]);
    scripted_run_wait(&run->script, 0, 3);
    crash(node);
}

// --- the checks

static bool is_settled(const struct recovery_run *run)
{
    const struct cluster_sim *cluster = run->script.cluster;
    const struct cluster_map *map = cluster_sim_map(cluster);
    node_set running = 0;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct node_status status = sim_node_status(&cluster->nodes[i]);
        if (cluster->nodes[i].state == SIM_NODE_DEAD)
            continue;
        if (!status.serving || status.epoch != map->epoch || status.in_flight != 0)
            return false;
        running |= node_bit(status.self);
    }
    for (unsigned i = 0; i < map->keyspaces[0].set_count; i++)
        if ((running & ~map->keyspaces[0].sets[i].in_sync) != 0)
            return false;
    return true;
}

static void await_settled(struct recovery_run *run, const char *violation)
{
    for (uint64_t done_ms = 0; done_ms < RECOVERY_MS_MAX && !is_settled(run);
         done_ms += RECOVERY_STEP_MS)
        scripted_run_wait(&run->script, RECOVERY_STEP_MS, RECOVERY_STEP_MS);
    if (!is_settled(run))
        cluster_sim_violation(run->script.cluster, "%s", violation);
}

static void on_recovery_read(void *context, const struct reply *reply)
{
    *(enum err *)context = reply->error;
}

static void recovery_read_everywhere(struct recovery_run *run, unsigned number)
{
    char text[KEY_BYTES];
    struct request request = {
        .kind = REQUEST_READ, .key = key_of(number, text), .consistency = CONSISTENCY_LOCAL};
    enum err first = ERR_COUNT;
    for (unsigned i = 0; i < run->script.cluster->node_count; i++) {
        enum err error = ERR_COUNT;
        if (run->script.cluster->nodes[i].state == SIM_NODE_DEAD)
            continue;
        store_sim_end_misses(run->script.cluster->nodes[i].data);
        cluster_sim_request(&run->script.cluster->nodes[i], &request, on_recovery_read, &error);
        CHECK(error != ERR_COUNT);
        if (first != ERR_COUNT && error != first)
            cluster_sim_violation(run->script.cluster, "the replicas of %s differ", text);
        first = error;
    }
    run->writes[number].is_present = first == ERR_OK;
}

static void check_writes(struct recovery_run *run)
{
    uint64_t first_lost_us = UINT64_MAX;
    for (unsigned i = 0; i < run->write_count; i++) {
        const struct recovery_write *write = &run->writes[i];
        uint64_t us = write->acknowledged_us;
        recovery_read_everywhere(run, i);
        if (write->is_present && write->sent_us > first_lost_us && run->keeps_prefix)
            cluster_sim_violation(run->script.cluster, "key-%u remains, but an earlier key is lost",
                                  i);
        if (write->is_present || us == 0)
            continue;
        if (us < run->lost_from_us || us > run->lost_until_us)
            cluster_sim_violation(run->script.cluster, "the acknowledged write of key-%u is lost",
                                  i);
        first_lost_us = us < first_lost_us ? us : first_lost_us;
    }
}

// --- the last in-sync replica is destroyed

// The first node falls behind, and may not finish catching up. Then the second crashes, and later
// the third. Returns in `until_us` until when the first two had every acknowledged write.
static void fail_one_by_one(struct recovery_run *run, struct sim_node *nodes[3],
                            uint64_t until_us[2])
{
    until_us[0] = scripted_run_now_us(&run->script);
    if (rng_one_in(&run->script.rng, 2))
        sim_node_shut_down(nodes[0]);
    write_for(run, 0, 100);
    crash(nodes[0]);
    write_for(run, 2 * SECOND_MS, 3 * SECOND_MS);
    held_kinds_begin(&run->held, run->script.cluster->net, kind_bit(MESSAGE_RANGE_RECORDS), 0,
                     3 + rng_below(&run->script.rng, 2), rng_u64(&run->script.rng));
    if (rng_one_in(&run->script.rng, 2)) {
        scripted_run_start(nodes[0]);
        write_for(run, 0, 2 * SECOND_MS);
    }
    until_us[1] = scripted_run_now_us(&run->script);
    crash_during_writes(run, nodes[1]);
    scripted_run_start(nodes[0]);
    write_for(run, 0, rng_one_in(&run->script.rng, 4) ? 100 : 4 * SECOND_MS);
    crash_during_writes(run, nodes[2]);
    held_kinds_end(&run->held, run->script.cluster->net);
}

static void lose_last_replica(struct recovery_run *run)
{
    struct sim_node *nodes[3];
    uint64_t until_us[2];
    shuffle_nodes(run, nodes);
    fail_one_by_one(run, nodes, until_us);
    scripted_run_start(nodes[1]);
    write_for(run, 0, 3 * SECOND_MS);
    run->outcome = "without an operator";
}

static void read_survivor(const struct sim_node *node, struct buf *copy_ages,
                          struct recovery_survivor *out)
{
    struct pairs meta = *store_sim_durable(node->voter, STORE_META);
    struct store store = disks_metadata_store(&meta);
    CHECK(voter_store_identity(&store, &out->identity) == ERR_OK);
    CHECK(voter_store_map(&store, &out->map) == ERR_OK);
    CHECK(voter_store_acceptor(&store, &out->acceptor) == ERR_OK);
    buf_init(copy_ages, CLUSTER_MAP_BYTES_MAX);
    voter_store_copy_ages(&store, copy_ages);
    out->copy_ages = buf_slice(copy_ages);
}

static void write_map(struct sim_node *node, const struct cluster_map *map)
{
    struct disk_copy copy = {0};
    struct effects effects;
    effects_init(&effects);
    voter_store_put_map(&effects, map);
    voter_store_put_acceptor(&effects, &(struct acceptor_state){.base_epoch = map->epoch});
    disk_copy_take(&copy, node->data, node->voter);
    for (size_t i = 0; i < effects.write_count; i++)
        pairs_put(&copy.voter[STORE_META], effects_bytes(&effects, effects.writes[i].key),
                  effects_bytes(&effects, effects.writes[i].value));
    store_sim_put_back(node->voter, copy.voter);
    disk_copy_release(&copy);
    effects_release(&effects);
}

// Runs `recover-voters` on the first `count` nodes, of which the last has the newer complete copy.
static void recover(struct recovery_run *run, struct sim_node *nodes[3], unsigned count,
                    uint64_t until_us)
{
    struct recovery_survivor *survivors = memory_zeroed(count, sizeof *survivors);
    struct recovery *recovery = memory_new(sizeof *recovery);
    struct buf copy_ages[3];
    struct recovery_request request = {.survivors = survivors,
                                       .survivor_count = count,
                                       .accept_loss = true,
                                       .accept_incomplete = count == 1};
    const struct cluster_map *map = cluster_sim_map(run->script.cluster);
    for (unsigned i = 0; i < count; i++)
        read_survivor(nodes[i], &copy_ages[i], &survivors[i]);
    for (unsigned i = count; i < 3; i++)
        request.destroyed |= node_bit(cluster_map_node_of_store(map, nodes[i]->store_id)->id);
    recovery_compute(&request, recovery);
    if (recovery->verdict != RECOVERY_OK)
        cluster_sim_violation(run->script.cluster, "the recovery fails with verdict %d",
                              recovery->verdict);
    // Maps that a lone survivor never saw cannot appear in its plan.
    bool reports_loss = recovery->lost_total > 0 || recovery->taken.epoch < map->epoch;
    run->lost_from_us = recovery->incomplete_total > 0 ? 0 : until_us;
    run->lost_until_us = reports_loss ? scripted_run_now_us(&run->script) : 0;
    run->keeps_prefix = recovery->incomplete_total == 0 && map->keyspaces[0].keyspace.together;
    run->outcome = recovery->incomplete_total > 0 ? "from an incomplete copy"
                   : reports_loss                 ? "from an older complete copy"
                                                  : "from an in-sync replica";
    for (unsigned i = 0; i < count; i++) {
        if (recovery->verdict == RECOVERY_OK)
            write_map(nodes[i], &recovery->map);
        cluster_map_release(&survivors[i].map);
        buf_release(&copy_ages[i]);
    }
    recovery_release(recovery);
    free(recovery);
    free(survivors);
}

static void recover_voters(struct recovery_run *run)
{
    struct sim_node *nodes[3];
    uint64_t until_us[2];
    unsigned count = rng_one_in(&run->script.rng, 3) ? 1 : 2;
    shuffle_nodes(run, nodes);
    if (rng_one_in(&run->script.rng, 2))
        store_sim_set_sync(nodes[0]->voter, &(struct delay){.us_min = 1000, .us_max = 80000});
    fail_one_by_one(run, nodes, until_us);
    if (count == 2 && rng_one_in(&run->script.rng, 2)) {
        scripted_run_start(nodes[1]);
        scripted_run_wait(&run->script, SETTLING_MS, SETTLING_MS);
    }
    for (unsigned i = 0; i < count; i++)
        crash(nodes[i]);
    recover(run, nodes, count, until_us[count - 1]);
    for (unsigned i = 0; i < count; i++)
        scripted_run_start(nodes[i]);
}

// --- rollbacks

static void set_cut_off(struct recovery_run *run, const struct sim_node *node, bool is_cut_off)
{
    for (unsigned i = 0; i < run->script.cluster->node_count; i++) {
        uint64_t other = run->script.cluster->nodes[i].store_id;
        net_sim_block(run->script.cluster->net, node->store_id, other, is_cut_off);
        net_sim_block(run->script.cluster->net, other, node->store_id, is_cut_off);
    }
}

// Rolls back the first `count` nodes. The last node stays in sync until then. It may keep running
// without a network, and all other nodes crash.
static void roll_back(struct recovery_run *run, struct sim_node **nodes, unsigned count)
{
    unsigned total = run->script.cluster->node_count;
    struct disk_copy copies[CLUSTER_SIM_NODES_MAX] = {0};
    bool has_maintenance = count + 2 <= total && rng_one_in(&run->script.rng, 2);
    uint64_t maintenance_at = rng_below(&run->script.rng, count + 1);
    uint64_t spread_ms = rng_one_in(&run->script.rng, 2) ? SECOND_MS : 0;
    for (unsigned i = 0; i <= count; i++) {
        if (has_maintenance && i == maintenance_at)
            crash(nodes[count]);
        write_for(run, 0, spread_ms);
        if (i < count)
            disk_copy_take(&copies[i], nodes[i]->data, nodes[i]->voter);
    }
    // The first history gets maps that the copies lack.
    for (uint64_t left = has_maintenance ? 0 : rng_below(&run->script.rng, 4); left > 0; left--) {
        struct sim_node *node = scripted_run_any_node(&run->script);
        crash(node);
        scripted_run_start(node);
        write_for(run, SECOND_MS, 2 * SECOND_MS);
    }
    write_for(run, 2 * SAVING_MS, 3 * SAVING_MS);
    set_cut_off(run, nodes[total - 1], true);
    for (unsigned i = 0; i < total; i++)
        if (i + 1 < total || !rng_one_in(&run->script.rng, 3))
            crash(nodes[i]);
    for (unsigned i = 0; i < count; i++)
        sim_node_put_back(nodes[i], &copies[i]);
}

static void choose(void *context, const struct node_parts *parts)
{
    CHECK(rollback_halt_choose(parts->halt, parts->effects, *(const node_id *)context) == ERR_OK);
}

// Follows one of the two recommendations of a halted node.
static void resolve(struct recovery_run *run, uint64_t rollback_us)
{
    struct sim_node *node = scripted_run_any_node(&run->script);
    struct node_status status = sim_node_status(node);
    bool keeps_first = rng_one_in(&run->script.rng, 2);
    node_id kept = keeps_first ? status.witness : node_set_first(status.rolled_back);
    cluster_sim_trace(run->script.cluster, "the operator keeps the data of member %u", kept);
    CHECK(host_call(node->host, choose, &kept));
    run->lost_from_us = keeps_first ? rollback_us + 1 : 0;
    run->lost_until_us = keeps_first ? scripted_run_now_us(&run->script) : rollback_us;
    run->outcome = keeps_first ? "from before the rollback" : "from after the rollback";
    write_for(run, 0, 2 * SECOND_MS);
}

static void boot_after_rollback(struct recovery_run *run)
{
    struct sim_node *nodes[CLUSTER_SIM_NODES_MAX] = {0};
    unsigned total = run->script.cluster->node_count;
    CHECK(total >= 3);
    shuffle_nodes(run, nodes);
    run->script.cluster->allows_two_histories = true;
    roll_back(run, nodes, 1 + (unsigned)rng_below(&run->script.rng, total - 1));
    uint64_t rollback_us = scripted_run_now_us(&run->script);
    struct sim_node *intact = nodes[total - 1];
    if (rng_one_in(&run->script.rng, 2))
        shuffle_nodes(run, nodes);
    for (unsigned i = 0; i < total; i++) {
        if (nodes[i] == intact)
            set_cut_off(run, intact, false);
        scripted_run_start(nodes[i]);
        write_for(run, 0, rng_one_in(&run->script.rng, 3) ? 0 : 5 * SECOND_MS);
    }
    scripted_run_wait(&run->script, SETTLING_MS, SETTLING_MS);
    run->outcome = "without an operator";
    if (cluster_sim_halted_count(run->script.cluster) == total)
        resolve(run, rollback_us);
    else if (cluster_sim_halted_count(run->script.cluster) > 0)
        cluster_sim_violation(run->script.cluster, "only some nodes have halted");
}

// --- optimistic data

static void await_ready(struct recovery_run *run, struct sim_node *node)
{
    enum { STEPS_PER_WRITE = 10 };
    for (unsigned step = 0; step < RECOVERY_MS_MAX / RECOVERY_STEP_MS; step++) {
        struct node_status status = sim_node_status(node);
        if (status.serving && !status.is_catching_up) {
            optimistic_data_check(&run->optimistic, node);
            return;
        }
        if (step % STEPS_PER_WRITE == 0) {
            send_recovery_write(run, scripted_run_any_node(&run->script));
            optimistic_data_disturb(&run->optimistic, scripted_run_any_node(&run->script));
        }
        scripted_run_wait(&run->script, RECOVERY_STEP_MS, RECOVERY_STEP_MS);
    }
    cluster_sim_violation(run->script.cluster, "node %u does not become ready", node->index + 1);
}

// The node keeps running, so it remembers its synchronizations from before the partition.
static void miss_optimistic_writes(struct recovery_run *run, struct sim_node *absent,
                                   struct sim_node *writer)
{
    enum { MISSED_WRITES = 8 };
    optimistic_data_await(&run->optimistic, writer); // a stable key may be only on the primary
    set_cut_off(run, absent, true);
    scripted_run_wait(&run->script, SETTLING_MS, SETTLING_MS);
    for (unsigned i = 0; i < MISSED_WRITES; i++)
        optimistic_data_add(&run->optimistic, writer);
    set_cut_off(run, absent, false);
    await_ready(run, absent);
}

static void replace_disks(struct recovery_run *run)
{
    struct cluster_sim *cluster = run->script.cluster;
    struct sim_node *nodes[CLUSTER_SIM_NODES_MAX] = {0};
    const struct net_sim_faults network = {.delay = {.us_min = 50, .us_max = 2000},
                                           .bytes_per_s = UINT64_C(100000)
                                                          << rng_below(&run->script.rng, 3)};
    optimistic_data_create(&run->optimistic, &run->script);
    net_sim_set_faults(cluster->net, &network);
    shuffle_nodes(run, nodes);
    for (unsigned i = 0; i < cluster->node_count && cluster->violation == NULL; i++) {
        fault_destroy_disk(nodes[i]);
        write_for(run, 0, 2 * SECOND_MS);
        scripted_run_start(nodes[i]);
        await_ready(run, nodes[i]);
    }
    optimistic_data_add(&run->optimistic, scripted_run_any_node(&run->script));
    miss_optimistic_writes(run, nodes[0], nodes[1]);
    run->outcome = "with new disks";
}

static void recover_optimistic(struct recovery_run *run)
{
    struct sim_node *nodes[3] = {0};
    unsigned count = 1 + (unsigned)rng_below(&run->script.rng, 2);
    optimistic_data_create(&run->optimistic, &run->script);
    shuffle_nodes(run, nodes);
    crash_during_writes(run, nodes[2]);
    crash(nodes[0]);
    crash(nodes[1]);
    recover(run, nodes, count, scripted_run_now_us(&run->script));
    for (unsigned i = 0; i < count; i++)
        scripted_run_start(nodes[i]);
    for (unsigned i = 0; i < count; i++)
        await_ready(run, nodes[i]);
    scripted_run_wait(&run->script, SETTLING_MS, SETTLING_MS);
    if (optimistic_data_follow_advice(nodes[0]) != (count == 1))
        cluster_sim_violation(run->script.cluster, "the advice on resuming is wrong");
    optimistic_data_add(&run->optimistic, nodes[0]);
}

// --- full disks

static void fill_disks(struct recovery_run *run)
{
    enum { RESERVE_BYTES = 4 << 20 };
    struct cluster_sim *cluster = run->script.cluster;
    struct sim_node *nodes[CLUSTER_SIM_NODES_MAX] = {0};
    unsigned total = cluster->node_count;
    unsigned count = 1 + (unsigned)rng_below(&run->script.rng, total);
    bool continues = total - count >= cluster->min_in_sync;
    optimistic_data_create(&run->optimistic, &run->script);
    shuffle_nodes(run, nodes);
    CHECK(count <= run->script.cluster->node_count);
    for (unsigned i = 0; i < count; i++)
        store_sim_limit_space(nodes[i]->data, 0, RESERVE_BYTES);
    write_for(run, 6 * SECOND_MS, 8 * SECOND_MS);
    scripted_run_wait(&run->script, SECOND_MS, SECOND_MS);
    unsigned copies = node_set_count(cluster_sim_map(cluster)->keyspaces[0].sets[0].in_sync);
    if ((run->writes[run->write_count - 1].acknowledged_us != 0) != continues ||
        copies != (continues ? total - count : total))
        cluster_sim_violation(cluster, "with %u of %u disks full and %u copies, writes should %s",
                              count, total, copies, continues ? "continue" : "fail");
    if (2 * count < node_set_count(cluster_sim_map(cluster)->voters))
        optimistic_data_add(&run->optimistic, nodes[total - 1]);
    for (unsigned i = 0; i < count; i++)
        store_sim_lift_limit(nodes[i]->data);
    // a node refuses writes until it notices the space
    write_for(run, SECOND_MS / 2, 2 * SECOND_MS);
    optimistic_data_add(&run->optimistic, nodes[0]);
    run->outcome = continues ? "without the full nodes" : "once there was space";
}

// --- the run

static const struct {
    const char *name;
    void (*inject)(struct recovery_run *run);
    uint8_t min_in_sync;
    unsigned nodes_most;
} RECOVERY_FAULTS[] = {{"the loss of the last replica", lose_last_replica, 2, 3},
                       {"recover-voters", recover_voters, 1, 3},
                       {"a rollback", boot_after_rollback, 1, 5},
                       {"a rolling replacement", replace_disks, 2, 5},
                       {"recover-voters with optimistic data", recover_optimistic, 1, 3},
                       {"full disks", fill_disks, 2, 5}};

static void recovery_prepare(struct scripted_run *script)
{
    script->cluster->min_in_sync = RECOVERY_FAULTS[script->variant].min_in_sync;
    script->node_count =
        3 + (unsigned)rng_below(&script->rng, RECOVERY_FAULTS[script->variant].nodes_most - 2);
    script->fault = RECOVERY_FAULTS[script->variant].name;
    script->ends_run = true;
}

static void recovery_play(void *state)
{
    struct recovery_run *run = state;
    struct scripted_run *script = &run->script;
    write_for(run, SECOND_MS, 2 * SECOND_MS);
    RECOVERY_FAULTS[script->variant].inject(run);
    scripted_run_wait(script, SETTLING_MS, SETTLING_MS);
    await_settled(run, "the cluster did not recover");
    if (script->cluster->violation != NULL)
        return;
    check_writes(run);
    snprintf(script->outcome, sizeof script->outcome, "after %s, the cluster continued %s",
             script->fault, run->outcome);
}

const struct script recovery_script = {CHOICE_RECOVERY, sizeof(struct recovery_run),
                                       recovery_prepare, recovery_play};
