// This node's role in each slot according to the newest cluster map. All parts of core/strong read
// it, and only strong.c changes it.
#ifndef BRUSIO_CORE_STRONG_STORAGE_LOCAL_NODE_H
#define BRUSIO_CORE_STRONG_STORAGE_LOCAL_NODE_H

#include "base/memory_account.h"
#include "base/progress.h"
#include "core/map/agreement.h"
#include "model/request.h"

struct local_node {
    struct progress_hook *progress; // set by the node; may be NULL
    struct memory_account *memory;  // borrowed
    const struct agreement *agreement;
    node_id self; // NODE_NONE unless the map names this incarnation
    bool live;    // the map calls this node up, and its store has not failed
    // The primaries whose takeovers this process must see before it serves reads (rule 32).
    node_set awaited_primaries;
};

// The replicas of a slot in the newest map; NULL when the keyspace is not there.
const struct replica_set *local_slot(const struct local_node *local, uint32_t keyspace,
                                     uint16_t slot);
// The store id of a member; PEER_SEED when there is none.
uint64_t local_peer_store(const struct local_node *local, node_id id);
uint64_t local_epoch(const struct local_node *local);
bool local_is_primary(const struct local_node *local, const struct replica_set *set);

// Returns whether the map lists this node in the slot's in-sync set, even if as down.
bool local_is_in_sync(const struct local_node *local, uint32_t keyspace, unsigned slot);

// Returns whether this node stores the slot, or is going to.
bool local_holds(const struct local_node *local, uint32_t keyspace, unsigned slot);

// The learners of all slots.
node_set local_learners(const struct local_node *local);
// This process, as the gateway of its own clients.
struct gateway local_gateway(const struct local_node *local);
// Whether it may answer reads of this slot now.
bool local_serves(const struct local_node *local, uint32_t keyspace, uint16_t slot);

// Whether this node is in sync in all slots of a keyspace, by the newest map.
bool local_has_all(const struct local_node *local, uint32_t keyspace);

// Returns whether this node is a learner of any shard of the keyspace.
bool local_is_learner(const struct local_node *local, const struct map_keyspace *keyspace);

#endif
