#include "core/fitness/stuck_reports.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/fitness/policy.h"

// At the default lease. A primary that keeps reporting one follower does so more often than this.
enum { MEMORY_US = 40 * 1000 * 1000 };
// Also at the default lease. A primary needs 2 seconds to report a replica.
enum { LEARNER_WAIT_US = 3 * 1000 * 1000 };

void stuck_reports_forget(struct stuck_reports *reports, node_id id)
{
    reports->accused[id] = 0;
    reports->refuted &= ~node_bit(id);
    for (node_id reporter = 1; reporter <= NODES_MAX; reporter++)
        reports->accused[reporter] &= ~node_bit(id);
}

// Returns the members that have made a report in this epoch.
static node_set record(struct stuck_reports *reports, const node_set stuck_by[NODES_MAX + 1],
                       uint64_t memory_us, uint64_t now_us)
{
    node_set reporters = 0;
    for (node_id id = 1; id <= NODES_MAX; id++)
        if (now_us >= reports->reported_us[id] + memory_us)
            reports->accused[id] = 0;
    for (node_id id = 1; id <= NODES_MAX; id++) {
        reporters |= stuck_by[id];
        for (node_id by = node_set_first(stuck_by[id]); by != NODE_NONE;
             by = node_set_after(stuck_by[id], by)) {
            reports->accused[by] |= node_bit(id);
            reports->reported_us[by] = now_us;
        }
    }
    return reporters;
}

// A reporter stays refuted for as long as its reports are remembered.
static void update_refuted(struct stuck_reports *reports, const struct cluster_map *map)
{
    for (const struct map_node *node = map->nodes; node < map->nodes + map->node_count; node++) {
        if (reports->accused[node->id] == 0)
            reports->refuted &= ~node_bit(node->id);
        else if (node->state == NODE_DOWN && node->down_reason == DOWN_CANNOT_REPLICATE)
            reports->refuted |= node_bit(node->id);
    }
}

// Returns the members whose reports can confirm those of `reporter`. Two primaries that cannot
// replicate to any node report the same healthy replicas, but they also report each other, unless
// one is down by then.
static node_set find_witnesses(const struct stuck_reports *reports, const struct cluster_map *map,
                               node_id reporter)
{
    node_set accused = reports->accused[reporter] & ~node_bit(reporter);
    bool accuses_majority = node_set_count(accused) >= majority_of(map->node_count);
    node_set refuted = RULE(REFUTE_REPORTS) ? reports->refuted : 0;
    return ~(node_bit(reporter) | refuted | (accuses_majority ? accused : 0));
}

// Returns whether anything but the report of `reporter` shows that the member is at fault.
static bool is_at_fault(const struct stuck_reports *reports, const struct health *health,
                        const struct cluster_map *map, node_id reporter, node_id id)
{
    const struct map_node *node = cluster_map_node(map, id);
    if (node == NULL)
        return true;
    // DOWN_STUCK is no evidence, because it may rest on this reporter's own report.
    bool is_down_for_other_cause = node->state != NODE_UP && node->down_reason != DOWN_STUCK;
    bool is_full = health->members[id].status.room == ROOM_FULL;
    if (is_down_for_other_cause || is_full || health_disk_is_slower(health, id, reporter))
        return true;
    node_set witnesses = find_witnesses(reports, map, reporter);
    for (node_id other = 1; other <= NODES_MAX; other++)
        if (node_set_has(witnesses, other) && node_set_has(reports->accused[other], id))
            return true;
    return false;
}

// With one failed link, either end may be at fault.
static bool lacks_majority(node_set replicas, node_set failed)
{
    return node_set_count(replicas & failed) >= 2 &&
           node_set_count(replicas & ~failed) < majority_of(node_set_count(replicas));
}

// Returns whether the primary's unconfirmed reports cover so many replicas, of one shard or of all
// its shards together, that the primary itself is the likely cause.
static bool cannot_replicate(const struct stuck_reports *reports, const struct health *health,
                             const struct cluster_map *map, node_id primary)
{
    node_set failed = reports->accused[primary] & ~node_bit(primary);
    node_set partners = 0;
    for (node_id id = node_set_first(failed); id != NODE_NONE; id = node_set_after(failed, id))
        if (is_at_fault(reports, health, map, primary, id))
            failed &= ~node_bit(id);
    for (unsigned i = 0; i < map->keyspace_count && failed != 0; i++) {
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++) {
            const struct replica_set *set = &map->keyspaces[i].sets[j];
            node_set replicas = set->primary == primary ? set->in_sync | set->target : 0;
            if (lacks_majority(replicas, failed))
                return true;
            partners |= replicas;
        }
    }
    return lacks_majority(partners, failed);
}

static bool may_choose(enum unfit_cause cause, const struct cluster_map *map, node_id id)
{
    return node_set_has(cluster_map_live(map), id) && policy_can_spare(cause, map, id);
}

// Ties go to the highest ID, so one of two members that report each other stays.
static node_id most_reported(const node_set stuck_by[NODES_MAX + 1], const struct cluster_map *map)
{
    node_id chosen = NODE_NONE;
    unsigned most = 1;
    for (node_id id = 1; id <= NODES_MAX; id++) {
        if (node_set_count(stuck_by[id]) >= most && may_choose(UNFIT_STUCK, map, id)) {
            most = node_set_count(stuck_by[id]);
            chosen = id;
        }
    }
    return chosen;
}

// Adds the members that have the same reporters as `chosen`, if a majority stays without them all.
// Otherwise the first would return before the second has been reported again.
static node_set with_same_reporters(const node_set stuck_by[NODES_MAX + 1],
                                    const struct cluster_map *map, node_id chosen)
{
    node_set nodes = 0;
    for (node_id id = 1; id <= NODES_MAX && chosen != NODE_NONE; id++)
        if (stuck_by[id] == stuck_by[chosen] && !node_set_has(stuck_by[id], id) &&
            may_choose(UNFIT_STUCK, map, id))
            nodes |= node_bit(id);
    bool keeps_majority =
        node_set_count(cluster_map_live(map) & ~nodes) >= majority_of(map->node_count);
    return (keeps_majority ? nodes : 0) | node_bit(chosen);
}

// Returns whether the shard would continue on its primary alone without the member, although
// another replica is catching up.
static bool leaves_primary_alone(const struct cluster_map *map, const struct keyspace *keyspace,
                                 const struct replica_set *set, node_id id)
{
    node_set others = cluster_map_live(map) & ~node_bit(id);
    bool is_last_follower = set->primary != NODE_NONE && node_set_has(set->in_sync, id) &&
                            (set->in_sync & others) == node_bit(set->primary);
    return is_last_follower && cluster_map_min_in_sync(map, keyspace, set->in_sync) < 2 &&
           (set->joining & others) != 0;
}

// A primary that is the only copy cannot be replaced if it turns out to be at fault. Its learner is
// the only other member that can show this in time.
static bool needs_learner(const struct stuck_reports *reports, const struct health *health,
                          const struct cluster_map *map, node_set reporters, node_id id)
{
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++) {
            const struct replica_set *set = &map->keyspaces[i].sets[j];
            if (leaves_primary_alone(map, &map->keyspaces[i].keyspace, set, id) &&
                node_set_has(reporters, set->primary) &&
                !is_at_fault(reports, health, map, set->primary, id))
                return true;
        }
    }
    return false;
}

struct stuck_verdict stuck_reports_choose(struct stuck_reports *reports,
                                          const node_set stuck_by[NODES_MAX + 1],
                                          const struct health *health,
                                          const struct cluster_map *map, uint64_t now_us)
{
    node_set reporters = record(reports, stuck_by, cluster_map_paced_us(map, MEMORY_US), now_us);
    update_refuted(reports, map);
    for (node_id id = node_set_first(reporters); id != NODE_NONE && RULE(BLAME_REPORTER);
         id = node_set_after(reporters, id))
        if (cannot_replicate(reports, health, map, id) &&
            may_choose(UNFIT_CANNOT_REPLICATE, map, id))
            return (struct stuck_verdict){node_bit(id), DOWN_CANNOT_REPLICATE};
    node_id chosen = reporters != 0 ? most_reported(stuck_by, map) : NODE_NONE;
    if (chosen == NODE_NONE || !needs_learner(reports, health, map, stuck_by[chosen], chosen))
        reports->postponed_us = 0;
    else if (reports->postponed_us == 0)
        reports->postponed_us = now_us;
    if (reports->postponed_us != 0 &&
        now_us < reports->postponed_us + cluster_map_paced_us(map, LEARNER_WAIT_US))
        chosen = NODE_NONE;
    node_set stuck = with_same_reporters(stuck_by, map, chosen);
    CHECK((stuck & ~cluster_map_live(map)) == 0);
    return (struct stuck_verdict){stuck, DOWN_STUCK};
}
