#include "core/fitness/health.h"

// Discards all health information about a node ID after its node has restarted or left, because the
// information describes the previous process.
static void forget(struct health *health, node_id id)
{
    health->members[id] = (struct member_health){0};
    health->reporting &= ~node_bit(id);
    for (node_id other = 1; other <= NODES_MAX; other++) {
        health->members[other].report.unheard &= ~node_bit(id);
        health->members[other].latency.slow_links &= ~node_bit(id);
        health->members[other].latency.unheard_by &= ~node_bit(id);
        health->members[other].status.log_voters &= ~node_bit(id);
    }
}

void health_on_map(struct health *health, const struct cluster_map *map)
{
    for (node_id id = 1; id <= NODES_MAX; id++) {
        const struct map_node *node = cluster_map_node(map, id);
        struct member_health *member = &health->members[id];
        if (node == NULL) {
            if (member->store_id != 0)
                forget(health, id);
        } else if (member->store_id != node->store_id || member->incarnation != node->incarnation) {
            forget(health, id);
            member->store_id = node->store_id;
            member->incarnation = node->incarnation;
        }
    }
}

void health_on_report(struct health *health, node_id member, const struct health_report *report,
                      uint64_t now_us)
{
    struct member_health *known = &health->members[member];
    if (known->report.unheard != report->unheard)
        health->links_changed_us = now_us;
    known->report = *report;
    health->reporting |= node_bit(member);
}

void health_on_own_report(struct health *health, node_id self, const struct health_report *report,
                          uint64_t now_us)
{
    health_on_report(health, self, report, now_us);
    // A later report of such a member may have been lost (invariant 2).
    health->reporting &= ~report->unheard;
}

void health_on_latency(struct health *health, node_id member, const struct latency_report *report,
                       uint64_t now_us)
{
    if (health->members[member].latency.slow_links != report->slow_links)
        health->slow_links_changed_us = now_us;
    if (health->members[member].latency.unheard_by != report->unheard_by)
        health->links_changed_us = now_us;
    health->members[member].latency = *report;
}

// A member runs if any reporter hears it. That tells a broken link from a crash (rule 50).
node_set health_running(const struct health *health, const struct cluster_map *map)
{
    node_set reporting = health->reporting;
    node_set heard = 0;
    for (node_id id = node_set_first(reporting); id != NODE_NONE;
         id = node_set_after(reporting, id))
        heard |= ~health->members[id].report.unheard;
    return heard & cluster_map_members(map);
}

node_set health_unheard_by(const struct health *health, node_id id)
{
    node_set reporting = health->reporting;
    node_set nodes = 0;
    for (node_id other = node_set_first(reporting); other != NODE_NONE;
         other = node_set_after(reporting, other))
        if (node_set_has(health->members[other].report.unheard, id))
            nodes |= node_bit(other);
    return nodes;
}

// A link is unusable if either direction fails, so the reports of both ends count.
node_set health_unreachable(const struct health *health, node_id id)
{
    const struct member_health *member = &health->members[id];
    node_set nodes = health_unheard_by(health, id);
    if (node_set_has(health->reporting, id))
        nodes |= member->report.unheard | member->latency.unheard_by;
    return nodes & ~node_bit(id);
}

node_set health_broken_links(const struct health *health, const struct cluster_map *map, node_id id)
{
    node_set running = health_running(health, map);
    return node_set_has(running, id) ? health_unreachable(health, id) & running : 0;
}

node_set health_slow_links(const struct health *health, node_id id)
{
    node_set others = node_set_has(health->reporting, id) ? health->reporting & ~node_bit(id) : 0;
    node_set nodes = health->members[id].latency.slow_links & others;
    for (node_id other = node_set_first(others); other != NODE_NONE;
         other = node_set_after(others, other))
        if (node_set_has(health->members[other].latency.slow_links, id))
            nodes |= node_bit(other);
    return nodes;
}

node_set health_slow_disks(const struct health *health)
{
    node_set reporting = health->reporting;
    node_set slow = 0;
    for (node_id id = node_set_first(reporting); id != NODE_NONE;
         id = node_set_after(reporting, id))
        if (health->members[id].report.has_slow_disk)
            slow |= node_bit(id);
    return slow;
}

node_set health_hung_disks(const struct health *health)
{
    node_set slow = health_slow_disks(health);
    node_set hung = 0;
    for (node_id id = node_set_first(slow); id != NODE_NONE; id = node_set_after(slow, id))
        if (health->members[id].report.disk_latency_us >= DISK_HUNG_LATENCY_US)
            hung |= node_bit(id);
    return hung;
}

bool health_disk_is_slower(const struct health *health, node_id id, node_id other)
{
    enum { TIMES_MIN = 4 };
    uint64_t latency_us = health->members[id].report.disk_latency_us;
    return latency_us >= DISK_SLOW_LATENCY_US &&
           health->members[other].report.disk_latency_us <= latency_us / TIMES_MIN;
}

uint64_t health_sync_us(const struct health *health, node_id id)
{
    return node_set_has(health->reporting, id) ? health->members[id].status.sync_us : 0;
}

bool health_disk_is_outlier(const struct health *health, node_id id)
{
    // Fast disks differ by large factors that no client notices.
    enum { TIMES_MIN = 3, DIFFERENCE_US_MIN = 2000 };
    uint64_t own_us = health_sync_us(health, id);
    unsigned measured = 0;
    unsigned faster = 0;
    for (node_id other = 1; other <= NODES_MAX; other++) {
        uint64_t other_us = health_sync_us(health, other);
        if (other == id || other_us == 0)
            continue;
        measured++;
        if (other_us <= own_us / TIMES_MIN && own_us - other_us >= DIFFERENCE_US_MIN)
            faster++;
    }
    return faster >= majority_of(measured);
}

struct space_shortages health_space_shortages(const struct health *health)
{
    node_set reporting = health->reporting;
    struct space_shortages shortages = {0};
    for (node_id id = node_set_first(reporting); id != NODE_NONE;
         id = node_set_after(reporting, id)) {
        const struct member_health *member = &health->members[id];
        if (member->space.home_bytes > 0)
            shortages.home |= node_bit(id);
        if (member->space.total_bytes > 0)
            shortages.total |= node_bit(id);
        if (member->status.room == ROOM_FULL)
            shortages.full |= node_bit(id);
        if (member->status.room == ROOM_AMPLE)
            shortages.ample |= node_bit(id);
    }
    // Ample space matters only as a reason to drop a full replica (rule 80).
    if (shortages.full == 0)
        shortages.ample = 0;
    return shortages;
}

node_set health_lacking_optimistic(const struct health *health, const struct cluster_map *map)
{
    if (map->optimistic_count == 0)
        return 0;
    node_set nodes = cluster_map_live(map);
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        if (health->members[id].status.has_optimistic_data)
            nodes &= ~node_bit(id);
    return nodes;
}

node_set health_changing_logs(const struct health *health, const struct cluster_map *map)
{
    node_set primaries = 0;
    for (unsigned i = 0; i < map->optimistic_count; i++) {
        const struct optimistic_keyspace *keyspace = &map->optimistic[i];
        if (keyspace->is_first_wins && !keyspace->is_paused &&
            health->members[keyspace->primary].status.log_voters != map->voters)
            primaries |= node_bit(keyspace->primary);
    }
    return primaries;
}

bool health_delays_removals(const struct health *health, const struct cluster_map *map)
{
    node_set waiting = health_lacking_optimistic(health, map) | health_changing_logs(health, map);
    return (waiting & health->reporting & cluster_map_settlers(map)) != 0;
}

node_set health_gateways(const struct health *health)
{
    node_set nodes = health->reporting;
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        if (!health->members[id].status.gateway.serves_clients)
            nodes &= ~node_bit(id);
    return nodes;
}

const struct stall_report *health_stall(const struct health *health,
                                        const struct optimistic_keyspace *keyspace)
{
    const struct stall_report *stall = &health->members[keyspace->primary].status.stall;
    bool is_current = node_set_has(health->reporting, keyspace->primary) &&
                      stall->keyspace == keyspace->id && stall->log_epoch == keyspace->log_epoch;
    return keyspace->is_first_wins && is_current ? stall : NULL;
}

uint64_t health_missing_mib(const struct health *health, node_id id)
{
    enum { MIB = 1 << 20 };
    uint64_t bytes =
        node_set_has(health->reporting, id) ? health->members[id].space.total_bytes : 0;
    return bytes / MIB + (bytes % MIB != 0 ? 1 : 0);
}

bool health_has_faults(const struct health *health, const struct cluster_map *map)
{
    for (unsigned i = 0; i < map->node_count; i++)
        if (health_broken_links(health, map, map->nodes[i].id) != 0 ||
            health_slow_links(health, map->nodes[i].id) != 0)
            return true;
    return health_slow_disks(health) != 0;
}
