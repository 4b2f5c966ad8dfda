// What operators do: drills, other strategies, removals, restores.
#include "sim/faults/fault_parts.h"

static void on_change_reply(void *context, const struct reply *reply)
{
    struct faults *faults = context;
    faults->changes_waiting--;
    cluster_sim_trace(faults->cluster, "change: %s", err_name(reply->error));
}

// Where an operator asks: at a node that runs, and mostly not the one that the change is about.
static struct sim_node *draw_door(struct faults *faults, struct rng *rng, node_id about)
{
    struct cluster_sim *cluster = faults->cluster;
    unsigned first = (unsigned)rng_below(rng, cluster->node_count);
    bool anywhere = rng_one_in(rng, 4);
    const struct sim_node *subject =
        fault_node_named(faults, cluster_map_node(cluster_sim_map(cluster), about));
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct sim_node *node = &cluster->nodes[(first + i) % cluster->node_count];
        if (fault_runs(node) && (anywhere || node != subject))
            return node;
    }
    return &cluster->nodes[first];
}

static void ask(struct faults *faults, struct sim_node *node, const struct change *change)
{
    struct cluster_sim *cluster = faults->cluster;
    struct request request = {.kind = REQUEST_CHANGE, .change = change};
    cluster_sim_trace(cluster, "at node %u: change %d node %u strategy %d factor %u",
                      node->index + 1, (int)change->kind, change->node, (int)change->strategy,
                      change->replication_factor);
    faults->changes_waiting++;
    cluster_sim_request(node, &request, on_change_reply, faults);
}

void faults_change(struct faults *faults, struct rng *rng, const struct change *change)
{
    ask(faults, draw_door(faults, rng, change->node), change);
}

// The operator reads the status of each node, and prefers a member that has a lease.
void faults_change_surely(struct faults *faults, struct rng *rng, const struct change *change)
{
    struct cluster_sim *cluster = faults->cluster;
    struct sim_node *door = draw_door(faults, rng, change->node);
    for (unsigned i = 0; i < cluster->node_count && sim_node_status(door).self == NODE_NONE; i++)
        door = &cluster->nodes[(door->index + 1) % cluster->node_count];
    for (unsigned i = 0; i < cluster->node_count && !sim_node_status(door).lease_held; i++)
        door = &cluster->nodes[(door->index + 1) % cluster->node_count];
    ask(faults, door, change);
}

bool fault_drill(struct faults *faults, const struct fault *fault, struct rng *rng)
{
    const struct cluster_map *map = cluster_sim_map(faults->cluster);
    const struct map_node *known =
        cluster_map_node_of_store(map, fault_node(faults, fault, rng)->store_id);
    if (known == NULL)
        return false;
    // Mostly a majority stays up here too.
    bool most_up = 2 * node_set_count(cluster_map_live(map)) > map->node_count + 1u;
    bool fails = known->state == NODE_UP && (most_up || rng_one_in(rng, 8));
    if (fault->drill != FAULT_DRILL_TOGGLE)
        fails = fault->drill == FAULT_DRILL_FAIL;
    enum change_kind kind = fails ? CHANGE_FAIL : CHANGE_RECOVER;
    faults_change(faults, rng, &(struct change){.kind = kind, .node = known->id});
    return true;
}

bool fault_strategy(struct faults *faults, struct rng *rng)
{
    unsigned nodes = cluster_sim_map(faults->cluster)->node_count;
    struct change change = {.kind = CHANGE_STRATEGY,
                            .keyspace = 0,
                            .strategy = (enum strategy)rng_below(rng, STRATEGY_COUNT),
                            .replication_factor = (uint8_t)(1 + rng_below(rng, nodes))};
    // What one has alone is lost with it.
    if (faults->cluster->steady && !faults->plan->is_unguarded && change.replication_factor < 2)
        change.replication_factor = 2;
    faults_change(faults, rng, &change);
    return true;
}

// Rule 48. A restore skips epochs and keyspace ids while clients and other faults continue.
bool fault_raise_epoch(struct faults *faults, struct rng *rng)
{
    enum { SKIPPED_EPOCHS_MAX = 500, SKIPPED_IDS_MAX = 3 };
    const struct cluster_map *map = cluster_sim_map(faults->cluster);
    struct change change = {.kind = CHANGE_COUNTERS,
                            .epoch = map->epoch + 2 + rng_below(rng, SKIPPED_EPOCHS_MAX)};
    change.next_keyspace_id = map->next_keyspace_id + (uint32_t)rng_below(rng, SKIPPED_IDS_MAX + 1);
    if (change.epoch > CLUSTER_SIM_EPOCHS_MAX / 2)
        return false;
    faults_change(faults, rng, &change);
    return true;
}

bool fault_leave(struct faults *faults, const struct fault *fault, struct rng *rng)
{
    struct sim_node *node = fault_node(faults, fault, rng);
    const struct map_node *known =
        cluster_map_node_of_store(cluster_sim_map(faults->cluster), node->store_id);
    if (known == NULL || node->removed)
        return false;
    node->leaves = true;
    faults_change(faults, rng, &(struct change){.kind = CHANGE_REMOVE, .node = known->id});
    return true;
}

static struct change draw_options(struct rng *rng, const struct cluster_map *map, node_id node)
{
    struct change change = {.kind = CHANGE_KEYSPACE_OPTIONS,
                            .sets_options =
                                SETS_PREFERRED_NODE | SETS_PIPELINE_ORDER | SETS_KEY_INDEX};
    change.options.preferred_node = rng_one_in(rng, 2) ? node : NODE_NONE;
    change.options.pipeline_order = (enum pipeline_order)rng_below(rng, 2);
    change.options.lacks_key_index = !map->keyspaces[0].keyspace.options.lacks_key_index;
    return change;
}

bool fault_settings(struct faults *faults, struct rng *rng)
{
    enum { LEASE_MS_MIN = 700, LEASE_MS_SPREAD = 1500 };
    const struct cluster_map *map = cluster_sim_map(faults->cluster);
    node_id node = map->nodes[rng_below(rng, map->node_count)].id;
    uint32_t lease_ms = LEASE_MS_MIN + (uint32_t)rng_below(rng, LEASE_MS_SPREAD);
    const struct change changes[] = {{.kind = CHANGE_HANDOVER, .node = node},
                                     {.kind = CHANGE_REGROUP},
                                     {.kind = CHANGE_LEASE, .lease_ms = lease_ms},
                                     {.kind = CHANGE_STRATEGY,
                                      .strategy = STRATEGY_FULL,
                                      .sets_primaries = true,
                                      .primaries = PRIMARIES_ONE},
                                     {.kind = CHANGE_STRATEGY,
                                      .strategy = STRATEGY_FULL,
                                      .sets_primaries = true,
                                      .primaries = PRIMARIES_SPREAD},
                                     draw_options(rng, map, node)};
    faults_change(faults, rng, &changes[rng_below(rng, sizeof changes / sizeof *changes)]);
    return true;
}

bool fault_scrub(struct faults *faults, const struct fault *fault, struct rng *rng)
{
    const struct sim_node *node = fault_node(faults, fault, rng);
    return fault_runs(node) && host_scrub(node->host) == ERR_OK;
}
