// Membership policy for the next cluster map: admits nodes, marks them down or up, chooses the
// voters and removes drained nodes.
//
// A node that loses its disk rejoins as a new node (rule 31). The old member at its address must be
// marked down first. The old member is then removed as if an operator had asked, so it stays as
// long as it holds the only copy of a slot.
#ifndef BRUSIO_CORE_MAP_NEXT_MEMBERS_H
#define BRUSIO_CORE_MAP_NEXT_MEMBERS_H

#include "core/map/wants.h"

// The changes made so far while computing the next cluster map, and the node sets that slot
// placement needs.
struct progress {
    bool changed;
    node_set restarted;         // nodes readmitted after a restart; their data catch-up starts over
    node_set holders;           // nodes with complete data: up, reachable and not restarted
    node_set admissible;        // nodes after an unclean shutdown that may rejoin (suspects.h)
    node_set suspects;          // readmitted nodes that may have lost recent writes
    node_set not_intact;        // nodes in `suspects` that may have lost synced writes
    node_set trusted;           // nodes in `suspects` that were started with --trust-store
    node_set changed_nodes;     // nodes whose failure drill starts or ends in this cluster map
    uint64_t changed_keyspaces; // keyspaces changed in this cluster map, one bit per index
    bool placed[KEYSPACES_MAX]; // keyspaces whose placement must be recomputed
    bool regrouped[KEYSPACES_MAX]; // those of them that an operator asks to regroup
};

// Adds a node with the lowest free id.
void next_members_add(struct cluster_map *map, const struct want_admit *admit);

// Applies the failure detector's verdicts: marks nodes down, up or replaced.
void next_members_apply_fate(struct cluster_map *map, const struct wants_fate *fate,
                             struct progress *progress);

// Admits the new and restarted nodes that are eligible. `progress->admissible` must be set.
void next_members_admit(struct cluster_map *map, const struct wants *wants,
                        struct progress *progress);

// Records the zones that members have announced.
void next_members_set_zones(struct cluster_map *map, const struct wants *wants,
                            struct progress *progress);

// Starts or ends a failure drill, in which an operator marks a running node as failed.
void next_members_set_state(struct cluster_map *map, const struct change *change,
                            struct progress *progress);

// Marks a node as leaving, so that its slots move to other nodes.
void next_members_begin_removal(struct cluster_map *map, node_id id, struct progress *progress);
// Returns whether a leaving member has given up its slots and its vote.
bool next_members_is_removable(const struct cluster_map *map, const struct map_node *node);
void next_members_remove_drained(struct cluster_map *map, const struct cluster_map *base,
                                 node_set spared, struct progress *progress);

void next_members_choose_voters(struct cluster_map *map, const struct cluster_map *base,
                                const struct wants *wants, struct progress *progress);

// Returns whether a member that is up has this peer address.
bool next_members_address_is_taken(const struct cluster_map *map, const char *peer_address);

#endif
