#include "sim/runs/quorum_check.h"

#include <stdio.h>

#include "base/check.h"
#include "sim/cluster/environment.h"
#include "sim/cluster/lag_check.h"
#include "sim/faults/fault_parts.h"
#include "sim/runs/replica_checks.h"

enum {
    QUORUM_STEP_US = 250 * 1000,
    STEPS_MAX = 240,
    COPYING_STEPS_MAX = 4 * STEPS_MAX,
    QUIET_STEPS = 12,
    QUORUM_KEYS = 16,
    TTL_MS = 1000
};

static bool is_healed(const struct quorum_check *check, const struct sim_node *node)
{
    return (check->faulty >> node->index & 1) == 0 && node->state != SIM_NODE_DEAD;
}

// Returns the healed members that no operator has failed or removed. A node that was rolled back
// cannot vote until the others have admitted it (rule 33).
static node_set healed_members(const struct quorum_check *check, const struct cluster_map *map)
{
    node_set members = 0;
    for (unsigned i = 0; i < check->cluster->node_count; i++) {
        const struct sim_node *node = &check->cluster->nodes[i];
        const struct map_node *member = cluster_map_node_of_store(map, node->store_id);
        if (member != NULL && member->state != NODE_FAILED && is_healed(check, node) &&
            !node->lacks_votes)
            members |= node_bit(member->id);
    }
    return members;
}

// A damaged system record leaves no placeholder, so only the node's report shows that loss.
static bool is_damaged(const struct sim_node *node)
{
    return disks_has_bit_rot(node) ||
           (store_sim_altered(node->data)->count > 0 && node->host != NULL &&
            host_map(node->host) != NULL && host_integrity(node->host)->damaged_slots > 0);
}

// A node with a damaged tail restarts as a suspect (rule 20), and needs a complete replica of each
// of its slots in every keyspace.
static bool awaits_replica(const struct sim_node *node, node_set complete)
{
    const struct cluster_map *map = &node->cluster->newest;
    const struct map_node *member = cluster_map_node_of_store(map, node->store_id);
    if (member == NULL || member->incarnation == sim_node_status(node).incarnation ||
        store_sim_pairs(node->data, STORE_MARKS) == 0 || !is_damaged(node))
        return false;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++) {
            node_set in_sync = map->keyspaces[i].sets[j].in_sync;
            if (node_set_has(in_sync, member->id) && (in_sync & complete) == 0)
                return true;
        }
    return false;
}

// Returns whether the manual promises progress, by the maps that the healed nodes know and the
// newest one. A node that has lost power may have to wait for all replicas (rule 28).
static bool must_progress(const struct quorum_check *check)
{
    const struct cluster_sim *cluster = check->cluster;
    for (unsigned i = 0; i <= cluster->node_count; i++) {
        const struct sim_node *node = i < cluster->node_count ? &cluster->nodes[i] : NULL;
        if (node != NULL && !is_healed(check, node))
            continue;
        const struct cluster_map *map = node != NULL ? host_map(node->host) : &cluster->newest;
        if (map == NULL || (node != NULL && store_sim_is_suspect(node->data)) ||
            2 * node_set_count(map->voters & healed_members(check, map)) <=
                node_set_count(map->voters))
            return false;
    }
    const struct map_keyspace *keyspace = &cluster->newest.keyspaces[0];
    node_set healed = healed_members(check, &cluster->newest);
    // A damaged store is not a complete replica (rules 20 and 61).
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct map_node *member =
            cluster_map_node_of_store(&cluster->newest, cluster->nodes[i].store_id);
        if (member != NULL && is_damaged(&cluster->nodes[i]))
            healed &= ~node_bit(member->id);
    }
    for (unsigned i = 0; i < keyspace->set_count; i++) {
        node_set in_sync = keyspace->sets[i].in_sync;
        if (node_set_count(in_sync & healed) <
            cluster_map_min_in_sync(&cluster->newest, &keyspace->keyspace, in_sync))
            return false;
    }
    for (unsigned i = 0; i < cluster->node_count; i++)
        if (is_healed(check, &cluster->nodes[i]) && awaits_replica(&cluster->nodes[i], healed))
            return false;
    return lag_check_can_resume(cluster, &cluster->newest, healed);
}

// Prefers the nodes that the round has left dead, paused or cut off.
static void choose_faulty(struct quorum_check *check, const struct faults *faults)
{
    unsigned count = check->cluster->node_count;
    unsigned first = (unsigned)rng_below(&check->rng, count);
    check->faulty = 0;
    CHECK(count > 0);
    for (unsigned step = 0; step < 2 * count; step++) {
        unsigned i = (first + step) % count;
        uint32_t before = check->faulty;
        if (step < count && check->cluster->nodes[i].state == SIM_NODE_RUNS &&
            faults->cuts[i][(i + 1) % count] == 0)
            continue;
        check->faulty |= UINT32_C(1) << i;
        if (!must_progress(check))
            check->faulty = before;
    }
}

static void make_faulty(struct quorum_check *check, struct sim_node *node)
{
    enum { PAUSED, MUTE, DEAF, CUT_OFF, KINDS };
    struct cluster_sim *cluster = check->cluster;
    unsigned kind = (unsigned)rng_below(&check->rng, KINDS);
    cluster_sim_trace(cluster, "node %u keeps a fault of kind %u", node->index + 1, kind);
    if (kind == PAUSED)
        sim_node_stop(node);
    for (unsigned i = 0; kind != PAUSED && i < cluster->node_count; i++) {
        if ((check->faulty >> i & 1) != 0)
            continue;
        net_sim_block(cluster->net, node->store_id, cluster->nodes[i].store_id, kind != DEAF);
        net_sim_block(cluster->net, cluster->nodes[i].store_id, node->store_id, kind != MUTE);
    }
}

static void on_quorum_written(void *context, const struct reply *reply)
{
    struct quorum_check *check = context;
    check->waiting--;
    cluster_sim_trace(check->cluster, "a write through the quorum ends: %s",
                      err_name(reply->error));
    if (reply->error != ERR_OK && reply->error != ERR_FULL) // the size limit may refuse it
        check->error = reply->error;
}

static void write_everywhere(struct quorum_check *check)
{
    struct cluster_sim *cluster = check->cluster;
    node_set members = healed_members(check, &cluster->newest);
    check->error = ERR_OK;
    for (struct sim_node *node = cluster->nodes; node < cluster->nodes + cluster->node_count;
         node++) {
        const struct map_node *member = cluster_map_node_of_store(&cluster->newest, node->store_id);
        char key[16];
        snprintf(key, sizeof key, "quorum%u", (unsigned)rng_below(&check->rng, QUORUM_KEYS));
        const struct request request = {
            .kind = REQUEST_PUT, .key = slice_of_text(key), .item.ttl_ms = TTL_MS};
        if (member == NULL || !node_set_has(members, member->id))
            continue;
        check->waiting++;
        cluster_sim_request(node, &request, on_quorum_written, check);
    }
}

// Counts the copies that the live nodes still lack. A learner can take the place of a promoted one.
static unsigned count_missing_copies(const struct cluster_map *map)
{
    node_set live = cluster_map_live(map);
    unsigned count = 0;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++) {
            const struct replica_set *set = &map->keyspaces[i].sets[j];
            count += node_set_count(set->target & live & ~set->in_sync);
        }
    return count;
}

static void await_progress(struct quorum_check *check)
{
    struct cluster_sim *cluster = check->cluster;
    uint64_t first_epoch = cluster->newest.epoch;
    unsigned quiet_steps = 0;
    unsigned steps_max = STEPS_MAX;
    for (unsigned step = 0; step < steps_max && quiet_steps < QUIET_STEPS; step++) {
        uint64_t epoch = cluster->newest.epoch;
        unsigned missing = count_missing_copies(&cluster->newest);
        uint64_t fetched_bytes = replica_checks_totals(cluster).fetched_bytes;
        if (cluster->violation != NULL || !must_progress(check))
            return;
        if (check->waiting == 0)
            write_everywhere(check);
        timeline_run_until(cluster->timeline, timeline_now_us(cluster->timeline) +
                                                  environment_scaled_us(cluster, QUORUM_STEP_US));
        quiet_steps += check->waiting == 0;
        if (check->error != ERR_OK || epoch != cluster->newest.epoch)
            quiet_steps = 0;
        // A catch-up needs a map for each keyspace that it completes, even an empty one.
        if (steps_max < COPYING_STEPS_MAX && count_missing_copies(&cluster->newest) < missing)
            steps_max += QUIET_STEPS;
        if (steps_max < COPYING_STEPS_MAX &&
            replica_checks_totals(cluster).fetched_bytes > fetched_bytes)
            steps_max++;
    }
    if (quiet_steps == QUIET_STEPS)
        coverage_met(&cluster->coverage, COVERAGE_QUORUM_SERVES);
    else
        cluster_sim_loss(cluster,
                         "a quorum makes no steady progress without the nodes in mask %x: %u maps, "
                         "%u writes wait, and the last error is %s",
                         check->faulty, (unsigned)(cluster->newest.epoch - first_epoch),
                         check->waiting, err_name(check->error));
}

// With `--durability quorum`, the healed nodes must also resume after all have lost power (rule
// 83).
static void restart_all(struct faults *faults)
{
    struct cluster_sim *cluster = faults->cluster;
    for (unsigned i = 0; i < cluster->node_count; i++)
        if (cluster->nodes[i].state != SIM_NODE_DEAD)
            sim_node_lose_power(&cluster->nodes[i], false);
    for (unsigned i = 0; i < cluster->node_count; i++)
        fault_start(faults, &cluster->nodes[i]);
    // A process loads its map after its first sync.
    timeline_run_until(cluster->timeline, timeline_now_us(cluster->timeline) +
                                              environment_scaled_us(cluster, QUORUM_STEP_US));
}

void quorum_check_run(struct quorum_check *check, struct faults *faults, uint64_t seed)
{
    struct cluster_sim *cluster = check->cluster = faults->cluster;
    uint32_t away = faults->away;
    rng_init(&check->rng, seed);
    choose_faulty(check, faults);
    faults->away |= check->faulty;
    if (cluster->uses_quorum && rng_one_in(&check->rng, 2))
        restart_all(faults);
    faults_stop(faults);
    for (unsigned i = 0; i < cluster->node_count; i++)
        if ((check->faulty >> i & 1) != 0 && cluster->nodes[i].state == SIM_NODE_RUNS)
            make_faulty(check, &cluster->nodes[i]);
    if (check->faulty != 0)
        await_progress(check);
    net_sim_unblock_all(cluster->net);
    faults->away = away;
    faults_stop(faults);
}
