// Membership policy for the next map: admits nodes, marks them down or up, chooses the voters and
// removes drained nodes.
//
// A node that loses its disk rejoins as a new node (rule 31). The old member at its address must be
// marked down first. The old member is then removed as if an operator had asked, so it stays as
// long as it holds the only copy of a slot.
#ifndef BRUSIO_CORE_MAP_NEXT_MEMBERS_H
#define BRUSIO_CORE_MAP_NEXT_MEMBERS_H

#include "core/map/wants.h"

// The changes made so far to the next map, and the node sets that the slot policy needs.
struct progress {
    bool changed;
    node_set restarted;         // their catch-up starts over
    node_set holders;           // live, reachable and not restarted: their data is complete
    node_set admissible;        // nodes after an unclean shutdown that may rejoin (suspects.h)
    node_set suspects;          // readmitted nodes that may have lost recent writes
    node_set trusted;           // the suspects that were started with --trust-store
    node_set changed_nodes;     // nodes that an operator failed or recovered in this map
    uint64_t changed_keyspaces; // one bit per keyspace index
    bool placed[KEYSPACES_MAX]; // keyspaces whose placement must be recomputed
};

// Adds a node with the lowest free id.
void next_members_add(struct cluster_map *map, const struct want_admit *admit);

// Applies the failure detector's verdicts: marks nodes down, up or replaced.
void next_members_apply_fate(struct cluster_map *map, const struct wants_fate *fate,
                             struct progress *progress);

// Admits the new and restarted nodes that are eligible. `progress->admissible` must be set.
void next_members_admit(struct cluster_map *map, const struct wants *wants,
                        struct progress *progress);

// Starts or ends a drill on a node.
void next_members_set_state(struct cluster_map *map, const struct change *change,
                            struct progress *progress);

// Marks a node as leaving, so that its slots move to other nodes.
void next_members_begin_removal(struct cluster_map *map, node_id id, struct progress *progress);
void next_members_remove_drained(struct cluster_map *map, const struct cluster_map *base,
                                 node_set spared, struct progress *progress);

void next_members_choose_voters(struct cluster_map *map, const struct cluster_map *base,
                                const struct wants *wants, struct progress *progress);

#endif
