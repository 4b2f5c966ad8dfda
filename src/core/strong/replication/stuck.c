#include "core/strong/replication/stuck.h"

enum { ACK_TIMEOUT_US = 2 * 1000 * 1000, STUCK_AGE_MAX_US = 300 * 1000 };
// A replica's timeout starts at its last acknowledgment, so the timeouts can differ by an fsync.
enum { SPREAD_US = 500 * 1000 };

static uint64_t paced(const struct replication *replication, uint64_t us)
{
    return cluster_map_paced_us(&replication->local->agreement->map, us);
}

void stuck_judge(const struct replication *replication, node_id id, uint64_t since_us,
                 uint64_t now_us, struct late_members *late)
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
    uint64_t due_us = since_us + paced(replication, ACK_TIMEOUT_US);
    uint64_t spread_us = paced(replication, SPREAD_US);
    if (now_us >= due_us)
        late->overdue |= node_bit(id);
    late->is_one_nearly_overdue |= now_us < due_us && now_us + spread_us >= due_us;
    late->is_one_long_overdue |= now_us >= due_us + spread_us;
}

void stuck_report(struct replication *replication, const struct late_members *late, uint64_t now_us)
{
    // The coordinator acts on the first report. If this node cannot replicate to any replica, a
    // report of only some replicas would mark those as down instead of this node.
    bool awaits_others = late->is_one_nearly_overdue && !late->is_one_long_overdue;
    if (late->overdue == 0 || awaits_others)
        return;
    // An earlier report may have gone to a coordinator that was then marked as down itself.
    node_set live = cluster_map_live(&replication->local->agreement->map);
    replication->accused = (replication->accused & ~live) | replication->stuck | late->overdue;
    replication->stuck = replication->accused;
    replication->stuck_us = now_us;
    replication->wants_changed = true;
}

void stuck_look(struct replication *replication, const struct effects *effects, uint64_t now_us)
{
    node_set wanted = replication->takeover_wanted;
    struct late_members late = {0};
    if (!lease_is_held(&replication->local->agreement->lease))
        replication->leaseless_us = now_us;
    // A report is withdrawn unless a timeout keeps renewing it.
    if (now_us >= replication->stuck_us + paced(replication, STUCK_AGE_MAX_US))
        replication->stuck = 0;
    for (node_id id = node_set_first(wanted); id != NODE_NONE; id = node_set_after(wanted, id)) {
        uint64_t heard_us =
            parcels_heard_us(effects->parcels, local_peer_store(replication->local, id));
        stuck_judge(replication, id, latest_us(replication->takeover_us, heard_us, 0), now_us,
                    &late);
    }
    stuck_report(replication, &late, now_us);
}
