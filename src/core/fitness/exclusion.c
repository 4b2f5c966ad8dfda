#include "core/fitness/exclusion.h"

#include "base/rule.h"
#include "core/fitness/policy.h"

enum {
    // The reports about a crashed node arrive within one heartbeat interval of each other. Until
    // all have arrived, the crash looks like a broken link. This time scales with the lease length.
    LINKS_STABLE_US = 400 * 1000,
    // If the whole network becomes slow, its links are reported within this many report intervals.
    SLOW_LINKS_STABLE_REPORTS = 3
};

// --- broken links

// Returns the nodes that are the primary of some slot or are due to become one.
static node_set primaries_of(const struct cluster_map *map)
{
    node_set primaries = 0;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++)
            primaries |= node_bit(map->keyspaces[i].sets[j].primary) |
                         node_bit(map->keyspaces[i].sets[j].target_primary);
    return primaries;
}

static bool reaches_quorum(const struct health *health, const struct cluster_map *map, node_id id)
{
    return cluster_map_is_quorum(map, ~health_unreachable(health, id));
}

// Returns the live members that `id` cannot reach. Members that cannot reach a quorum are left out:
// they cannot serve anyway, so they are no reason to mark `id` as down.
static node_set conflicts_of(const struct health *health, const struct cluster_map *map, node_id id)
{
    node_set nodes = health_broken_links(health, map, id) & cluster_map_live(map);
    for (node_id other = node_set_first(nodes); other != NODE_NONE;
         other = node_set_after(nodes, other))
        if (!reaches_quorum(health, map, other))
            nodes &= ~node_bit(other);
    return nodes;
}

static bool is_every_member_heard(const struct health *health)
{
    node_set reporting = health->reporting;
    for (node_id id = node_set_first(reporting); id != NODE_NONE;
         id = node_set_after(reporting, id))
        if (health->members[id].report.unheard != 0)
            return false;
    return true;
}

// Ranks a member for exclusion by its number of faulty links. Among equals, a primary ranks lower,
// because its exclusion costs a failover.
static unsigned exclusion_rank(node_id id, node_set faulty_links, node_set primaries)
{
    return 2 * node_set_count(faulty_links) + (node_set_has(primaries, id) ? 0 : 1);
}

// Writes do not use a link between two nodes of which neither is a primary.
static bool links_delay_writes(node_id id, node_set faulty_links, node_set primaries)
{
    return faulty_links != 0 && ((faulty_links | node_bit(id)) & primaries) != 0;
}

// Chooses the member to mark as down because of broken network links: one that cannot reach a
// quorum, or else the one with the most broken links. Ties go to a member that is not a primary,
// and then to the highest ID, so that all voters choose the same member.
static node_id choose_for_links(const struct health *health, const struct cluster_map *map)
{
    if (is_every_member_heard(health))
        return NODE_NONE; // fast path for the usual case; this runs on every heartbeat
    node_set live = cluster_map_live(map) & health_running(health, map);
    node_id chosen = NODE_NONE;
    unsigned chosen_rank = 0;
    for (node_id id = node_set_first(live); id != NODE_NONE; id = node_set_after(live, id)) {
        node_set conflicts = conflicts_of(health, map, id);
        bool can_serve = reaches_quorum(health, map, id);
        if (!can_serve)
            conflicts = ~(node_set)0; // it ranks above every member that reaches a quorum
        if (conflicts == 0)
            continue;
        node_set primaries = primaries_of(map);
        unsigned rank = exclusion_rank(id, conflicts, primaries);
        if (!links_delay_writes(id, conflicts, primaries) || rank < chosen_rank)
            continue;
        // A member without a quorum has no lease, so keeping it would make no shard available.
        if (!can_serve || policy_can_spare(UNFIT_BROKEN_LINK, map, id)) {
            chosen = id;
            chosen_rank = rank;
        }
    }
    return chosen;
}

// Returns whether `self` has seen for itself that a member which `id` cannot reach is running. The
// reports do not prove that: a paused node does not report a crash, and it counts the messages that
// it reads after the pause as new. The crash then looks like a broken link to the third node.
static bool is_link_confirmed(const struct health *health, const struct contacts *contacts,
                              const struct cluster_map *map, node_id self, node_id id)
{
    uint64_t since_us = health->links_changed_us + cluster_map_paced_us(map, LINKS_STABLE_US) / 2;
    node_set ends = conflicts_of(health, map, id);
    for (node_id end = node_set_first(ends); end != NODE_NONE; end = node_set_after(ends, end))
        if (end == self || contacts->of[end].heard_us >= since_us)
            return true;
    return false;
}

static bool is_held_for_links(const struct health *health, const struct cluster_map *map,
                              const struct map_node *node)
{
    // A link that fails in one direction is reported by only one of its ends, so a voter must have
    // the reports of both ends to know that the link works again.
    node_set ends = (cluster_map_live(map) & health_running(health, map)) | node_bit(node->id);
    bool lacks_reports = node->down_reason == DOWN_BROKEN_LINK && (ends & ~health->reporting) != 0;
    bool is_broken = lacks_reports || conflicts_of(health, map, node->id) != 0;
    return !reaches_quorum(health, map, node->id) ||
           (is_broken && policy_can_spare(UNFIT_BROKEN_LINK, map, node->id));
}

// --- slow disks

// A slow disk is still a copy, but no write completes through a hung one.
static bool can_spare_disk(const struct health *health, const struct cluster_map *map, node_id id)
{
    bool is_hung = node_set_has(health_hung_disks(health), id);
    return policy_can_spare(is_hung ? UNFIT_STUCK : UNFIT_SLOW_DISK, map, id);
}

// Returns whether most of the other live members have much faster disks. If they do not, the cause
// is probably the load, and excluding a node would not help. A recovering disk proves nothing,
// because the members do not report the end of a shared stall at the same moment.
static bool is_outlier(const struct health *health, const struct cluster_map *map, node_id id)
{
    node_set others = cluster_map_live(map) & ~node_bit(id);
    node_set known = others & health->reporting;
    unsigned faster = 0;
    for (node_id other = node_set_first(known); other != NODE_NONE;
         other = node_set_after(known, other))
        if (health_disk_is_slower(health, id, other) &&
            !health_disk_is_recovering(&health->members[other].report))
            faster++;
    return !health_disk_is_recovering(&health->members[id].report) &&
           faster >= majority_of(node_set_count(others));
}

static node_id choose_for_disk(const struct health *health, const struct cluster_map *map)
{
    node_set slow = health_slow_disks(health) & cluster_map_live(map);
    for (node_id id = node_set_first(slow); id != NODE_NONE; id = node_set_after(slow, id))
        if (is_outlier(health, map, id) && can_spare_disk(health, map, id))
            return id;
    return NODE_NONE;
}

// Returns whether most of the live members have disks that are about as slow as this member's.
static bool is_like_the_others(const struct health *health, const struct cluster_map *map,
                               node_id id)
{
    node_set live = cluster_map_live(map);
    node_set slow = live & health_slow_disks(health);
    unsigned alike = 0;
    for (node_id other = node_set_first(slow); other != NODE_NONE;
         other = node_set_after(slow, other))
        if (!health_disk_is_slower(health, id, other) &&
            !health_disk_is_recovering(&health->members[other].report))
            alike++;
    return alike >= majority_of(node_set_count(live));
}

static bool is_held_for_disk(const struct health *health, const struct cluster_map *map,
                             const struct map_node *node)
{
    bool is_slow = node_set_has(health_slow_disks(health), node->id);
    bool is_held;
    if (node->down_reason == DOWN_SLOW_DISK) {
        // Returning takes more evidence than staying, so that the member does not flap.
        bool lacks_report = !node_set_has(health->reporting, node->id);
        is_held = lacks_report || (is_slow && !is_like_the_others(health, map, node->id));
    } else {
        is_held = is_slow && is_outlier(health, map, node->id);
    }
    return is_held && can_spare_disk(health, map, node->id);
}

// --- slow links

// Returns the one of `nodes` that has the most slow links to the others, or NODE_NONE if no such
// link delays writes. Ties are broken as for broken links.
static node_id with_most_slow_links(const struct health *health, node_set nodes, node_set primaries)
{
    node_id chosen = NODE_NONE;
    unsigned chosen_rank = 0;
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id)) {
        node_set slow = health_slow_links(health, id) & nodes;
        unsigned rank = exclusion_rank(id, slow, primaries);
        if (links_delay_writes(id, slow, primaries) && rank >= chosen_rank) {
            chosen = id;
            chosen_rank = rank;
        }
    }
    return chosen;
}

// Returns the minority of `nodes` without which no slow link delays writes. If there is none, the
// whole network is slow, and excluding a node would not help.
static node_set slow_minority(const struct health *health, const struct cluster_map *map,
                              node_set nodes)
{
    node_set reported = 0;
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        reported |= health->members[id].latency.slow_links;
    if ((reported & nodes) == 0)
        return 0; // fast path for the usual case; this runs on every heartbeat
    node_set primaries = primaries_of(map);
    node_set slow = 0;
    for (node_id id; (id = with_most_slow_links(health, nodes & ~slow, primaries)) != NODE_NONE;) {
        slow |= node_bit(id);
        if (node_set_has(primaries, id))
            primaries = nodes; // any node may take over
    }
    return node_set_count(nodes & ~slow) >= majority_of(node_set_count(nodes)) ? slow : 0;
}

static node_id choose_for_slow_links(const struct health *health, const struct cluster_map *map,
                                     uint64_t now_us)
{
    uint64_t stable_us = SLOW_LINKS_STABLE_REPORTS * health_report_interval_us(map);
    if (now_us < health->slow_links_changed_us + stable_us)
        return NODE_NONE;
    node_set slow = slow_minority(health, map, cluster_map_live(map));
    for (node_id id = node_set_first(slow); id != NODE_NONE; id = node_set_after(slow, id))
        if (policy_can_spare(UNFIT_SLOW_LINK, map, id))
            return id;
    return NODE_NONE;
}

static bool is_held_for_slow_links(const struct health *health, const struct cluster_map *map,
                                   const struct map_node *node)
{
    node_set nodes = cluster_map_live(map) | node_bit(node->id);
    bool lacks_report =
        node->down_reason == DOWN_SLOW_LINK && !node_set_has(health->reporting, node->id);
    bool is_slow = (health_slow_links(health, node->id) & nodes) != 0 &&
                   slow_minority(health, map, nodes) != 0;
    return (lacks_report || is_slow) && policy_can_spare(UNFIT_SLOW_LINK, map, node->id);
}

// --- combining the link and disk checks

struct exclusion exclusion_next(const struct health *health, const struct contacts *contacts,
                                const struct cluster_map *map, node_id self, uint64_t now_us)
{
    bool are_reports_stable =
        now_us >= health->links_changed_us + cluster_map_paced_us(map, LINKS_STABLE_US);
    if (!RULE(EXCLUSION) || !are_reports_stable || !reaches_quorum(health, map, self))
        return (struct exclusion){.node = NODE_NONE};
    node_id id = choose_for_links(health, map);
    if (id != NODE_NONE &&
        (!reaches_quorum(health, map, id) || is_link_confirmed(health, contacts, map, self, id)))
        return (struct exclusion){.node = id, .reason = DOWN_BROKEN_LINK};
    id = choose_for_disk(health, map);
    if (id != NODE_NONE)
        return (struct exclusion){.node = id, .reason = DOWN_SLOW_DISK};
    return (struct exclusion){.node = choose_for_slow_links(health, map, now_us),
                              .reason = DOWN_SLOW_LINK};
}

bool exclusion_holds(const struct health *health, const struct cluster_map *map,
                     const struct map_node *node)
{
    return RULE(EXCLUSION) &&
           (is_held_for_links(health, map, node) || is_held_for_disk(health, map, node) ||
            is_held_for_slow_links(health, map, node));
}
