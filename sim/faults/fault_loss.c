// Nodes that lose what they have: machines with durability `interval` whose power goes, and stores
// whose pages are damaged.
#include "core/map/next_map.h"
#include "sim/faults/fault_parts.h"

enum { START_SPREAD_US = 3 * 1000 * 1000 };

void fault_destroy_disk(struct sim_node *node)
{
    if (node->state != SIM_NODE_DEAD)
        sim_node_crash(node);
    ledger_on_loss(node, LOSS_DISK);
    node->removed = true;
}

// Of a node whose acknowledged writes others have: with durability `interval` one machine may lose
// power at a time.
bool fault_power_of_one(struct faults *faults, const struct fault *fault)
{
    struct sim_node *node = fault_victim(faults, fault);
    if (node->state == SIM_NODE_DEAD || !ledger_has_other_copies(node))
        return false;
    ledger_on_loss(node, LOSS_POWER);
    sim_node_lose_power(node, false);
    fault_start_later(faults, node, fault->lasts_us);
    return true;
}

// Returns a node that has every acknowledged write, or NULL.
static struct sim_node *find_complete(const struct faults *faults, struct rng *rng)
{
    struct cluster_sim *cluster = faults->cluster;
    unsigned first = (unsigned)rng_below(rng, cluster->node_count);
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct sim_node *node = &cluster->nodes[(first + i) % cluster->node_count];
        if (ledger_has_everything(node))
            return node;
    }
    return NULL;
}

// After a power loss, the other members would wait for this store until an operator chooses one of
// theirs (rule 28). A destroyed disk is emptied only when its node starts again.
static bool is_any_store_lost(const struct faults *faults)
{
    const struct cluster_map *map = cluster_sim_map(faults->cluster);
    for (unsigned i = 0; i < map->node_count; i++) {
        const struct sim_node *node = fault_node_named(faults, &map->nodes[i]);
        if (node == NULL || node->removed)
            return true;
    }
    return false;
}

// All machines lose power, and all that they had not synced but one, which is as suspect as the
// others: nothing acknowledged is lost, if what this one has is what counts.
bool fault_power_of_all(struct faults *faults, const struct fault *fault, struct rng *rng)
{
    struct cluster_sim *cluster = faults->cluster;
    const struct sim_node *lucky = is_any_store_lost(faults) ? NULL : find_complete(faults, rng);
    if (lucky == NULL)
        return false;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct sim_node *node = &cluster->nodes[i];
        if (node->state == SIM_NODE_DEAD)
            continue;
        if (node != lucky)
            ledger_on_loss(node, LOSS_POWER);
        sim_node_lose_power(node, node == lucky);
        fault_start_later(faults, node, fault->lasts_us + rng_below(rng, START_SPREAD_US));
    }
    return true;
}

// All machines lose power at any moment, and none is lucky. The ledger bounds the loss.
bool fault_blackout(struct faults *faults, const struct fault *fault, struct rng *rng)
{
    struct cluster_sim *cluster = faults->cluster;
    if (!faults->plan->is_unguarded || is_any_store_lost(faults))
        return false;
    if (cluster->steady)
        ledger_on_blackout(&cluster->ledger, timeline_now_us(cluster->timeline));
    for (unsigned i = 0; i < cluster->node_count; i++) {
        if (cluster->nodes[i].state == SIM_NODE_DEAD)
            continue;
        sim_node_lose_power(&cluster->nodes[i], false);
        fault_start_later(faults, &cluster->nodes[i], rng_below(rng, fault->lasts_us + 1));
    }
    return true;
}

bool fault_damage_page(struct faults *faults, struct fault_event *event, struct rng *rng)
{
    struct sim_node *node = fault_victim(faults, event->fault);
    if (!fault_runs(node) || node->disk_fails || !ledger_has_other_copies(node) ||
        !fault_may_end(faults, rng) || !store_sim_damage_page(node->data, rng_u64(rng)))
        return false;
    node->disk_fails = true;
    event->from = UINT32_C(1) << node->index;
    return true;
}

static bool may_be_removed(const struct cluster_map *map, node_id id)
{
    const struct change remove = {.kind = CHANGE_REMOVE, .node = id};
    return next_map_check_change(map, &remove) == ERR_OK;
}

static void replace(struct faults *faults, struct sim_node *node)
{
    struct rng rng;
    const struct cluster_map *map = cluster_sim_map(faults->cluster);
    const struct map_node *known = cluster_map_node_of_store(map, node->store_id);
    bool anew = known != NULL && ledger_permits_disk_loss(node) && may_be_removed(map, known->id);
    store_sim_mend_page(node->data);
    if (node->state != SIM_NODE_DEAD)
        sim_node_crash(node);
    if (anew) {
        rng_init(&rng, node->store_id);
        fault_destroy_disk(node);
        faults_change(faults, &rng, &(struct change){.kind = CHANGE_REMOVE, .node = known->id});
    }
    fault_start(faults, node);
}

void fault_replace_damaged(struct faults *faults, struct fault_event *event)
{
    for (unsigned i = 0; i < faults->cluster->node_count; i++)
        if ((event->from >> i & 1) != 0)
            replace(faults, &faults->cluster->nodes[i]);
}
