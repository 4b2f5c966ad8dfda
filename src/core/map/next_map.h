// Policy: from the map that is and what nodes wish, the whole next map as a value.
//
// Promise: every map that it makes is a legal step (map_step_check). Repeated on its own results it
// converges: when the table that is equals the table that should be and nothing is wished, there is
// no next map.
//
// Silent nodes are taken down in a step that restricts nobody else; nodes that were down for long
// are replaced; a node that was started again and may have lost something leaves its lists to those
// who have everything, and waits until there are some; nodes that leave keep serving until others
// hold what they hold, then they are removed.
//
// What a step does, slot by slot
//  1. joiners that are not live targets, or lack space, stop joining; reported ones are promoted;
//  2. nodes that are not live leave the in-sync set of a shard that has a write to commit (rule 17)
//     or that splits (rule 72). They stay while fewer than `min_in_sync` replicas are live;
//  3. when all targets are live and in sync, others leave the list;
//  4. live targets that are not in sync begin to join, all of one slot by one join id: others wait
//     until these have ended;
//  5. the primary is the wished one if it can be, else the one that was, else any live in-sync
//     node, preferred ones first. Of a keyspace with one primary it is the same in all slots, as
//     long as some live node is in sync in all.
#ifndef BRUSIO_CORE_MAP_NEXT_MAP_H
#define BRUSIO_CORE_MAP_NEXT_MAP_H

#include "core/map/wants.h"

// The first map of a new cluster: one node, which is the only voter, and keyspace `default`.
// `lease_ms` 0 stands for the usual length. Gives into `out`, which must be empty.
void next_map_first(struct cluster_id cluster, const struct want_admit *node,
                    enum strategy strategy, uint8_t replication_factor, enum primaries primaries,
                    uint32_t lease_ms, struct cluster_map *out);

// True and the next map in `out` (which must be empty) when there is something to change, else
// false and nothing in `out`. What cannot be done of `wants` is left out.
bool next_map_compute(const struct cluster_map *base, const struct wants *wants,
                      struct cluster_map *out);

// Whether the map holds what the change asks for: for CHANGE_RECOVER also that the node is in sync
// wherever it can be; for CHANGE_REMOVE that the node leaves, which goes on by itself.
bool next_map_satisfies(const struct cluster_map *map, const struct change *change);

// ERR_OK when the change makes sense for this map: ERR_NOT_FOUND (node, keyspace), ERR_EXISTS,
// ERR_ILLEGAL (nobody would be left to take what a removed node has; keyspace `default` stays),
// ERR_INVALID (a factor above
// the number of nodes and above REPLICATION_FACTOR_DEFAULT), ERR_TOO_LARGE (no room for another
// keyspace or permit).
WARN_UNUSED enum err next_map_check_change(const struct cluster_map *map,
                                           const struct change *change);

// Takes the preferences and optimistic keyspaces away from nodes that are no longer members.
void next_map_reassign_roles(struct cluster_map *map);

#endif
