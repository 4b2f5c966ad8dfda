// Which map may follow a map, and whom the step takes something from.
//
// Promise: acceptors check every proposal with map_step_check, whoever made it. Policy is not
// judged here: an unwise map may be legal, a legal map never loses an acknowledged write.
#ifndef BRUSIO_CORE_MAP_MAP_STEP_H
#define BRUSIO_CORE_MAP_MAP_STEP_H

#include "model/cluster_map.h"

// ERR_OK, or ERR_ILLEGAL when `next` is not one step from `base`:
//  1. the same cluster, the next epoch (or a later one, rule 48), no node's incarnation lowered or
//     store replaced, leases as long as before or within LEASE_MS_LEAST and LEASE_MS_MOST;
//  2. nobody in sync who was neither in sync nor joining with the same join id and incarnation;
//  3. a join begins in this epoch or is the join that `base` had;
//  4. a live in-sync replica is dropped only where another live one stays, a down one only where a
//     live one stays (so that no list becomes empty, and none is left to nodes that may miss
//     writes);
//  5. keyspace ids are not reused; `default` is never deleted;
//  6. the level does not sink;
//  7. only unchanged shards continue (shard_epochs.h).
WARN_UNUSED enum err map_step_check(const struct cluster_map *base, const struct cluster_map *next);

// The nodes that the step restricts: from which it takes liveness or serving that they may still
// believe in. Each must have released the base epoch before a voter accepts the step. Another
// length of leases restricts everybody: no lease of one length is left when the first of another is
// granted, so that whoever waits for leases that it does not know of waits long enough.
node_set map_step_restricted(const struct cluster_map *base, const struct cluster_map *next);

// The nodes that the step relies on: where a live in-sync replica is dropped, those that stay.
// One of them that has just died may lack what it had reported (with durability `interval`), and
// who is dropped has it. The step also relies on the replicas that stay where a change of placement
// drops a replica that is down, and on a node that becomes a voter, or the only one.
node_set map_step_relied_on(const struct cluster_map *base, const struct cluster_map *next);

// Returns the running primaries of the shards that the step splits. They should first finish their
// writes, which may use several of the new shards (rule 72).
node_set map_step_split_primaries(const struct cluster_map *base, const struct cluster_map *next);

// Returns whether the step splits a shard whose primary it also marks as down or as restarted. The
// replicas of that shard may have different batches until the next takeover.
bool map_step_splits_before_takeover(const struct cluster_map *base,
                                     const struct cluster_map *next);

#endif
