#include "core/map/next_members.h"

#include "base/check.h"
#include "core/fitness/crash_loop.h"
#include "core/map/rollback.h"
#include "core/map/voters.h"
#include "core/map/zones.h"

static struct map_node *mutable_node(struct cluster_map *map, node_id id)
{
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].id == id)
            return &map->nodes[i];
    return NULL;
}

void next_members_add(struct cluster_map *map, const struct want_admit *admit)
{
    CHECK(map->node_count < NODES_MAX);
    // The nodes are sorted by ID, so the first gap is the lowest free one.
    unsigned at = 0;
    while (at < map->node_count && map->nodes[at].id == at + 1)
        at++;
    memmove(&map->nodes[at + 1], &map->nodes[at], (map->node_count - at) * sizeof map->nodes[0]);
    map->node_count++;
    struct map_node *node = &map->nodes[at];
    *node = (struct map_node){.id = (node_id)(at + 1),
                              .state = NODE_UP,
                              .store_id = admit->store_id,
                              .incarnation = admit->incarnation,
                              .level = admit->level};
    memcpy(node->peer_address, admit->peer_address, sizeof node->peer_address);
    memcpy(node->http_address, admit->http_address, sizeof node->http_address);
    memcpy(node->key, admit->key, sizeof node->key);
}

// The nodes that can store slots have changed, so the targets of every keyspace are outdated.
static void request_placement(struct progress *progress)
{
    memset(progress->placed, true, sizeof progress->placed);
}

static void set_up(struct map_node *node, struct progress *progress)
{
    node->state = NODE_UP;
    node->down_reason = DOWN_UNKNOWN;
    if (node->replaced)
        request_placement(progress);
    node->replaced = false;
}

void next_members_begin_removal(struct cluster_map *map, node_id id, struct progress *progress)
{
    struct map_node *node = mutable_node(map, id);
    if (node->leaving)
        return;
    node->leaving = true;
    progress->changed = true;
    request_placement(progress);
}

static bool is_at(const struct map_node *node, const char *peer_address)
{
    return peer_address[0] != '\0' && strcmp(node->peer_address, peer_address) == 0;
}

// Returns whether a live member has this address. A new node at that address must wait until the
// member is marked as down (rule 31).
bool next_members_address_is_taken(const struct cluster_map *map, const char *peer_address)
{
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].state == NODE_UP && is_at(&map->nodes[i], peer_address))
            return true;
    return false;
}

// Sets the zone of a new member, or marks the zone as awaited. A request to join does not carry the
// zone, and slots that were placed on the node before it announces one would have to move again. A
// node that replaces a member at the same address is assumed to be in that member's zone, so that
// it takes over exactly that member's slots.
static void expect_zone(struct cluster_map *map, struct map_node *node)
{
    node->awaits_zone = zones_are_used(map);
    for (unsigned i = 0; i < map->node_count; i++) {
        const struct map_node *other = &map->nodes[i];
        if (other != node && is_at(other, node->peer_address)) {
            memcpy(node->zone, other->zone, sizeof node->zone);
            node->awaits_zone = false;
        }
    }
}

static void admit_new(struct cluster_map *map, const struct want_admit *admit,
                      struct progress *progress)
{
    // An unknown store that is not fresh belongs to a removed member, whose data is outdated.
    if (map->node_count == NODES_MAX || !admit->fresh ||
        next_members_address_is_taken(map, admit->peer_address))
        return;
    // A member that is down at this address has lost its disk, and the new node replaces it.
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].state == NODE_DOWN && is_at(&map->nodes[i], admit->peer_address))
            next_members_begin_removal(map, map->nodes[i].id, progress);
    next_members_add(map, admit);
    expect_zone(map, mutable_node(map, cluster_map_node_of_store(map, admit->store_id)->id));
    progress->changed = true;
    request_placement(progress);
}

static void admit(struct cluster_map *map, const struct want_admit *admit,
                  struct progress *progress)
{
    const struct map_node *known = cluster_map_node_of_store(map, admit->store_id);
    // The node could not decode what the others send at the cluster version (rule 39).
    if (admit->level < map->level)
        return;
    if (known == NULL) {
        admit_new(map, admit, progress);
        return;
    }
    struct map_node *node = mutable_node(map, known->id);
    if (admit->incarnation <= node->incarnation)
        return; // the map already has this process, or a later one
    // A node that an operator has marked as failed (a failure drill) is not readmitted with
    // --trust-store until the drill ends.
    if (admit->claim == CLAIM_TRUSTED && node->state == NODE_FAILED)
        return;
    // A node that may lack acknowledged writes waits until its shards have complete copies.
    if (claim_is_suspect(admit->claim) && !node_set_has(progress->admissible, node->id))
        return;
    if (admit->claim != CLAIM_WHOLE)
        progress->suspects |= node_bit(node->id);
    if (!claim_is_intact(admit->claim))
        progress->not_intact |= node_bit(node->id);
    if (admit->claim == CLAIM_TRUSTED)
        progress->trusted |= node_bit(node->id);
    rollback_note_restart(map, node, admit, progress->holders);
    crash_loop_note_restart(node, admit->incarnation);
    node->incarnation = admit->incarnation;
    node->level = admit->level;
    node->uses_quorum = false;
    memcpy(node->peer_address, admit->peer_address, sizeof node->peer_address);
    memcpy(node->http_address, admit->http_address, sizeof node->http_address);
    memcpy(node->key, admit->key, sizeof node->key);
    if (node->state == NODE_DOWN)
        set_up(node, progress);
    progress->changed = true;
    progress->restarted |= node_bit(node->id);
}

void next_members_admit(struct cluster_map *map, const struct wants *wants,
                        struct progress *progress)
{
    // An announcement is of the process that the previous map records, so an admission revokes it.
    for (unsigned i = 0; i < map->node_count; i++) {
        if (node_set_has(wants->quorum_users, map->nodes[i].id) && !map->nodes[i].uses_quorum) {
            map->nodes[i].uses_quorum = true;
            progress->changed = true;
        }
    }
    // Existing members are admitted first, because a member that has changed its address frees the
    // old address for a new node.
    for (unsigned i = 0; i < wants->admit_count; i++)
        if (cluster_map_node_of_store(map, wants->admits[i].store_id) != NULL)
            admit(map, &wants->admits[i], progress);
    for (unsigned i = 0; i < wants->admit_count; i++)
        if (cluster_map_node_of_store(map, wants->admits[i].store_id) == NULL)
            admit(map, &wants->admits[i], progress);
}

void next_members_set_zones(struct cluster_map *map, const struct wants *wants,
                            struct progress *progress)
{
    for (unsigned i = 0; i < map->node_count; i++) {
        struct map_node *node = &map->nodes[i];
        if (!node_set_has(wants->zoned, node->id) ||
            (!node->awaits_zone && strcmp(node->zone, wants->zones[node->id]) == 0))
            continue;
        memcpy(node->zone, wants->zones[node->id], sizeof node->zone);
        node->awaits_zone = false;
        progress->changed = true;
        request_placement(progress);
    }
}

void next_members_apply_fate(struct cluster_map *map, const struct wants_fate *fate,
                             struct progress *progress)
{
    progress->changed |= crash_loop_end_probation(map, fate->stable);
    for (unsigned i = 0; i < map->node_count; i++) {
        struct map_node *node = &map->nodes[i];
        if (node->state == NODE_UP && node_set_has(fate->down, node->id)) {
            node->state = NODE_DOWN;
            node->down_reason = fate->reasons[node->id];
        } else if (node->state == NODE_DOWN && node_set_has(fate->up, node->id)) {
            set_up(node, progress);
        } else if (node->state == NODE_DOWN && !node->replaced &&
                   node_set_has(fate->repair, node->id)) {
            node->replaced = true;
            request_placement(progress);
        } else {
            continue;
        }
        progress->changed = true;
    }
}

// One cluster map applies at most one fail or recover request per node. If it applied two opposite
// requests, they would cancel out, and the unsatisfied one would trigger new maps forever.
void next_members_set_state(struct cluster_map *map, const struct change *change,
                            struct progress *progress)
{
    struct map_node *node = mutable_node(map, change->node);
    if (node_set_has(progress->changed_nodes, change->node))
        return;
    if (change->kind == CHANGE_FAIL && node->state != NODE_FAILED)
        node->state = NODE_FAILED;
    else if (change->kind == CHANGE_RECOVER && node->state == NODE_FAILED)
        set_up(node, progress);
    else
        return;
    node->down_reason = DOWN_UNKNOWN;
    progress->changed_nodes |= node_bit(change->node);
    progress->changed = true;
}

// Returns the members that have the same incarnation and state as in the previous cluster map,
// `base`.
static node_set unchanged(const struct cluster_map *map, const struct cluster_map *base)
{
    node_set nodes = 0;
    for (unsigned i = 0; i < map->node_count; i++) {
        const struct map_node *node = &map->nodes[i];
        const struct map_node *before = cluster_map_node(base, node->id);
        if (before != NULL && before->incarnation == node->incarnation &&
            before->state == node->state)
            nodes |= node_bit(node->id);
    }
    return nodes;
}

// Returns the live members that are staying and are in sync for all slots that are assigned to
// them.
static node_set able_to_serve_alone(const struct cluster_map *map)
{
    node_set nodes = cluster_map_live(map) & cluster_map_settlers(map);
    for (unsigned i = 0; i < map->keyspace_count; i++)
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++)
            nodes &= ~(map->keyspaces[i].sets[j].target & ~map->keyspaces[i].sets[j].in_sync);
    return nodes;
}

// Rule 30: a member becomes a voter only after it has been up and reachable for some time, because
// a node that keeps crashing could leave the voters without a quorum. A node that joins, restarts
// or returns in this cluster map is not eligible yet.
void next_members_choose_voters(struct cluster_map *map, const struct cluster_map *base,
                                const struct wants *wants, struct progress *progress)
{
    node_set eligible = unchanged(map, base) & ~wants->unproven;
    node_set able = cluster_map_settlers(map) & ~cluster_map_in_state(map, NODE_DOWN) &
                    ~wants->spared & (eligible | map->voters);
    node_set voters = voters_choose(map, able);
    // If the only voter is shutting down, make another member the voter. Otherwise the cluster
    // would have no quorum (rule 52).
    if (node_set_count(voters) == 1 && (voters & wants->stopping) != 0) {
        node_set successors = able_to_serve_alone(map) & unchanged(map, base) & ~wants->spared;
        if (successors != 0)
            voters = node_bit(node_set_first(successors));
    }
    progress->changed |= voters != map->voters;
    map->voters = voters;
}

// Whether the node is a current, catching-up or desired replica of any slot.
static bool holds_slots(const struct cluster_map *map, node_id id)
{
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++) {
            const struct replica_set *set = &map->keyspaces[i].sets[j];
            node_set replicas =
                set->in_sync | set->aside | set->joining | set->target | set->replaced;
            if (node_set_has(replicas, id) || set->target_primary == id)
                return true;
        }
    }
    return false;
}

bool next_members_is_removable(const struct cluster_map *map, const struct map_node *node)
{
    return node->leaving && !node_set_has(map->voters, node->id) && !holds_slots(map, node->id);
}

// Removes the leaving nodes that hold no slots. A node that is a voter in the previous cluster map,
// `base`, is removed only by a later cluster map (rule 4). The new voters decide that later map.
// Their decision proves that they have stored the change of voters.
void next_members_remove_drained(struct cluster_map *map, const struct cluster_map *base,
                                 node_set spared, struct progress *progress)
{
    unsigned kept = 0;
    for (unsigned i = 0; i < map->node_count; i++) {
        const struct map_node *node = &map->nodes[i];
        // Removing a live node fences it. An unreachable one cannot release its lease, so the map
        // would have to wait for that lease to expire (rule 8).
        bool may_hold_lease = node->state == NODE_UP && node_set_has(spared, node->id);
        bool is_removed = node->leaving && !may_hold_lease &&
                          !node_set_has(base->voters, node->id) && !holds_slots(map, node->id);
        progress->changed |= is_removed;
        if (!is_removed)
            map->nodes[kept++] = *node;
    }
    map->node_count = (uint8_t)kept;
}
