// Fetches everything that the other members have of the optimistic keyspaces (rule R40).
//
// The work is done in numbered rounds. A round costs two hellos per member, and one anti-entropy
// session per member and replica. Later writes do not prolong it.
//
// Invariants
//  1. When a round finishes, this node has every operation that its sources had when the round was
//     requested, also of channels that it did not know then.
//  2. At most one round runs. The requests that arrive meanwhile share the next one.
//
// The caller chooses the sources, and may change them during a round.
#ifndef BRUSIO_CORE_GOSSIP_MEMBER_SYNC_H
#define BRUSIO_CORE_GOSSIP_MEMBER_SYNC_H

#include "core/gossip/state.h"

struct member_progress {
    unsigned behind;     // the replicas that still need a session with the member
    uint64_t in_sync_us; // since when there are none, or 0
    uint64_t hello_us;   // when the next hello is due
};

struct member_sync {
    uint64_t requested; // the numbers of the last rounds that have reached these stages
    uint64_t started;
    uint64_t finished;
    // The remaining fields describe the running round.
    uint64_t started_us;
    uint64_t progress_us; // when it last advanced
    uint64_t poll_us;
    node_set done;
    node_set awaited;
    struct member_progress members[NODES_MAX + 1]; // by node ID
};

// Returns the number of a round that has not started yet. A later tick starts it.
uint64_t member_sync_request(struct member_sync *sync);

// `sources` are members of `map`.
void member_sync_tick(struct member_sync *sync, struct gossip *gossip, struct effects *effects,
                      const struct cluster_map *map, node_set sources);

#endif
