// Checks the general bound of a failover, on the hardware that the run has drawn (environment.h).
//
// A minority of the nodes gets one lasting fault, sometimes just as another node restarts. Clients
// write new keys through the healthy nodes. The run passes if
//  1. the writes to no slot pause for longer than the bound;
//  2. a faulty node that is in no in-sync set does not stay ready;
//  3. after the minority is switched off, the others still take writes, and have every write that
//     was acknowledged.

#include "base/memory_account.h"
#include "sim/cluster/environment.h"
#include "sim/cluster/notifier_sim.h"
#include "sim/faults/faults.h"
#include "sim/runs/replica_checks.h"
#include "sim/runs/scripted_run.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    // The bound, besides the leases of each fault (docs/start/guarantees.md).
    ROUND_TRIPS_MAX = 40,
    FSYNCS_MAX = 50,
    ROUND_TRIPS_PER_RANGE = 3,
    MINORITY_KEY_BYTES = 32,
    MINORITY_STEP_US = 250 * 1000,
    HUNG_US = 3600u * 1000 * 1000 / 2,
    SLOTS_WRITTEN = 3,
    MINORITY_WRITES_MAX = 4000,
    MINORITY_VALUE_BYTES = 2000,
    UNREADY_STEPS = 4,
    OPERATIONS = 100
};

struct minority_run;

struct write {
    struct minority_run *run;
    bool is_acknowledged;
    bool is_found;
};

struct minority_run {
    struct scripted_run script;
    uint32_t faulty; // one bit for each node index
    struct write writes[MINORITY_WRITES_MAX];
    unsigned write_count;
    unsigned waiting;
    uint64_t written_us[SLOTS_WRITTEN]; // when a write to the slot last succeeded
    uint64_t excused_us[SLOTS_WRITTEN]; // of the slot's pause since then
    uint64_t longest_pause_us;
    unsigned ready_steps[CLUSTER_SIM_NODES_MAX]; // in a row, while the node had no slot
};

// --- faults

static void block(struct sim_node *node, bool is_mute, bool is_deaf)
{
    struct cluster_sim *cluster = node->cluster;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        if (i != node->index && is_mute)
            net_sim_block(cluster->net, node->store_id, cluster->nodes[i].store_id, true);
        if (i != node->index && is_deaf)
            net_sim_block(cluster->net, cluster->nodes[i].store_id, node->store_id, true);
    }
}

static void cut_off_node(struct sim_node *node)
{
    block(node, true, true);
}

static void mute(struct sim_node *node)
{
    block(node, true, false);
}

static void deafen(struct sim_node *node)
{
    block(node, false, true);
}

static void switch_off(struct sim_node *node)
{
    if (node->state != SIM_NODE_DEAD)
        sim_node_lose_power(node, false);
}

static void hang_disk(struct sim_node *node)
{
    const struct delay hung = {.us_min = HUNG_US, .us_max = HUNG_US};
    store_sim_set_sync(node->data, &hung);
    store_sim_set_sync(node->voter, &hung);
}

static void drop_large_messages(struct sim_node *node)
{
    faults_limit_messages(node, true);
}

static void fill_disk(struct sim_node *node)
{
    store_sim_limit_space(node->data, 0, STORE_SIM_FLOOR_BYTES);
}

static const struct lasting_fault {
    const char *name;
    void (*inject)(struct sim_node *node);
    unsigned leases_max;
} MINORITY_FAULTS[] = {{"a crash", notifier_sim_crash_at_random, 5},
                       {"a power loss", switch_off, 5},
                       {"a pause", sim_node_stop, 5},
                       {"a partition", cut_off_node, 5},
                       {"a mute node", mute, 5},
                       {"a deaf node", deafen, 15},
                       {"a hung disk", hang_disk, 15},
                       {"a link for small messages only", drop_large_messages, 15},
                       {"a full disk", fill_disk, 15}};

static void mend(struct sim_node *node)
{
    store_sim_set_sync(node->data, &node->cluster->sync);
    store_sim_set_sync(node->voter, &node->cluster->vote_sync);
    store_sim_lift_limit(node->data);
    faults_limit_messages(node, false);
}

static bool is_faulty(const struct minority_run *run, const struct sim_node *node)
{
    return (run->faulty >> node->index & 1) != 0;
}

static void for_minority(struct minority_run *run, void (*act)(struct sim_node *node))
{
    for (unsigned i = 0; i < run->script.cluster->node_count; i++)
        if (is_faulty(run, &run->script.cluster->nodes[i]))
            act(&run->script.cluster->nodes[i]);
}

// The minority is one of the voters too, who may be fewer than the nodes.
static void choose_minority(struct minority_run *run)
{
    unsigned tolerated = (node_set_count(cluster_sim_map(run->script.cluster)->voters) - 1) / 2;
    for (uint64_t left = 1 + rng_below(&run->script.rng, tolerated); left > 0; left--)
        run->faulty |= UINT32_C(1) << scripted_run_choose_victim(&run->script)->index;
}

static struct sim_node *any_healthy_node(struct minority_run *run)
{
    struct sim_node *node = scripted_run_any_node(&run->script);
    while (is_faulty(run, node) || node->state != SIM_NODE_RUNS)
        node = scripted_run_any_node(&run->script);
    return node;
}

// --- clients

static struct slice minority_key(char text[static MINORITY_KEY_BYTES], unsigned number)
{
    snprintf(text, MINORITY_KEY_BYTES, "{minority-%u}%u", number % SLOTS_WRITTEN, number);
    return slice_of_text(text);
}

static void send_minority_request(struct minority_run *run, enum request_kind kind, unsigned number,
                                  host_reply *on_reply)
{
    static const uint8_t value[MINORITY_VALUE_BYTES];
    char key[MINORITY_KEY_BYTES];
    const struct request request = {
        .kind = kind,
        .key = minority_key(key, number),
        .value = slice_of(value, kind == REQUEST_PUT ? MINORITY_VALUE_BYTES : 0)};
    run->waiting++;
    cluster_sim_request(any_healthy_node(run), &request, on_reply, &run->writes[number]);
}

static void end_pause(struct minority_run *run, unsigned index)
{
    run->written_us[index] = scripted_run_now_us(&run->script);
    run->excused_us[index] = 0;
}

static void on_minority_written(void *context, const struct reply *reply)
{
    struct write *write = context;
    struct minority_run *run = write->run;
    run->waiting--;
    write->is_acknowledged = reply->error == ERR_OK;
    if (write->is_acknowledged)
        end_pause(run, (unsigned)(write - run->writes) % SLOTS_WRITTEN);
}

static void on_minority_read(void *context, const struct reply *reply)
{
    struct write *write = context;
    write->run->waiting--;
    write->is_found = reply->error == ERR_OK;
    if (reply->error == ERR_NOT_FOUND)
        cluster_sim_loss(write->run->script.cluster, "write %td is lost with the minority",
                         write - write->run->writes);
}

static void on_minority_deleted(void *context, const struct reply *reply)
{
    struct write *write = context;
    write->run->waiting--;
    write->is_found = reply->error != ERR_OK && reply->error != ERR_NOT_FOUND;
}

static void step(struct minority_run *run)
{
    scripted_run_wait(&run->script, MINORITY_STEP_US / 1000, MINORITY_STEP_US / 1000);
}

// --- checks

static bool has_slots(const struct sim_node *node)
{
    const struct map_keyspace *keyspace = &host_map(node->host)->keyspaces[0];
    for (unsigned i = 0; i < keyspace->set_count; i++)
        if (node_set_has(keyspace->sets[i].in_sync, sim_node_status(node).self))
            return true;
    return false;
}

static void check_readiness(struct minority_run *run)
{
    struct cluster_sim *cluster = run->script.cluster;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct node_status status = sim_node_status(&cluster->nodes[i]);
        bool is_ready = status.serving && !status.is_catching_up;
        run->ready_steps[i] =
            is_ready && !has_slots(&cluster->nodes[i]) ? run->ready_steps[i] + 1 : 0;
        if (run->ready_steps[i] > UNREADY_STEPS)
            cluster_sim_violation(cluster, "node %u is ready without any slot", i + 1);
    }
}

static uint64_t bound_us(const struct minority_run *run, unsigned leases)
{
    const struct cluster_sim *cluster = run->script.cluster;
    return leases * UINT64_C(1000) * cluster->newest.lease_ms +
           ROUND_TRIPS_MAX * cluster->round_trip_us + FSYNCS_MAX * cluster->sync.us_max;
}

// The guarantees exclude nodes that drop large packets while fsyncs take hundreds of milliseconds.
// Writes must still resume in that case, so it gets a multiple of the bound.
static unsigned bound_factor(const struct cluster_sim *cluster, const struct lasting_fault *fault)
{
    enum { SLOW_FSYNC_US = 200 * 1000, EXCLUDED_FACTOR = 3 };
    bool is_excluded =
        fault->inject == drop_large_messages && cluster->sync.us_max >= SLOW_FSYNC_US;
    return is_excluded ? EXCLUDED_FACTOR : 1;
}

// The bound ends when the shard commits again, but the script sees only its own writes, which queue
// behind the workloads' requests. If the tail is smaller than one of those writes, each operation
// in that queue can take a commit of its own. No real node has such a small memory account.
static uint64_t queueing_us(const struct cluster_sim *cluster)
{
    if (cluster->account_bytes == 0 ||
        memory_share_of(cluster->account_bytes, SHARE_TAIL) >= MINORITY_VALUE_BYTES)
        return 0;
    return OPERATIONS * (cluster->round_trip_us + cluster->sync.us_max);
}

// If the restarted node has missed writes, a slot can have too few replicas until that node has
// caught up (rule 27). The bound covers that time with ranges of their real size. With smaller
// ones, each step of the wait is excused, up to the time that all ranges of a store take.
static void excuse_small_ranges(struct minority_run *run, unsigned index)
{
    const struct cluster_sim *cluster = run->script.cluster;
    const struct cluster_map *map = cluster_sim_map(cluster);
    char key[MINORITY_KEY_BYTES];
    const struct replica_set *set =
        map_keyspace_slot(&map->keyspaces[0], slot_of_key(minority_key(key, index)));
    if (cluster_map_has_min_in_sync(map, &map->keyspaces[0].keyspace, set) ||
        (set->joining & cluster_map_live(map)) == 0)
        return;
    uint64_t range_us = ROUND_TRIPS_PER_RANGE * cluster->round_trip_us + cluster->sync.us_max;
    if (run->excused_us[index] + MINORITY_STEP_US <=
        replica_checks_count_ranges(cluster) * range_us)
        run->excused_us[index] += MINORITY_STEP_US;
}

// Writes for `duration_us`, and then until a write to each slot has succeeded.
static void minority_write_for(struct minority_run *run, uint64_t pause_us_max,
                               uint64_t duration_us)
{
    struct cluster_sim *cluster = run->script.cluster;
    uint64_t now_us = scripted_run_now_us(&run->script);
    uint64_t end_us = now_us + duration_us;
    uint64_t oldest_us = now_us;
    pause_us_max += queueing_us(cluster);
    for (unsigned i = 0; i < SLOTS_WRITTEN; i++)
        end_pause(run, i);
    while (oldest_us < end_us && cluster->violation == NULL) {
        for (unsigned i = 0; i < SLOTS_WRITTEN; i++) {
            CHECK(run->write_count < MINORITY_WRITES_MAX);
            run->writes[run->write_count].run = run;
            send_minority_request(run, REQUEST_PUT, run->write_count++, on_minority_written);
        }
        step(run);
        check_readiness(run);
        oldest_us = now_us = scripted_run_now_us(&run->script);
        for (unsigned i = 0; i < SLOTS_WRITTEN; i++) {
            oldest_us = run->written_us[i] < oldest_us ? run->written_us[i] : oldest_us;
            excuse_small_ranges(run, i);
            if (now_us - run->written_us[i] > pause_us_max + run->excused_us[i])
                cluster_sim_violation(cluster, "writes pause for more than %" PRIu64 " ms",
                                      (pause_us_max + run->excused_us[i]) / 1000);
        }
        if (now_us - oldest_us > run->longest_pause_us)
            run->longest_pause_us = now_us - oldest_us;
    }
}

// Reads every acknowledged key, or deletes every key that was found. It repeats failed requests.
static void settle_keys(struct minority_run *run, enum request_kind kind, host_reply *on_reply)
{
    enum { ATTEMPTS = 20, AT_ONCE = 100 };
    for (unsigned attempt = 0; attempt < ATTEMPTS; attempt++) {
        bool is_settled = true;
        for (unsigned i = 0; i < run->write_count && run->script.cluster->violation == NULL; i++) {
            const struct write *write = &run->writes[i];
            if (kind == REQUEST_READ ? write->is_found || !write->is_acknowledged
                                     : !write->is_found)
                continue;
            is_settled = false;
            send_minority_request(run, kind, i, on_reply);
            while (run->waiting >= AT_ONCE)
                step(run);
        }
        while (run->waiting > 0)
            step(run);
        if (is_settled)
            return;
    }
    cluster_sim_violation(run->script.cluster, "requests of the healthy nodes keep failing");
}

// --- the course of the script

static void begin_fault(struct minority_run *run, const struct lasting_fault *fault)
{
    struct scripted_run *script = &run->script;
    struct sim_node *restarting = rng_one_in(&script->rng, 3) ? any_healthy_node(run) : NULL;
    if (restarting != NULL) {
        notifier_sim_crash_at_random(restarting);
        scripted_run_wait(script, 0, 3000);
    }
    cluster_sim_trace(script->cluster, "%s at the nodes in mask %x", fault->name, run->faulty);
    for_minority(run, fault->inject);
    if (restarting != NULL)
        scripted_run_start(restarting);
}

static void minority_play(void *state)
{
    struct minority_run *run = state;
    struct scripted_run *script = &run->script;
    const struct lasting_fault *fault = &MINORITY_FAULTS[script->variant];
    uint64_t pause_us_max = bound_us(run, fault->leases_max);
    choose_minority(run);
    minority_write_for(run, pause_us_max, MINORITY_STEP_US);
    workloads_schedule(script->workloads, OPERATIONS, (unsigned)(pause_us_max / 1000));
    begin_fault(run, fault);
    minority_write_for(run, pause_us_max * bound_factor(script->cluster, fault), pause_us_max / 2);
    snprintf(script->outcome, sizeof script->outcome, "with %s, writes paused for %" PRIu64 " ms",
             script->fault, run->longest_pause_us / 1000);
    cluster_sim_trace(script->cluster, "the minority is switched off");
    for_minority(run, switch_off);
    minority_write_for(run, bound_us(run, MINORITY_FAULTS[0].leases_max), MINORITY_STEP_US);
    settle_keys(run, REQUEST_READ, on_minority_read);
    for_minority(run, mend);
    net_sim_unblock_all(script->cluster->net);
    scripted_run_repair(script);
    // A write whose outcome was unknown may have left its key too.
    for (unsigned i = 0; i < run->write_count; i++)
        run->writes[i].is_found = true;
    settle_keys(run, REQUEST_DELETE, on_minority_deleted);
}

static void minority_prepare(struct scripted_run *script)
{
    script->fault = MINORITY_FAULTS[script->variant].name;
}

const struct script minority_script = {CHOICE_MINORITY, sizeof(struct minority_run),
                                       minority_prepare, minority_play};
