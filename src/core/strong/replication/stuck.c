#include "core/strong/replication/stuck.h"

enum { ACK_TIMEOUT_US = 2 * 1000 * 1000, STUCK_AGE_MAX_US = 300 * 1000 };

static uint64_t paced(const struct replication *replication, uint64_t us)
{
    return cluster_map_paced_us(&replication->local->agreement->map, us);
}

bool stuck_is_overdue(const struct replication *replication, node_id id, uint64_t since_us,
                      uint64_t now_us)
{
    const struct agreement *agreement = replication->local->agreement;
    const uint64_t *stall_us = agreement->busy.stall_us;
    uint64_t busy_us = latest_us(stall_us[id], stall_us[replication->local->self], 0);
    // Without a quorum, the replicas are probably absent. When they returned, reports of them all
    // would mark this node as down instead.
    if (id != replication->local->self)
        since_us = latest_us(since_us, replication->leaseless_us, 0);
    // A busy node or a write stall delays acknowledgments without being a fault, so the timeout
    // starts after it. A hung disk also looks like a write stall, and is not excused.
    if (!node_set_has(agreement->busy.hung_disks, id))
        since_us = busy_excuse_us(since_us, busy_us, 2 * busy_turn_max_us(&agreement->map));
    return now_us >= since_us + paced(replication, ACK_TIMEOUT_US);
}

void stuck_report(struct replication *replication, node_set nodes, uint64_t now_us)
{
    if (nodes == 0)
        return;
    // An earlier report may have gone to a coordinator that was then marked as down itself.
    node_set live = cluster_map_live(&replication->local->agreement->map);
    replication->accused = (replication->accused & ~live) | replication->stuck | nodes;
    replication->stuck = replication->accused;
    replication->stuck_us = now_us;
    replication->wants_changed = true;
}

void stuck_look(struct replication *replication, const struct effects *effects, uint64_t now_us)
{
    node_set wanted = replication->takeover_wanted;
    node_set stuck = 0;
    if (!lease_is_held(&replication->local->agreement->lease))
        replication->leaseless_us = now_us;
    // A report is withdrawn unless a timeout keeps renewing it.
    if (now_us >= replication->stuck_us + paced(replication, STUCK_AGE_MAX_US))
        replication->stuck = 0;
    for (node_id id = node_set_first(wanted); id != NODE_NONE; id = node_set_after(wanted, id)) {
        uint64_t heard_us =
            parcels_heard_us(effects->parcels, local_peer_store(replication->local, id));
        if (stuck_is_overdue(replication, id, latest_us(replication->takeover_us, heard_us, 0),
                             now_us))
            stuck |= node_bit(id);
    }
    stuck_report(replication, stuck, now_us);
}
