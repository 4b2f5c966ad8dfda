// Clients of an optimistic keyspace that add elements to sets, as docs/offline/conflicts.md
// describes: they read all concurrent versions of a key, and write their union and a new element
// with the ETag of the read. Others read only the winner, and must leave the other versions alone.
//
// Invariants
//  1. In the end, every node has every acknowledged element, unless the ledger excuses its loss.
//  2. No read shows an element whose write was refused, or that belongs to another key.
//  3. After a merge, its node shows none of the versions that the client has read. Siblings
//     therefore do not accumulate, and one merge on a settled cluster leaves one version.
//
// Unlike a workload_kind, these clients use neither Redis nor a strong keyspace. The owner of the
// optimistic keyspace calls them.
#ifndef BRUSIO_SIM_WORKLOADS_MERGES_H
#define BRUSIO_SIM_WORKLOADS_MERGES_H

#include "sim/cluster/cluster_sim.h"

#define MERGES_KEYS 2u

struct merges;

// The clients use the keys from `first_key` on (epidemic_oracle.h), in this channel of the first
// optimistic keyspace. `cluster` and `channel` are borrowed. Free the result with free(), after the
// cluster has been released.
struct merges *merges_new(struct cluster_sim *cluster, uint64_t seed, struct slice channel,
                          uint32_t first_key);

// Starts a few clients that compete for one key.
void merges_act(struct merges *merges);

// Merges each key once. The cluster must be healed and settled, and no act may follow.
void merges_resolve(struct merges *merges);

bool merges_are_idle(const struct merges *merges);

// Reads every key at every node of the settled cluster, and reports a violation.
void merges_check(struct merges *merges);

#endif
