// Collects the prefixes of suspects, the members that may have lost their last writes (rule 28).
//
// A store loses only the end of what it had written, so each replica has a prefix of a slot's
// writes. The coordinator asks for all keyspaces at once, which takes one round trip.
//
// Invariants
//  1. An answer belongs to one process. It is discarded when the member has restarted, or when a
//     map has admitted that process without setting any of its copies aside (rule 93).
//  2. Every answer is kept, so any subset of the replicas can be compared.
//
// The module neither compares prefixes (prefix_comparison.h) nor reads stores
// (core/strong/storage/prefix_answer.h).
#ifndef BRUSIO_CORE_MAP_PREFIXES_H
#define BRUSIO_CORE_MAP_PREFIXES_H

#include "core/effect/effects.h"
#include "core/map/prefix_runs.h"
#include "model/cluster_map.h"

struct prefix_source {
    uint64_t store_id; // 0 if the member has not been asked
    uint64_t incarnation;
    uint64_t first_asked_us;
    uint64_t active_us;            // of the last request or answer
    struct prefix_runs *keyspaces; // owned; in the order of the map
};

// A zeroed struct is empty.
struct prefixes {
    struct prefix_source sources[NODES_MAX + 1]; // by node ID
    node_set asked;                              // the members whose source is in use
    node_set told;                               // the members that have answered for all slots
    uint32_t keyspace_ids[KEYSPACES_MAX];
    unsigned keyspace_count;
};

// Leaves the struct empty.
void prefixes_release(struct prefixes *prefixes);

void prefixes_on_map(struct prefixes *prefixes, const struct cluster_map *map);

// Asks this process of a member for its missing prefixes, unless it is answering.
void prefixes_pull(struct prefixes *prefixes, struct effects *effects,
                   const struct cluster_map *map, node_id node, uint64_t incarnation);

// Records a SLOT_PREFIXES message, and returns whether it completes its sender's answer. An invalid
// or unexpected message is ignored.
bool prefixes_on_told(struct prefixes *prefixes, struct effects *effects, uint64_t peer,
                      const struct message *message);

// Returns whether this process has answered for all slots.
bool prefixes_has_told(const struct prefixes *prefixes, node_id node, uint64_t incarnation);

// Returns the members that were first asked after `since_us`, and have not finished their answers.
node_set prefixes_pending(const struct prefixes *prefixes, uint64_t since_us);

// Returns a member's answer, which is borrowed and is empty until it has arrived, or NULL.
const struct prefix_runs *prefixes_find(const struct prefixes *prefixes, node_id node,
                                        uint32_t keyspace);

#endif
